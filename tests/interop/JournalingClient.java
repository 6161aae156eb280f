import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** Apache's Java client, which prints all that it is told; see journaling_clients.py. */
public class JournalingClient {
    static String hosts;
    static ZooKeeper client;

    public static void main(String[] args) throws Exception {
        hosts = args[0];
        client = new ZooKeeper(hosts, 10_000, JournalingClient::notified);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "flood" -> flood(words[1], Integer.parseInt(words[2]));
                case "mark" -> mark(words[1]);
                default -> request(words);
            }
        }
        client.close();
    }

    static void notified(WatchedEvent event) {
        if (event.getType() != EventType.None) {
            System.out.println("event " + event.getType().getIntValue() + " " + event.getPath());
        }
    }

    /** Send one request, and return whether a server has answered it. */
    static boolean request(String[] words) throws Exception {
        String op = words[0], path = words[1];
        try {
            System.out.println("reply " + op + " " + path + " 0 " + answer(words));
        } catch (KeeperException.ConnectionLossException error) {
            System.out.println("lost " + op + " " + path);
            return false;
        } catch (KeeperException.SessionExpiredException error) {
            System.out.println("lost " + op + " " + path);
            client = new ZooKeeper(hosts, 10_000, JournalingClient::notified);
            return false;
        } catch (KeeperException error) {
            System.out.println("reply " + op + " " + path + " " + error.code().intValue() + " ");
        }
        System.out.println("session " + client.getSessionId());
        return true;
    }

    static String answer(String[] words) throws Exception {
        String path = words[1];
        boolean watch = words[2].equals("watch");
        switch (words[0]) {
            case "create":
                CreateMode mode = CreateMode.fromFlag(Integer.parseInt(words[3]));
                return client.create(path, words[2].getBytes(UTF_8), Ids.OPEN_ACL_UNSAFE, mode);
            case "set":
                int version = Integer.parseInt(words[3]);
                return "" + client.setData(path, words[2].getBytes(UTF_8), version).getMzxid();
            case "delete":
                client.delete(path, -1);
                return "";
            case "get":
                return new String(client.getData(path, watch, null), UTF_8);
            case "children":
                return String.join(",", new TreeSet<>(client.getChildren(path, watch)));
            default:
                if (client.exists(path, watch) == null) {
                    throw new KeeperException.NoNodeException();
                }
                return "";
        }
    }

    static void flood(String prefix, int count) throws Exception {
        CountDownLatch answered = new CountDownLatch(count);
        for (int number = 0; number < count; number++) {
            client.exists(prefix + number, false, (code, path, context, stat) -> {
                System.out.println("reply exists " + path + " " + code + " ");
                answered.countDown();
            }, null);
        }
        answered.await();
    }

    /** Catch up with the leader, and print the notifications so far. */
    static void mark(String path) throws Exception {
        while (!request(new String[] {"create", path, "-", "2"})) {
            Thread.sleep(50); // requests fail at once while the client has no server
        }
        CountDownLatch printed = new CountDownLatch(1);
        client.exists("/", false, (code, root, context, stat) -> {
            System.out.println("reply exists / " + code + " ");
            printed.countDown();
        }, null);
        printed.await();
        System.out.println("marked");
    }
}

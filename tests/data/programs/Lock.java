// A solution of the assignment distributed-lock.

import java.util.Comparator;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.zookeeper.*;

public class Lock {
    static final Comparator<String> BY_AGE = Comparator.comparing(child -> child.substring(child.length() - 10));

    public static void main(String[] args) throws Exception {
        while (true) {
            BlockingQueue<WatchedEvent> news = new LinkedBlockingQueue<>();
            ZooKeeper zk = new ZooKeeper(args[0], 4000, news::add);
            try {
                String own = join(zk, args[1]);
                while (!retry(() -> isFirst(zk, own))) news.take();
                hold(zk, own);
            } catch (KeeperException.SessionExpiredException e) {
                zk.close();
            }
        }
    }

    /** If it is not, it watches the znode just ahead. */
    static boolean isFirst(ZooKeeper zk, String own) throws Exception {
        while (true) {
            List<String> line = zk.getChildren("/lock", false);
            line.sort(BY_AGE);
            int place = line.indexOf(own);
            if (place < 0) throw new KeeperException.SessionExpiredException();
            if (place == 0) return true;
            System.out.println("WAITING");
            if (zk.exists("/lock/" + line.get(place - 1), true) != null) return false;
        }
    }

    static void hold(ZooKeeper zk, String own) throws Exception {
        System.out.println("ENTER");
        new Scanner(System.in).nextLine();
        System.out.println("LEAVE");
        try {
            retry(() -> {
                zk.delete("/lock/" + own, -1);
                return null;
            });
        } catch (KeeperException.NoNodeException | KeeperException.SessionExpiredException e) {
            // The znode is gone already.
        }
        Thread.sleep(Long.MAX_VALUE);
    }

    /** Returns this session's new znode. A create whose reply is lost may have worked. */
    static String join(ZooKeeper zk, String data) throws Exception {
        try {
            retry(() -> zk.create("/lock", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
        } catch (KeeperException.NodeExistsException e) {
            // Somebody else came first.
        }
        String prefix = Long.toHexString(zk.getSessionId()) + "-";
        while (true) {
            try {
                String path = zk.create("/lock/" + prefix, data.getBytes(), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
                return path.substring("/lock/".length());
            } catch (KeeperException.ConnectionLossException e) {
                List<String> children = retry(() -> {
                    zk.sync("/lock", (code, path, context) -> {}, null);
                    return zk.getChildren("/lock", false);
                });
                for (String child : children) {
                    if (child.startsWith(prefix)) return child;
                }
            }
        }
    }

    /** Repeats a request until it gets a reply. */
    static <T> T retry(Callable<T> request) throws Exception {
        while (true) {
            try {
                return request.call();
            } catch (KeeperException.ConnectionLossException e) {
                // The next attempt waits for the connection.
            }
        }
    }
}

// A solution of the assignment leader-election.

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.zookeeper.*;

public class Election {
    static final Comparator<String> BY_AGE = Comparator.comparing(child -> child.substring(child.length() - 10));

    public static void main(String[] args) throws Exception {
        while (true) {
            BlockingQueue<WatchedEvent> news = new LinkedBlockingQueue<>();
            ZooKeeper zk = new ZooKeeper(args[0], 4000, news::add);
            try {
                takePart(zk, args[1], news);
            } catch (KeeperException.SessionExpiredException e) {
                System.out.println("EXPIRED");
            }
            zk.close();
        }
    }

    static void takePart(ZooKeeper zk, String name, BlockingQueue<WatchedEvent> news) throws Exception {
        String own = join(zk, name), role = "";
        while (true) {
            String newRole = retry(() -> look(zk, own));
            if (!newRole.equals(role)) System.out.println(role = newRole);
            news.take();
        }
    }

    static String look(ZooKeeper zk, String own) throws Exception {
        while (true) {
            List<String> candidates = zk.getChildren("/election", false);
            candidates.sort(BY_AGE);
            int place = candidates.indexOf(own);
            if (place < 0) throw new KeeperException.SessionExpiredException();
            if (place == 0) return "LEADER";
            try {
                return "WAITING FOR " + new String(zk.getData("/election/" + candidates.get(place - 1), true, null));
            } catch (KeeperException.NoNodeException e) {
                // It has just left.
            }
        }
    }

    /** Returns this session's new znode. A create whose reply is lost may have worked. */
    static String join(ZooKeeper zk, String data) throws Exception {
        try {
            retry(() -> zk.create("/election", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
        } catch (KeeperException.NodeExistsException e) {
            // Somebody else came first.
        }
        String prefix = Long.toHexString(zk.getSessionId()) + "-";
        while (true) {
            try {
                String path = zk.create("/election/" + prefix, data.getBytes(), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
                return path.substring("/election/".length());
            } catch (KeeperException.ConnectionLossException e) {
                List<String> children = retry(() -> {
                    zk.sync("/election", (code, path, context) -> {}, null);
                    return zk.getChildren("/election", false);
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

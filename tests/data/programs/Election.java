// A solution of the assignment leader-election.

import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.zookeeper.*;

public class Election {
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
        try {
            zk.create("/election", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        } catch (KeeperException.NodeExistsException e) {
            // Another candidate came first.
        }
        String path = zk.create("/election/n-", name.getBytes(), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
        String role = "";
        while (true) {
            try {
                String newRole = look(zk, path.substring("/election/".length()));
                if (!newRole.equals(role)) System.out.println(role = newRole);
            } catch (KeeperException.ConnectionLossException e) {
                // It looks again when it is connected.
            }
            news.take();
        }
    }

    static String look(ZooKeeper zk, String own) throws Exception {
        while (true) {
            List<String> candidates = zk.getChildren("/election", false);
            Collections.sort(candidates);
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
}

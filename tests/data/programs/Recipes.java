// Uses Curator's latch, mutex, barriers and cache, once for each new value of /round.

import java.util.concurrent.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

public class Recipes {
    public static void main(String[] args) throws Exception {
        CuratorFramework zk = CuratorFrameworkFactory.newClient(args[0], 4000, 4000, new RetryForever(200));
        zk.start();
        new LeaderLatch(zk, "/latch", args[1]).start();
        new PathChildrenCache(zk, "/latch", true).start();
        BlockingQueue<String> rounds = new LinkedBlockingQueue<>();
        CuratorCache cache = CuratorCache.build(zk, "/round");
        cache.listenable().addListener((type, old, now) -> rounds.add(new String(now.getData())));
        cache.start();
        while (true) {
            String round = rounds.take();
            if (round.isEmpty()) continue;
            InterProcessMutex mutex = new InterProcessMutex(zk, "/lock");
            mutex.acquire();
            zk.create().orSetData().forPath("/guarded", args[1].getBytes());
            mutex.release();
            new DistributedBarrier(zk, "/gate").waitOnBarrier();
            new DistributedDoubleBarrier(zk, "/meeting" + round, 2).enter();
            System.out.println("done " + round);
        }
    }
}

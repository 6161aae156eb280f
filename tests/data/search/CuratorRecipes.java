// Drives a recipe of Curator. Usage: CuratorRecipes CONNECT NAME RECIPE.

import java.util.Scanner;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicInteger;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.KeeperException;

public class CuratorRecipes {
    public static void main(String[] args) throws Exception {
        RetryForever retry = new RetryForever(50);
        CuratorFramework zk = CuratorFrameworkFactory.newClient(args[0], 4000, 4000, retry);
        zk.start();
        Scanner input = new Scanner(System.in);
        switch (args[2]) {
            case "mutex" -> {
                InterProcessMutex mutex = new InterProcessMutex(zk, "/lock");
                while (true) {
                    try {
                        mutex.acquire();
                        break;
                    } catch (KeeperException.NoNodeException e) {
                        // Its znode has gone with its session.
                    }
                }
                System.out.println("ENTER");
                input.nextLine();
                System.out.println("LEAVE");
                mutex.release();
                System.out.println("DONE");
            }
            case "latch" -> {
                LeaderLatch latch = new LeaderLatch(zk, "/election", args[1]);
                latch.addListener(new LeaderLatchListener() {
                    public void isLeader() { System.out.println("LEADER"); }
                    public void notLeader() { System.out.println("FOLLOWER"); }
                });
                latch.start();
            }
            default -> {
                DistributedAtomicInteger counter = new DistributedAtomicInteger(zk, "/atomic", retry);
                int value = counter.increment().postValue();
                zk.setData().forPath("/count", ("" + value).getBytes());
                System.out.println("DONE");
            }
        }
        input.nextLine();
    }
}

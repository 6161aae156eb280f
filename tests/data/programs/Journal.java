// A Java client that sends the requests in NAME.in, and writes all it sees to NAME.out.

import java.io.*;
import java.util.*;
import org.apache.zookeeper.*;

public class Journal implements Watcher {
    static PrintWriter journal;
    volatile ZooKeeper zk;
    volatile boolean isConnected, hasExpired;

    public static void main(String[] args) throws Exception {
        journal = new PrintWriter(new FileWriter(args[1] + ".out", true), true);
        BufferedReader requests = new BufferedReader(new FileReader(args[1] + ".in"));
        while (requests.readLine() != null) {} // those of earlier runs
        journal.println("[\"started\", 0, []]");
        while (true) {
            Journal client = new Journal();
            synchronized (client) {
                client.zk = new ZooKeeper(args[0], 4000, client);
            }
            while (!client.hasExpired) {
                String line = client.isConnected ? requests.readLine() : null;
                if (line == null) Thread.sleep(20);
                else client.send(line.split(" "));
            }
            client.zk.close();
        }
    }

    void write(String what, String... detail) {
        String details = detail.length == 0 ? "" : '"' + String.join("\", \"", detail) + '"';
        journal.println("[\"" + what + "\", " + zk.getSessionId() + ", [" + details + "]]");
    }

    public synchronized void process(WatchedEvent event) {
        String type = event.getType().name();
        if (type.startsWith("Node")) {
            write("notified", type.replaceAll("(?<=.)([A-Z])", "_$1").toUpperCase(), event.getPath());
        } else if (type.equals("None") && event.getState() == Event.KeeperState.SyncConnected) {
            journal.println("[\"connected\", " + zk.getSessionId() + ", [0]]"); // any server
            isConnected = true;
        } else if (type.equals("None") && event.getState() == Event.KeeperState.Expired) {
            write("expired");
            hasExpired = true;
        } else if (type.equals("None") && isConnected) {
            write("disconnected");
            isConnected = false;
        }
    }

    void send(String[] words) throws InterruptedException {
        String op = words[0], path = words[words[1].startsWith("-") ? 2 : 1], result = "ok";
        String name = Map.of("stat", "exists", "ls", "children").getOrDefault(op, op);
        CreateMode mode = words[1].equals("-e") ? CreateMode.EPHEMERAL : CreateMode.PERSISTENT;
        if (!Set.of("create", "delete", "set").contains(op)) write("watches", path);
        write("sent", name, path);
        try {
            switch (op) {
                case "create": zk.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, mode); break;
                case "delete": zk.delete(path, -1); break;
                case "set": zk.setData(path, "v".getBytes(), -1); break;
                case "get": zk.getData(path, this, null); break;
                case "stat": result = zk.exists(path, this) == null ? "NO_NODE" : "ok"; break;
                case "ls": zk.getChildren(path, this); break;
                case "addWatch": zk.addWatch(path, this, AddWatchMode.PERSISTENT_RECURSIVE); break;
                default: zk.removeAllWatches(path, WatcherType.Children, false);
            }
        } catch (KeeperException.ConnectionLossException | KeeperException.SessionExpiredException e) {
            result = "unknown";
        } catch (KeeperException e) {
            result = e.code().name().replaceFirst("^(NO(?!DE)|NODE(?=E))", "$1_");
        }
        write("replied", name, path, result);
    }
}

"""Small planted bugs: real ones from ZooKeeper's history, and classic mistakes."""

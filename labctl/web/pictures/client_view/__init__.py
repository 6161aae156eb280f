"""The picture of clients, their sessions and the tree."""

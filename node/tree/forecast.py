"""Predicts a tree's digest after the transactions in flight are applied.

A leader must announce it before anybody has applied them.  It applies them to copies of
the few nodes that they touch, using the same code that will change the tree itself.
"""

from collections.abc import Iterable

from node.tree.apply import apply
from node.tree.digest import TreeDigest
from node.tree.znodes import Tree, is_session_owner


def digest_after(tree: Tree, paths: Iterable[str], entries: Iterable[bytes]) -> int:
    """Return the digest after `entries`, which change nothing but `paths`."""
    predicted_tree = Tree()
    nodes = {path: tree.nodes[path].copy() for path in paths if path in tree.nodes}
    for path, node in nodes.items():
        if node.owner and is_session_owner(node.owner):
            predicted_tree.ephemerals.setdefault(node.owner, {})[path] = None
    if "/" in nodes:
        nodes[""] = nodes["/"]
    predicted_tree.nodes = nodes
    predicted_tree.digest = TreeDigest(nodes, tree.digest.value())
    for entry in entries:
        apply(predicted_tree, entry)
    return predicted_tree.digest.value()

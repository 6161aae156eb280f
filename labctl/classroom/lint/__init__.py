"""`ex lint`: checks that an exercise can be solved and is marked as its file says."""

"""`ex lint` as a careless and a reasonable student: runs unlike the solution."""

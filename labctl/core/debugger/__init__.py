"""`--break`: pdb on the servers of a simulated lab."""

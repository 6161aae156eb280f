"""`labctl code`: finds the shortest run that breaks a student's code."""

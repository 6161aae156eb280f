"""Where nodes run: as processes, containers, services or pods, or simulated."""

"""Files, ports, processes and the clock of the machine that labctl runs on."""

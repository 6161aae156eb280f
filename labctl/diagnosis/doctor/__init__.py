"""`labctl doctor`: checks configuration files, data folders and this machine."""

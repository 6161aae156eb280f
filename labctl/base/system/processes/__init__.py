"""Starting, inspecting and stopping operating-system processes."""

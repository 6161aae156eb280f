"""The search for a program's bug: a test is run again with each fault in turn."""

"""The HTTP server behind `labctl watch --web`, the live page of a running lab."""

"""Nodes as Docker containers or Swarm services."""

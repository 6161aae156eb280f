"""Recorded events, and the cluster state computed from them."""

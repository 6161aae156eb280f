"""A fake Kubernetes cluster for tests: a strict API server, with processes as pods."""

"""Export a lab as files for Compose, Swarm, Kubernetes, systemd or a Procfile."""

"""The reason checker, which verifies labctl's explanations against the recording."""

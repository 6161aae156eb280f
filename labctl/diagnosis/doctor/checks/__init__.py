"""The checks of an ensemble; they read the model, never a file."""

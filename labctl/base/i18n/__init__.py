"""All user-facing text, in English and Chinese."""

"""Terminal output: text, tables, narration columns and JSON."""

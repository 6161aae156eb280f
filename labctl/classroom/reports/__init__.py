"""Grades for the programs that read them."""

"""`labctl explain`: the glossary, and a search of the course and the manual."""

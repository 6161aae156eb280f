"""The files of labs: where they are, whose they are, and who may change them."""

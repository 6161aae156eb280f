"""Unpacks the tests' own tar files on every supported Python."""

import tarfile


def extract(archive, folder):
    # Python 3.12 warns without a filter; Debian 12's 3.11.2 has none.
    archive.extraction_filter = getattr(tarfile, "data_filter", None)
    archive.extractall(folder)

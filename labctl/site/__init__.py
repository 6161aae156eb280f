"""The lab and its course as a static site, on simulated servers.

`build.py` writes the site. In the reader's browser, `tab.py` answers the page's
requests; the page itself is in `web/frontend/`.
"""

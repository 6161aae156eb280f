"""The messages in English and Chinese, and the catalog that reads them."""

"""The generators of the manual: the pages that scripts/man.py writes, and the pictures of scripts/screenshot.py."""

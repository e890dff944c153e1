"""The parts of scripts/man.py: one module reads the program's help, and each other one writes a kind of page."""

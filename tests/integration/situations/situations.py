#!/usr/bin/env python3
"""Real servers still give the evidence that the recorded situations contain.

usage: situations.py FARSHORE

Each part causes several situations in one lab, and waits for the states that each must lead to. replay_situations.py has the time
limits, and the rules for the lines in between.
"""
import sys

import parts
from labs import Lab, Say
from replay_situations import SITUATIONS
from servers import server_path
from situation import Scene, play

PARTS = {
    "faults": ("here", "mirror-deleted", "origin-purged", "origin-recreated", "suspended", "own-server-frozen", "loss-frozen"),
    "outages": ("stall-link", "kill", "term"),
}


def main():
    for part in parts.select(PARTS):
        say = Say(part)
        with Lab(sys.argv[1], server_path(), say, "--no-gate", "--rate", "20") as lab:
            for name in PARTS[part]:
                with Scene(lab, say, SITUATIONS[name].hold_s) as scene:
                    play(SITUATIONS[name], scene)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""How soon `status --watch` gives the right verdict after each kind of fault, with a hold of 4 s.

The situations are those of tests/integration/situations. The table has the median and the worst seconds from the start of the
fault's first command. The server is FARSHORE_NATS_SERVER.
"""
import argparse
import dataclasses
import pathlib
import statistics
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration/situations"))
from labs import Lab, Say  # noqa: E402
from replay_situations import SITUATIONS  # noqa: E402
from servers import server_path  # noqa: E402
from situation import Scene, Situation, nothing, play  # noqa: E402

NAMES = ("kill", "term", "frozen", "black-hole", "stall-link", "partition", "blind", "one-node", "app-down")
NEEDS_ARBITER = "stall-link"  # without a third region, a stalled link is a partition


class TwoRegions(Lab):
    """A lab without the arbiter rg3, so the faults of its links are left out."""

    def fault(self, *words: str) -> float | None:
        return None if "rg3" in words[-1] else super().fault(*words)


def stages_only(situation: Situation) -> Situation:
    """The situations' further checks expect an arbiter, and the quorum that it keeps."""
    return dataclasses.replace(situation, measure=nothing, final=())


def measure(situation, lab, say):
    """The seconds until each of the situation's stages."""
    with Scene(lab, say, situation.hold_s) as scene:
        play(situation, scene)
        lines = scene.watch.since(scene.begun)
        return [next(at for at, line in lines if stage.holds(line)) - scene.begun for stage in situation.stages]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("farshore")
    parser.add_argument("names", nargs="*")
    parser.add_argument("--no-arbiter", action="store_true", help=f"two regions of three; leaves out {NEEDS_ARBITER}")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    say, table = Say("detection"), []
    kind, topology, situations = Lab, "3+3+1", [SITUATIONS[name] for name in options.names or NAMES]
    if options.no_arbiter:
        kind, topology, situations = TwoRegions, "3+3", [stages_only(one) for one in situations if one.name != NEEDS_ARBITER]
    with kind(options.farshore, server_path(), say, "--topology", topology, "--no-gate", "--rate", "20") as lab:
        for situation in situations:
            runs = [measure(situation, lab, say) for _ in range(options.runs)]
            cells = [f"{stage.what}: {statistics.median(times):.2f}, {max(times):.2f}"
                     for stage, times in zip(situation.stages, zip(*runs, strict=True), strict=True)]
            table.append(f"{situation.title} | {' | '.join(cells)}")
    print("\n".join(table))


if __name__ == "__main__":
    main()

"""The main function of a test whose parts each run in a lab of their own, without gates. Its arguments are FARSHORE and STOP_AT."""
import os
import sys
from collections.abc import Callable, Sequence
from typing import NamedTuple

import parts
from failover_scene import Scene, version_of
from labs import Lab, Say
from servers import server_path


class Row(NamedTuple):
    name: str
    play: Callable[[Scene], None]
    options: Sequence[str] = ("--rate", "0")  # of `lab up`
    has_observer: bool = True
    has_dns: bool = False


def is_2_9() -> bool:
    """Some parts exist only for this server. Unlike server_path(), it can be called while the parts are listed."""
    return "nats-server-2.9." in os.environ.get("FARSHORE_NATS_SERVER", "")


def run(*rows: Row) -> None:
    farshore, stop_at = (os.path.abspath(word) for word in sys.argv[1:3])
    for row in parts.select(rows, lambda name, *_: (name,)):
        say, server = Say(row.name), server_path()
        with Lab(farshore, server, say, "--no-gate", *row.options, has_observer=row.has_observer, has_dns=row.has_dns) as lab, \
                Scene(farshore, stop_at, version_of(server), lab, say) as scene:
            row.play(scene)

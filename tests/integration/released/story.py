"""The deployment in which the releases from 0.3.0 on made their folders in tests/fixtures, and which the tests build again.

Importing this module puts the folders keep_names, setup and domains on the path.
"""
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / "integration" / folder) for folder in ("keep_names", "setup", "domains")]

from deployment import ACCOUNT  # noqa: E402
from matrix_client import Connection  # noqa: E402
from on_call import STREAMS  # noqa: E402

FIXTURES_0_3_0, FIXTURES_0_4_0 = TESTS / "fixtures" / "7597419c", TESTS / "fixtures" / "2a889339"
FIXTURES_0_5_0, FIXTURES_0_6_0 = TESTS / "fixtures" / "eee7351d", TESTS / "fixtures" / "09adbdd6"
ORIGINS = {name: STREAMS[name] for name in ("ORDERS", "JOBS")}
CONSUMERS = {"ORDERS": "worker", "JOBS": "runner"}
SUBJECTS = {"ORDERS": "orders.new", "JOBS": "jobs.mail"}
MESSAGES = [f"before-{number}" for number in range(10)]
ACKED = 4  # of those, by each consumer
STRANDED = [f"stranded-{number}" for number in range(5)]  # of ORDERS, which only east has
REFUSED = "large " * 100  # one more of those, which is too large for ORDERS after the failover


def take(site, name, count, region="west"):
    """The sequences of the consumer's next messages, which it acknowledges."""
    link = Connection(site.client(ACCOUNT, region))
    taken = link.consume(link.api(f"CONSUMER.INFO.{name}.{CONSUMERS[name]}"), count, count)
    link.close()
    return taken


def fill(site):
    for subject in SUBJECTS.values():
        site.publish(subject, MESSAGES, "east")
    site.wait_until_mirrored()
    for name in ORIGINS:
        take(site, name, ACKED, "east")
    site.add_consumer("ORDERS", "sentinel")  # a sample that has it has the final positions
    site.wait_until_saved("sentinel")


def identities(site, regions):
    """What differs in every deployment."""
    return {"account_key": site.accounts[ACCOUNT].key,
            "created": {f"{region} {name}": site.info(name, region)["created"] for region in regions
                        for name in site.ask("STREAM.NAMES", region=region)["streams"]}}

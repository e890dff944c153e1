"""Streams whose lists of gaps or of subjects exceed max_payload: a failover leaves out what was purged, or its plan names the stream.

usage: many_gaps.py FARSHORE
"""
import json
import sys

from checks import check, retry
from deployment import ACCOUNT, ORIGINS
from guards import AFTER_LOSS
from removed import Site
from shared import Cases

GAPS = 150_000
OBJECTS = 8000
STREAMS = {"ORDERS": {"subjects": ["orders.>"]}, "EVENTS": {"subjects": ["events.>"]}, "OBJ_FILES": ORIGINS["OBJ_FILES"]}


def wait_for_subjects(site, name, wanted):
    def is_saved():
        samples = site.samples(name)
        return samples and "subjects" in samples[0] and {each["subject"]: each["last_seq"] for each in samples[0]["subjects"]} == wanted
    retry(f"a sample of {name} with {wanted}", is_saved, 90)


def a_purged_subject_stays_away_and_keeps_its_later_messages(site):
    site.publish("orders.alice", [1, 2], "east")
    site.fill("orders.bob", GAPS, 10)
    site.publish("orders.carol", [3], "east")
    site.publish("orders.alice", [4], "east")
    site.wait_until_mirrored()
    site.ask("STREAM.MSG.DELETE.ORDERS", {"seq": 2}, "east")
    site.wait_for_sample("ORDERS", holes=[1, 1])
    site.ask("STREAM.PURGE.ORDERS", {"filter": "orders.bob"}, "east")
    wait_for_subjects(site, "ORDERS", {"orders.bob": GAPS + 4})
    site.publish("orders.bob", [5], "east")
    site.ask("STREAM.PURGE.ORDERS", {"filter": "orders.carol"}, "east")
    wait_for_subjects(site, "ORDERS", {"orders.bob": GAPS + 4, "orders.carol": GAPS + 5})
    yield
    yield
    check("the stream has what its origin had", site.info("ORDERS")["state"]["messages"] == 3 and site.numbers("ORDERS") == [1, 4, 5],
          site.info("ORDERS")["state"])


def the_plan_names_a_stream_whose_subject_kept_a_message(site):
    site.publish("events.first", [1], "east")
    site.fill("events.many", GAPS, 10)
    site.wait_until_mirrored()
    site.ask("STREAM.PURGE.EVENTS", {"filter": "events.many", "keep": 1}, "east")
    wait_for_subjects(site, "EVENTS", {})
    yield
    site.plan("failover", retry_on=AFTER_LOSS)
    text = " ".join(site.farshore("plan", "failover").stdout.split())
    check("the plan names it", "EVENTS" in text.partition("May return removed messages of ")[2].partition(", which")[0], text)
    yield
    check("nothing of it was erased on a guess", site.info("EVENTS")["state"]["messages"] == GAPS + 1, site.info("EVENTS")["state"])


def a_store_with_too_many_objects_to_list_is_pruned(site):
    site.put_object("gone", "old")
    with site.client(ACCOUNT, "east") as client:
        for number in range(OBJECTS):
            nuid = f"{number:0120}"
            metadata = json.dumps({"name": str(number), "nuid": nuid})
            client.send(f"PUB $O.FILES.C.{nuid} 1\r\nx\r\nPUB $O.FILES.M.{number} {len(metadata)}\r\n{metadata}\r\n")
            if number % 1000 == 999:
                retry("the objects", lambda last=2 * number + 4: site.info("OBJ_FILES", "east")["state"]["last_seq"] == last)
    site.wait_until_mirrored()
    site.put_object("gone", None, "old")
    site.wait_until_mirrored()
    yield
    yield
    state = site.info("OBJ_FILES")["state"]
    check("only the deleted object's chunk is gone", state["messages"] == 2 * OBJECTS + 1, state)


def main(farshore):
    with Site(farshore, origins=STREAMS, has_tails=False) as site, \
            Cases(site, a_purged_subject_stays_away_and_keeps_its_later_messages, the_plan_names_a_stream_whose_subject_kept_a_message,
                  a_store_with_too_many_objects_to_list_is_pruned) as cases:
        site.wait_until_saved()
        site.kill("east")
        cases.resume()
        site.finish("failover", waive=["G4", "G23:*", "G33:*"], retry_on=AFTER_LOSS)
        cases.resume()


if __name__ == "__main__":
    main(sys.argv[1])

#!/usr/bin/env python3
"""The auditor passes the ledger of a good incident, and each of its checks fails on a doctored one."""
import unittest

from audit import CHECKS_BY_STATE, Copies, Evidence, Isolation, Outage, audit, count_harm
from workload import bucket, stream

CRASH, FAILED_OVER = 100, 120


class Doctored(unittest.TestCase):
    """Each stream got m1 to m3 before the crash and m4 after it. m3 was not replicated, and m2 is delivered again."""

    def setUp(self):
        names = ("ORDERS", "NEWS")
        self.outage = Outage(CRASH, FAILED_OVER, replicated={name: ["m1", "m2"] for name in names}, loss=dict.fromkeys(names, 1),
                             floors={("ORDERS", "a"): 1, ("NEWS", "a"): 1, ("NEWS", "b"): 1}, redelivery={"NEWS": 1})
        streams = [stream("ORDERS", 3, "limits", "a"), stream("NEWS", 3, "interest", "a", "b"), bucket("LOCKS", 3, is_lock=True)]
        self.evidence = Evidence(streams, [], {"ORDERS": ["m1", "m2", "m4"]}, 200, True, self.outage)
        for name in names:
            for seq, at in ((1, 10), (2, 20), (3, 99), (4, 130)):
                self.add(at, "written", name, id=f"m{seq}", seq=seq, sent=at)
        for name, consumer in self.outage.floors:
            for seq, at in ((1, 10), (2, 20), (2, 125), (4, 130)):
                self.deliver(at, name, consumer, seq)
        self.add(90, "locked", "KV_LOCKS", until=93, by="east")
        self.add(125, "locked", "KV_LOCKS", until=128)

    def add(self, at, event, name, **fields):
        self.evidence.events.append({"at": at, "by": "west", "event": event, "stream": name, **fields})
        self.evidence.events.sort(key=lambda event: event["at"])

    def deliver(self, at, name, consumer, seq, message=None, via=None, events=("delivered", "acked")):
        for event in events:
            self.add(at, event, name, consumer=consumer, id=message or f"m{seq}", seq=seq, via=via or name)

    def drop(self, **fields):
        self.evidence.events = [event for event in self.evidence.events if not fields.items() <= event.items()]

    def expect(self, *wanted):
        findings = audit(self.evidence)
        self.assertEqual([f"{finding.check} {finding.stream}" for finding in findings], list(wanted), findings)

    def test_a_good_incident_passes(self):
        self.expect()

    def test_every_check_has_a_test_here(self):
        self.assertEqual([name for checks in CHECKS_BY_STATE.values() for name in checks
                          if not any(test.startswith(f"test_{name}_") for test in dir(self))], [])

    def test_used_fails_without_writes(self):
        self.drop(event="written", stream="ORDERS")
        self.drop(event="locked")
        self.expect("used ORDERS", "used KV_LOCKS")

    def test_replicated_messages_are_not_covered_by_the_stated_loss(self):
        self.outage.loss = {"ORDERS": 99, "NEWS": 99}
        self.evidence.stored["ORDERS"].remove("m1")
        self.drop(event="delivered", stream="NEWS", id="m1")
        self.expect("replicated ORDERS", "replicated NEWS")

    def test_loss_beyond_the_stated_one_fails(self):
        self.outage.loss = {"ORDERS": 0, "NEWS": None}
        self.expect("loss ORDERS", "loss NEWS")

    def test_loss_after_the_crash_is_not_covered_by_the_stated_one(self):
        self.outage.loss["ORDERS"] = 99
        self.evidence.stored["ORDERS"].remove("m4")
        self.expect("loss ORDERS")

    def test_loss_after_the_reconcile_must_have_been_called_unrecoverable(self):
        self.outage.is_reconciled, self.outage.unrecoverable = True, {"NEWS": 1}
        self.expect("loss ORDERS")

    def test_loss_without_an_outage_fails(self):
        self.evidence.outage = None
        self.drop(at=125)
        self.expect("loss ORDERS", "loss NEWS")

    def test_twice_is_excused_once_for_an_unanswered_publish_across_the_promotion(self):
        self.evidence.stored["ORDERS"].append("m4")
        self.expect("twice ORDERS")
        self.add(125, "unanswered", "ORDERS", id="m4", sent=FAILED_OVER + 1)
        self.expect("twice ORDERS")
        self.add(102, "unanswered", "ORDERS", id="m4", sent=CRASH - 1)
        self.expect()
        self.evidence.stored["ORDERS"].append("m4")
        self.expect("twice ORDERS")

    def test_order_of_the_unreplicated_messages_must_be_that_of_the_old_stream(self):
        self.add(99.5, "written", "ORDERS", id="m5", seq=4, sent=99.5)
        self.evidence.is_drained = False
        self.evidence.stored["ORDERS"] += ["m3", "m5"]
        self.expect()
        self.evidence.stored["ORDERS"] = ["m1", "m2", "m4", "m5", "m3"]
        self.expect("order ORDERS")

    def test_finished_jobs_must_leave_an_idle_work_queue(self):
        for seq in (5, 6):
            self.add(130 + seq, "written", "ORDERS", id=f"m{seq}", seq=seq, sent=130 + seq)
            self.deliver(130 + seq, "ORDERS", "a", seq)
            self.evidence.stored["ORDERS"].append(f"m{seq}")
        self.expect()
        self.evidence.streams[0]["config"]["retention"] = "workqueue"
        self.expect("finished ORDERS")
        self.evidence.stored["ORDERS"] = []
        self.expect()

    def test_skipped_messages_fail_once_the_consumers_had_their_time(self):
        self.drop(stream="ORDERS", consumer="a", id="m4")
        self.drop(stream="NEWS", consumer="b", id="m4")
        self.expect("skipped ORDERS", "skipped NEWS")
        self.evidence.is_drained = False
        self.expect()

    def test_redelivery_below_the_stated_floor_fails(self):
        self.deliver(125, "ORDERS", "a", 1)
        self.expect("redelivery ORDERS")

    def test_redelivery_without_a_stated_floor_fails(self):
        del self.outage.floors["ORDERS", "a"]
        self.expect("redelivery ORDERS")

    def test_redelivery_beyond_the_stated_number_fails(self):
        self.outage.redelivery["NEWS"] = 0
        self.expect("redelivery NEWS", "redelivery NEWS")

    def test_redelivery_after_the_failover_needs_a_server_that_was_killed_just_then(self):
        self.deliver(150, "ORDERS", "a", 4)
        self.evidence.kills = [140]
        self.expect("redelivery ORDERS")
        self.evidence.kills = [131]
        self.expect()

    def test_redelivery_during_starvation_passes_only_if_one_stop_held_it_up(self):
        self.deliver(133, "ORDERS", "a", 4)
        self.evidence.stalls = [(120, 130.5), (132, 133)]
        self.expect("redelivery ORDERS")
        self.evidence.stalls = [(130, 133)]
        self.expect()

    def test_redelivery_of_an_unconfirmed_message_passes(self):
        self.drop(event="acked", stream="ORDERS", id="m4")
        self.deliver(150, "ORDERS", "a", 4)
        self.expect()

    def test_redelivery_by_the_reconcile_must_be_stated(self):
        self.deliver(99, "ORDERS", "a", 3)
        self.deliver(160, "ORDERS", "a", 5, "m3")
        self.expect("redelivery ORDERS")
        self.outage.copied["ORDERS"] = 1
        self.expect()

    def test_redelivery_that_overtakes_a_slow_first_delivery_passes(self):
        self.drop(stream="ORDERS", consumer="a", id="m4")
        line = {"consumer": "a", "id": "m4", "seq": 4, "via": "ORDERS"}
        self.add(135, "acked", "ORDERS", **line, attempt=2)
        self.add(140, "delivered", "ORDERS", **line, attempt=1, by="east")
        self.expect()
        self.add(141, "delivered", "ORDERS", **line, attempt=3, by="east")
        self.expect("redelivery ORDERS")

    def bridge(self, dropped=None):
        """ORDERS got m5 to m8 during the copy, which came from the promoted mirror. One of them may not have been acknowledged."""
        self.outage.bridged.add("ORDERS")
        for seq in range(5, 9):
            self.add(130 + seq, "written", "ORDERS", id=f"m{seq}", seq=seq, sent=130 + seq)
            self.evidence.stored["ORDERS"].append(f"m{seq}")
            events = ["dropped"] if seq == dropped else ["delivered", "acked"]
            self.deliver(130 + seq, "ORDERS", "a", seq, via="ORDERS_MIRROR", events=events)
        self.drop(stream="ORDERS", consumer="a", id="m4")
        self.deliver(130, "ORDERS", "a", 4, via="ORDERS_MIRROR")
        self.drop(stream="ORDERS", at=125)

    def hand_over(self, first, at=150):
        for seq in range(first, 9):
            self.deliver(at, "ORDERS", "a", seq)

    def test_redelivery_at_a_hand_over_begins_with_the_oldest_unacknowledged_message(self):
        self.bridge(dropped=6)
        self.hand_over(6)
        self.expect()
        self.deliver(150, "ORDERS", "a", 5)
        self.expect("redelivery ORDERS")

    def test_redelivery_at_a_hand_over_fails_if_everything_was_acknowledged(self):
        self.bridge()
        self.hand_over(8)  # its acknowledgement may have come too late
        self.expect()
        self.deliver(150, "ORDERS", "a", 7)
        self.expect("redelivery ORDERS")

    def test_redelivery_at_a_hand_over_must_be_stated(self):
        self.bridge(dropped=6)
        self.hand_over(6)
        self.outage.bridged.clear()
        self.expect("redelivery ORDERS")

    def test_redelivery_at_a_hand_over_is_excused_only_once(self):
        self.bridge(dropped=6)
        self.hand_over(6)
        self.hand_over(7, at=160)
        self.expect("redelivery ORDERS")

    def test_redelivery_on_the_bridge_itself_fails(self):
        self.bridge(dropped=6)
        self.deliver(140, "ORDERS", "a", 7, via="ORDERS_MIRROR")
        self.hand_over(6)
        self.expect("redelivery ORDERS")

    def test_skipped_by_a_hand_over_at_the_last_delivery_fails(self):
        self.bridge(dropped=6)
        self.expect("skipped ORDERS")

    def test_ballast_must_be_stored_once_and_need_not_be_delivered(self):
        self.evidence.streams[0]["ballast"] = 2
        self.outage.replicated["ORDERS"] += ["ballast.0", "ballast.1"]
        self.evidence.stored["ORDERS"].append("ballast.0")
        self.expect("ballast ORDERS")
        self.evidence.stored["ORDERS"].append("ballast.1")
        self.expect()
        self.evidence.stored["ORDERS"].append("ballast.1")
        self.expect("ballast ORDERS")

    def test_missed_keys_fail_once_they_were_replicated(self):
        self.add(20, "missed", "ORDERS", id="m2")
        self.add(110, "missed", "ORDERS", id="m3")
        self.expect()
        self.add(110, "missed", "ORDERS", id="m2")
        self.expect("missed ORDERS")

    def test_missed_ballast_fails_at_any_time(self):
        self.evidence.streams[0]["ballast"] = 1
        self.evidence.stored["ORDERS"].append("ballast.0")
        self.add(20, "missed", "ORDERS", id="ballast.0")
        self.expect("missed ORDERS")

    def test_paused_consumers_fail(self):
        self.add(190, "paused", "NEWS", consumer="b")
        self.expect("paused NEWS")

    def test_leftover_consumers_of_a_run_fail(self):
        self.add(190, "leftover", "NEWS", consumer="FARSHORE_MOVE_1")
        self.expect("leftover NEWS")

    def test_copies_must_keep_their_configs(self):
        self.evidence.old_configs = {"ORDERS": {"ORDERS_MIRROR": {"metadata": {}}}}
        self.evidence.configs = {"ORDERS": {"ORDERS_MIRROR": {"metadata": {}}, "FARSHORE_TAIL_ORDERS": {"max_bytes": 9}}}
        self.expect()
        self.evidence.configs["ORDERS"]["ORDERS_MIRROR"]["metadata"]["farshore.home"] = "{}"
        self.expect("copies ORDERS")

    def test_tail_mirrors_must_copy(self):
        self.evidence.tail_messages = {"ORDERS": 0, "NEWS": 1}
        self.expect("tail ORDERS")

    def test_ended_loops_fail(self):
        self.add(140, "ended", "ORDERS", loop="the Consume of a")
        self.expect("ended ORDERS")

    def test_lock_with_two_holders_fails(self):
        self.add(126, "locked", "KV_LOCKS", until=129)
        self.expect()
        self.add(127, "locked", "KV_LOCKS", until=130, by="east")
        self.expect("lock KV_LOCKS")

    def isolate(self, **fields):
        """East was only cut off. The plan was made at 110, m5 was written from outside before that, and m6 from inside after it."""
        self.outage = self.evidence.outage = Isolation(**vars(self.outage), inside=("east",), planned_at=110, **fields)
        self.outage.loss["ORDERS"] = 2
        for seq, at, by in ((5, 105, "west"), (6, 125, "east")):
            self.add(at, "written", "ORDERS", id=f"m{seq}", seq=seq, sent=at, by=by)

    def test_bound_covers_what_an_isolated_region_wrote_until_the_plan(self):
        self.isolate()
        self.expect()
        self.outage.loss["ORDERS"] = 1
        self.expect("bound ORDERS")
        self.outage.loss["ORDERS"] = None
        self.expect()

    def test_loss_outside_of_an_isolated_region_fails_at_once(self):
        self.isolate()
        self.evidence.stored["ORDERS"].remove("m4")
        self.expect("loss ORDERS")

    def test_loss_after_the_reconcile_of_an_isolated_region_fails_whatever_was_stated(self):
        self.isolate()
        self.outage.is_reconciled, self.outage.unrecoverable, self.evidence.is_drained = True, {"ORDERS": 99}, False
        self.evidence.stored["ORDERS"] += ["m3", "m5"]
        self.deliver(160, "NEWS", "a", 5, "m3")
        self.expect("loss ORDERS")
        self.evidence.stored["ORDERS"].append("m6")
        self.expect()

    def test_ended_loops_and_second_holders_of_an_isolation_are_counted_and_fail_only_with_self_fencing(self):
        self.isolate()
        self.add(140, "ended", "ORDERS", loop="the Consume of a")
        self.add(127, "locked", "KV_LOCKS", until=130, by="east")
        self.evidence.streams[1]["config"]["retention"] = "workqueue"
        self.expect()
        self.assertEqual(count_harm(self.evidence),
                         {"Consume loops ended": 1, "KV watchers ended": 0, "grants of a held lock": 1, "jobs run again": 2})
        self.outage.is_fenced = True
        self.expect("ended ORDERS", "lock KV_LOCKS")

    def test_config_that_refuses_the_owners_create_fails(self):
        self.add(190, "refused", "NEWS", error="stream name already in use with a different configuration")
        self.expect("config NEWS")

    def add_tenant(self, label=1, times=(10, 130), **keys):
        """A life of the bucket KV_T, which wrote a key at each time. It is in east, and has a mirror in west."""
        owner, evidence = f"tenant-{label}-", self.evidence
        entry = {**bucket("T", 1), "owner": owner, "state": "live", "may_stay": False, **keys}
        names = [f"{owner}7-{at}" for at in times]
        for seq, (at, name) in enumerate(zip(times, names, strict=True), 1):
            self.add(at, "written", "KV_T", id=name, seq=seq, sent=at, by=owner + "7")
            self.add(at, "watched", "KV_T", id=name, seq=seq, by=owner + "7")
        evidence.streams.append(entry)
        evidence.stored["KV_T"], evidence.mirrored["KV_T"], evidence.readers = names, list(names), [owner + "7"]
        evidence.region, evidence.is_protected, evidence.copies["KV_T"] = "east", True, Copies({"east"}, {"west"}, {"east"})
        self.outage.replicated.setdefault("KV_T", names[:1])
        return entry

    def lose_key(self, name):
        for ids in (self.evidence.stored, self.evidence.mirrored):
            ids["KV_T"].remove(name)

    def test_loss_in_a_stream_that_was_created_during_the_outage_fails(self):
        self.outage.replicated["KV_T"], self.outage.loss["KV_T"] = [], 99
        self.add_tenant(times=(105, 130))
        self.expect()
        self.lose_key("tenant-1-7-105")
        self.expect("loss KV_T")

    def test_loss_in_a_stranded_stream_counts_once_its_region_is_back(self):
        self.outage.replicated["KV_T"] = []
        entry = self.add_tenant(times=(98, 99), state="stranded", was_stranded=True)
        self.lose_key("tenant-1-7-99")
        self.expect()
        entry["state"] = "live"
        self.expect("loss KV_T")

    def test_stranded_streams_must_be_named_if_farshore_knew_them(self):
        entry = self.add_tenant(state="stranded")
        self.expect()
        for key in ("was_known", "was_mirrored"):
            entry.update({"was_known": False, key: True})
            self.expect("stranded KV_T")
        self.outage.named.add("KV_T")
        self.expect()

    def test_placed_fails_in_the_wrong_region_unless_the_last_run_could_not_know_the_stream(self):
        entry = self.add_tenant()
        self.evidence.copies["KV_T"] = Copies({"west"}, {"east"}, {"west"})
        self.expect("placed KV_T")
        entry["may_stay"] = True
        self.expect()
        self.evidence.copies["KV_T"] = Copies({"east", "west"}, set(), {"east", "west"})
        self.expect("placed KV_T", "placed KV_T")

    def test_placed_fails_without_a_mirror_in_the_other_region_once_both_run(self):
        self.add_tenant()
        self.evidence.copies["KV_T"] = Copies({"east"}, {"east"}, {"east"})
        self.expect("placed KV_T")
        self.evidence.is_protected = False
        self.expect()

    def test_mirror_that_lacks_a_message_or_has_another_fails(self):
        self.add_tenant()
        self.evidence.mirrored["KV_T"].append("tenant-0-7-10")
        self.expect("mirror KV_T")
        self.evidence.mirrored["KV_T"] = []
        self.expect("mirror KV_T")

    def test_deleted_streams_fail_if_they_are_back_or_accept_a_write(self):
        self.add_tenant(state="deleted")
        self.expect("deleted KV_T")
        self.evidence.copies["KV_T"] = Copies({"west"}, set(), {"west"})
        self.expect("deleted KV_T")
        self.evidence.copies["KV_T"] = Copies(set(), set(), {"east"})  # fenced, but its name is taken and its keys can be read
        self.expect("deleted KV_T")
        self.evidence.copies["KV_T"] = Copies(set(), {"west"}, set())
        self.expect()
        self.add(190, "accepted", "KV_T", by="probe-east-9")
        self.expect("deleted KV_T")

    def test_foreign_messages_in_a_namesake_fail(self):
        self.add_tenant(state="deleted")
        self.add_tenant(2, times=(150, 160))
        self.expect()
        self.add(170, "watched", "KV_T", id="tenant-1-7-10", seq=3, by="tenant-2-7")
        self.expect("foreign KV_T")

    def test_ended_loops_of_a_tenant_pass_only_before_the_restart_that_a_plan_asked_for(self):
        entry = self.add_tenant(restarted_at=150)
        self.add(140, "ended", "KV_T", loop="the watcher", by="tenant-1-7")
        self.expect()
        entry["restarted_at"] = 135
        self.expect("ended KV_T")

    def get_ahead(self):
        """The watcher saw the unreplicated sequence 2, and the promoted stream has used it again for the key of 130."""
        self.outage.loss["KV_T"] = 1
        self.add_tenant(times=(10, 99, 130, 140))
        self.lose_key("tenant-1-7-99")
        for event in self.evidence.events:
            if event["stream"] == "KV_T" and event["at"] > CRASH:
                event["seq"] -= 1
        self.drop(event="watched", at=130)

    def test_watched_fails_if_a_reader_that_was_ahead_skips_an_update(self):
        self.get_ahead()
        self.expect("watched KV_T")
        self.evidence.is_drained = False
        self.expect()

    def test_watched_excuses_only_the_reused_sequences_if_the_plan_warned_of_a_short_gap(self):
        self.get_ahead()
        self.outage.short_gaps.add("KV_T")
        self.expect()
        self.drop(event="watched", at=140)
        self.expect("watched KV_T")


if __name__ == "__main__":
    unittest.main()

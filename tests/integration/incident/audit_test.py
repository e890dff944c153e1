#!/usr/bin/env python3
"""The auditor passes the ledger of a good incident, and each of its checks fails on a doctored one."""
import copy
import unittest

from audit import CHECKS_BY_STATE, SERVER_CHECKS, Copies, Disk, Evidence, Isolation, Outage, audit, count_harm
from pod_starts import find_longest, list_waits
from workload import bucket, object_store, stream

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
        self.assertEqual([name for checks in (*CHECKS_BY_STATE.values(), SERVER_CHECKS) for name in checks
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

    def reuse(self):
        """The promoted stream gives m4 the sequence of the unreplicated m3."""
        self.drop(event="written", stream="ORDERS", id="m4")
        self.add(130, "written", "ORDERS", id="m4", seq=3, sent=130)

    def test_reused_sequences_fail_unless_the_plan_named_their_stream(self):
        self.reuse()
        self.expect("reused ORDERS")
        self.outage.short_gaps.add("NEWS")
        self.expect("reused ORDERS")
        self.outage.short_gaps.add("ORDERS")
        self.expect()

    def test_reused_sequences_include_those_of_stored_messages_and_of_a_lock(self):
        self.add(190, "stored", "ORDERS", id="m3", seq=5)  # a reconciled message has two sequences
        self.expect()
        self.add(190, "stored", "ORDERS", id="m4", seq=3)
        self.add(91, "locked", "KV_LOCKS", until=94, seq=7, by="east")
        self.add(126, "locked", "KV_LOCKS", until=129, seq=7)
        self.expect("reused ORDERS", "reused KV_LOCKS")

    def test_reused_sequences_of_an_isolated_region_are_excused_only_after_the_plan_and_without_self_fencing(self):
        self.isolate()
        self.add(126, "written", "ORDERS", id="m7", seq=4, sent=126, by="east")
        self.add(190, "stored", "ORDERS", id="m4", seq=4)
        self.expect()
        self.outage.is_fenced = True
        self.expect("reused ORDERS")
        self.outage.is_fenced = False
        self.add(190, "stored", "ORDERS", id="m4", seq=5)
        self.expect("reused ORDERS")

    def test_order_of_the_unreplicated_messages_must_be_that_of_the_old_stream(self):
        self.add(99.5, "written", "ORDERS", id="m5", seq=5, sent=99.5)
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

    def test_skipped_messages_that_only_another_consumer_got_must_have_been_called_unrecoverable(self):
        self.deliver(99, "NEWS", "a", 3)
        self.expect("skipped NEWS")
        self.outage.unrecoverable["NEWS"] = 1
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

    def test_redelivery_that_overtook_before_the_outage_is_not_the_failovers(self):
        line = {"consumer": "a", "id": "m1", "seq": 1, "via": "ORDERS"}
        self.add(60, "acked", "ORDERS", **line, attempt=2)
        self.add(65, "delivered", "ORDERS", **line, attempt=1, by="west-2")
        self.expect()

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

    def test_copies_may_record_a_loss_only_if_the_plan_called_it_unrecoverable(self):
        self.evidence.old_configs = {"ORDERS": {"ORDERS_MIRROR": {"metadata": {}}}}
        self.evidence.configs = {"ORDERS": {"ORDERS_MIRROR": {"metadata": {"farshore.unrecovered": "{}"}}}}
        self.expect("copies ORDERS")
        self.outage.unrecoverable["ORDERS"] = 1
        self.expect()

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
        self.outage = self.evidence.outage = Isolation(**{**vars(self.outage), "planned_at": 110}, inside=("east",), **fields)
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
        evidence.disturbances = [(0, 200)]  # which excuses the pauses between these writes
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
        self.expect("watched KV_T", "reused KV_T")
        self.evidence.is_drained = False
        self.expect("reused KV_T")

    def test_watched_excuses_only_the_reused_sequences_if_the_plan_warned_of_a_short_gap(self):
        self.get_ahead()
        self.outage.short_gaps.add("KV_T")
        self.expect()
        self.drop(event="watched", at=140)
        self.expect("watched KV_T")

    def test_order_of_all_other_messages_is_that_in_which_they_were_sent(self):
        self.evidence.stored["ORDERS"] = ["m2", "m1", "m4"]
        self.expect("order ORDERS")
        self.add(10, "unanswered", "ORDERS", id="m2", sent=9)
        self.expect()

    def test_order_of_an_isolated_regions_messages_counts_until_the_plan(self):
        self.isolate()
        self.outage.loss["ORDERS"], self.evidence.is_drained = 3, False
        self.evidence.stored["ORDERS"] += ["m6", "m3", "m5"]
        self.expect()
        self.evidence.stored["ORDERS"][-2:] = ["m5", "m3"]
        self.expect("order ORDERS")

    def test_content_of_stored_and_delivered_messages_must_be_what_was_written(self):
        for event in self.evidence.events:
            event.update(payload=1, headers=2)
        self.add(200, "stored", "ORDERS", id="m1", payload=1, headers=2)
        self.expect()
        for kind, part in (("stored", "payload"), ("stored", "headers"), ("delivered", "payload"), ("watched", "headers")):
            self.add(10, kind, "ORDERS", **{"id": "m1", "consumer": "a", "payload": 1, "headers": 2, part: 3}, by="odd")
            self.expect("content ORDERS")
            self.drop(by="odd")

    def test_tight_fails_if_the_least_loss_is_more_than_the_mirror_lacked(self):
        self.outage.planned_at, self.outage.least_loss = 105, {"ORDERS": 1}
        self.expect()
        self.outage.least_loss["ORDERS"] = self.outage.loss["ORDERS"] = 2
        self.expect("tight ORDERS")

    def test_tight_fails_if_the_greatest_loss_is_more_than_could_be_written_unseen(self):
        self.outage.planned_at, self.outage.least_loss, self.outage.loss["ORDERS"] = 105, {"ORDERS": 0}, 60
        self.expect("tight ORDERS")
        self.outage.unseen_s = 35
        self.expect()

    def test_tight_compares_a_plan_only_with_the_stream_that_it_was_about(self):
        self.outage.planned_at, self.outage.least_loss, self.outage.loss["ORDERS"] = 105, {"ORDERS": 0}, 60
        (entry,) = (entry for entry in self.evidence.streams if entry["name"] == "ORDERS")
        entry["moment"] = "late"
        self.expect("tight ORDERS")
        entry["moment"] = "away"
        self.expect()

    def overwrite(self, entry=None):
        """The key k got #0 and #1 before the crash, of which the mirror had #0. The key d was set and then deleted."""
        entry = entry or {**bucket("PREFS", 1), "is_overwritten": True}
        self.evidence.streams.append(entry)
        self.outage.values = {(entry["name"], "k"): "k#0", (entry["name"], "d"): "d#1"}
        if "bucket" in entry:
            self.add(5, "written", "KV_PREFS", id="once", seq=1, sent=5)
            self.evidence.stored["KV_PREFS"] = ["once"]
        for at, name, is_deleted in ((10, "k#0", False), (99, "k#1", False), (11, "d#0", False), (12, "d#1", True)):
            self.add(at, "setting", entry["name"], key=name[0], id=name, payload=7, is_deleted=is_deleted)
            self.add(at, "set", entry["name"], key=name[0], id=name, sent=at)

    def get(self, key, name, kind="read", stream="KV_PREFS", by="get-west-9", payload=7):
        """Replaces the last such read."""
        self.drop(event=kind, key=key)
        self.add(201, kind, stream, key=key, id=name, payload=payload, is_deleted=name in ("", "d#1"), by=by)

    def test_latest_value_may_be_the_replicated_one_only_until_the_reconcile(self):
        self.overwrite()
        self.get("k", "k#0")
        self.expect()
        self.outage.is_reconciled, self.outage.unrecoverable = True, {"ORDERS": 1, "NEWS": 1}
        self.expect("latest KV_PREFS")
        self.get("k", "k#1")
        self.expect()

    def test_latest_fails_for_a_missing_key_and_for_an_undone_delete(self):
        self.overwrite()
        for name in ("", "d#1"):
            self.get("d", name)
            self.expect()
        self.get("d", "d#0")
        self.expect("latest KV_PREFS")
        self.get("k", "")
        self.expect("latest KV_PREFS", "latest KV_PREFS")

    def test_latest_value_must_have_reached_each_watcher(self):
        self.overwrite()
        self.evidence.readers = ["service-west-1"]
        self.add(5, "watched", "KV_PREFS", id="once", seq=1, by="service-west-1")
        self.expect("latest KV_PREFS")
        self.get("k", "k#0", "saw", by="service-west-1")
        self.expect()
        self.get("d", "d#0", "saw", by="service-west-1")
        self.expect("latest KV_PREFS")

    def test_latest_object_must_be_readable_and_have_its_content(self):
        self.overwrite(object_store("FILES", 3))
        self.get("k", "k#1", stream="OBJ_FILES")
        self.expect()
        self.get("k", "k#1", stream="OBJ_FILES", payload=8)
        self.add(201, "unreadable", "OBJ_FILES", key="d", error="nats: timeout")
        self.expect("content OBJ_FILES", "latest OBJ_FILES")

    def test_rejected_writes_need_a_disturbance_and_a_full_account_has_no_excuse(self):
        self.add(50, "rejected", "ORDERS", request="declare", code=10008, error="JetStream system temporarily unavailable")
        self.expect()
        self.add(50, "rejected", "ORDERS", request="write", code=10077, error="no space left on device")
        self.expect("rejected ORDERS")
        self.evidence.disturbances = [(40, 45)]
        self.expect()
        self.add(42, "rejected", "NEWS", request="declare", code=10027, error="maximum number of streams reached")
        self.expect("rejected NEWS")

    def test_pause_of_a_service_must_be_within_a_disturbance_and_within_the_objective(self):
        for event in self.evidence.events:
            event["by"] = "service-west-1" if (event["event"], event["stream"]) == ("written", "ORDERS") else event["by"]
        self.evidence.disturbances = [(99, 120)]
        self.expect("pause ORDERS")
        self.evidence.disturbances += [(30, 60), (50, 80)]
        self.expect()
        self.evidence.disturbances.append((130, 500))
        self.add(500, "written", "ORDERS", id="m5", seq=5, sent=500, by="service-west-1")
        self.expect("pause ORDERS")

    def test_answers_of_a_deleted_bucket_fail_even_if_it_has_a_namesake(self):
        self.add_tenant(state="deleted")
        self.add_tenant(2, times=(150, 160))
        self.get("tenant-1-7-10", "", stream="KV_T")
        self.expect()
        self.get("tenant-1-7-10", "tenant-1-7-10", stream="KV_T")
        self.expect("answers KV_T")

    def test_returned_streams_that_are_still_stranded_must_have_their_messages(self):
        self.outage.replicated["KV_T"], self.outage.unrecoverable = [], {"ORDERS": 1, "NEWS": 1}
        self.add_tenant(times=(98, 99), state="stranded", was_stranded=True)
        self.outage.is_reconciled = True
        self.expect()
        self.lose_key("tenant-1-7-99")
        self.expect("returned KV_T")

    def test_ended_loops_second_holders_and_redelivery_fail_outside_of_an_isolation(self):
        self.isolate(rejoined_at=135)
        self.deliver(160, "ORDERS", "a", 4)
        self.expect()
        self.deliver(125, "ORDERS", "a", 1)
        self.add(170, "ended", "NEWS", loop="the Consume of a")
        self.add(170, "locked", "KV_LOCKS", until=173)
        self.add(171, "locked", "KV_LOCKS", until=174, by="east")
        self.expect("redelivery ORDERS", "ended NEWS", "lock KV_LOCKS")

    def test_watched_excuses_only_the_sequences_that_a_reader_had_passed_during_an_isolation(self):
        self.isolate(rejoined_at=135)
        self.add_tenant(times=(10, 130, 140, 190))
        for seq, name in enumerate(self.evidence.stored["KV_T"], 1):
            self.add(200, "stored", "KV_T", id=name, seq=seq)
        self.drop(event="watched", at=130)
        self.expect()
        self.drop(event="watched", at=190)
        self.expect("watched KV_T")

    def test_killed_servers_fail_unless_their_region_was_cut_off_or_failed_over_while_it_ran(self):
        self.evidence.ends = [(115, "east-n1")]
        self.expect("killed east-n1")
        self.outage.has_returned_early = True
        self.expect()
        self.isolate(rejoined_at=135)
        self.evidence.ends += [(50, "east-n2"), (105, "east-n3"), (115, "west-n1"), (190, "east-n1")]
        self.expect("killed east-n2", "killed east-n3", "killed west-n1", "killed east-n1")
        self.outage.is_fenced = True
        self.expect("killed east-n2", "killed west-n1", "killed east-n1")

    def test_held_files_fail(self):
        self.evidence.disks = {"east-n1": Disk([], [], 4096, 0), "west-n1": Disk([], [], 3_200_000, 0)}
        self.expect("held west-n1")

    def test_aside_folders_need_a_failover(self):
        self.evidence.disks = {"east-n1": Disk([], ["SCRATCH"], 0, 1), "west-n1": Disk([], ["SCRATCH"], 0, 1)}
        self.expect("aside west-n1")
        self.evidence.outage = None
        self.drop(at=125)
        self.drop(id="m3")
        self.expect("aside east-n1", "aside west-n1")

    def test_aside_folders_are_deleted_by_the_failback_or_listed_if_there_are_watchers(self):
        self.add_tenant(state="deleted")
        self.add_tenant(2, times=(150, 160))
        self.evidence.disks = {"east-n1": Disk(["ORDERS"], [], 0, 1), "east-n2": Disk(["ORDERS"], [], 0, None),
                               "east-n3": Disk(["KV_T"], [], 0, 0), "east-n4": Disk(["KV_T"], [], 0, 1)}
        self.expect("aside east-n1", "aside east-n3")

    def test_sourced_twice_fails_unless_the_source_has_the_message_twice(self):
        self.evidence.sourced = {"ORDERS": {"AUDIT": ["m1", "m2", "m4"], "WAREHOUSE": ["m1", "m2", "m3", "m4"]}}
        self.expect()
        self.evidence.sourced["ORDERS"]["WAREHOUSE"].append("m4")
        self.expect("sourced_twice ORDERS")
        self.evidence.stored["ORDERS"].append("m4")
        self.expect("twice ORDERS")

    def test_unsourced_messages_fail(self):
        self.evidence.sourced = {"ORDERS": {"AUDIT": ["m1", "m4"]}}
        self.expect("unsourced ORDERS")

    def test_budget_beyond_the_share_fails(self):
        self.evidence.budget = {"streams": (75, 75), "disk_storage": (7, 6)}
        self.expect("budget disk_storage")

    def test_a_second_incident_must_keep_what_the_first_has_left_and_gets_none_of_its_excuses(self):
        self.evidence.stored["ORDERS"].append("m2")
        self.add(140, "ended", "ORDERS", loop="the Consume of a")
        self.evidence.earlier = copy.deepcopy(self.evidence)
        self.evidence.outage, self.evidence.read_at = None, 300
        for name in ("ORDERS", "NEWS"):
            self.add(210, "written", name, id="m5", seq=5, sent=210)
        for name, consumer in self.outage.floors:
            self.deliver(210, name, consumer, 5)
        self.add(210, "locked", "KV_LOCKS", until=213)
        self.evidence.stored["ORDERS"].append("m5")
        self.expect()
        for ids, check in ((["m1", "m2", "m5"], "loss"), (["m2", "m1", "m4", "m5"], "order"), (["m1", "m1", "m2", "m4", "m5"], "twice")):
            self.evidence.stored["ORDERS"] = ids
            self.expect(check + " ORDERS")
        self.deliver(250, "NEWS", "a", 2)
        self.expect("twice ORDERS", "redelivery NEWS")


class PodStarts(unittest.TestCase):
    def test_a_wait_lasts_through_failed_starts_and_counts_only_within_a_period(self):
        rows = (("pod-west-1", "declared", 10, 11), ("pod-west-1", "undeclared", 20, 23), ("pod-east-2", "undeclared", 0, 24),
                ("pod-west-3", "declared", 24, 25), ("pod-west-1", "declared", 26, 30), ("pod-west-3", "undeclared", 95, 97))
        events = [{"by": by, "event": event, "stream": "ORDERS", "began": began, "at": at} for by, event, began, at in rows]
        waits = list(list_waits(events, ("pod-west-1", "pod-west-3"), 100))
        self.assertEqual(waits, [(10, 11), (24, 25), (20, 30), (95, 100)])
        self.assertEqual(find_longest(waits, (0, 100)), 10)
        self.assertEqual(find_longest(waits, (0, 22), (27, 90)), 3)
        self.assertEqual(find_longest(waits, (40, 50)), 0)


if __name__ == "__main__":
    unittest.main()

/*
 * guard_remedy.c - what the operator can do about each guard that is not GO.
 *
 * Rules: a remedy is whole sentences, and fits one line of the console's form (GUARD_REMEDY_BYTES). A
 *        guard that knows a better one for its finding replaces it with SET_REMEDY().
 * See:   guard_table.c; tests/unit/core/guard/test_guard_remedy.c
 */
#include <string.h>

#include "guard_impl.h"

static const struct {
    const char *id, *text;
} remedies[] = {
    {"G1", "If the region is alive, move it with `farshore plan switchover`, or stop its servers "
           "first. If you know that it is dead and its verdict is SUSPECT, FLAPPING, BLIND or "
           "UNKNOWN, add --assert-death REASON."},
    {"G2", "Wait until the region has been silent for the hold: without --for and without an "
           "observer, farshore waits by itself. If you know that the region is dead, add "
           "--assert-death REASON."},
    {"G3",
     "If the region has just died, try again in 10 s, and leave out a shorter --for. If it is "
     "alive, move it with `farshore plan switchover`."},
    {"G4", "Accept the loss with --waive G4. A stream without a mirror is not failed over: its "
           "subjects accept no writes until the region returns. `farshore setup --mirrors` creates "
           "the missing mirrors after that."},
    {"G5",
     "Fence the origin first: `farshore plan failover` and `farshore plan reopen` do so, also "
     "when the servers refuse a plain fence."},
    {"G6", "Wait until the other run ends; the lock of a dead process expires after 15 s. If the "
           "lock does not answer, restore the quorum of KV_FARSHORE_LOCK and of the meta group. "
           "`farshore setup` creates a missing bucket."},
    {"G7", "Correct what the plan lists for the stream, or name only the other streams with "
           "--streams."},
    {"G8", "Remove the subject from the other stream (`nats stream edit`), or name only the other "
           "origins with --streams. If the servers did not answer, try again."},
    {"G9", "Give the run a --reason TEXT. In the console, type :arm first."},
    {"G10", "Remove that waiver, or write it as `farshore plan` prints it."},
    {"G11", "Give --confirm the phrase exactly as `farshore plan` prints it, with the same "
            "waivers."},
    {"G12", "Run `farshore plan` again, review what has changed, and use the new hash."},
    {"G13", "Finish the earlier run with `farshore run --resume RUN`, or accept a new run with "
            "--waive G13."},
    {"G14", "Correct what `farshore check` reports, or accept it with --waive G14."},
    {"G15", "Make room in the state directory, or point XDG_STATE_HOME at a writable one. If only "
            "the recording is missing, accept that with --waive G15."},
    {"G16", "Accept it with --waive G16, and publish a test message after the run."},
    {"G17", "Fence the returned region with `farshore plan fence`, then resume. If its streams "
            "take their own writes again, give up this run in the console (:run)."},
    {"G18", "Disable the provider's health checks for the record, or accept it with --waive G18."},
    {"G20", "Make the plan again. In the console, type :arm again."},
    {"G21", "Start JetStream servers until more than half of the meta group is up. From "
            "nats-server 2.15 on, `farshore plan rescue` restores a quorum without them. During an "
            "election, try again in 20 s."},
    {"G22", "Start the region's servers, or repair your connection to them (`farshore status`). "
            "While most of them answer, you can accept it with --waive G22."},
    {"G23", "Accept the redelivery for each stream with --waive G23:STREAM, or name only the other "
            "streams with --streams. A failback cannot bring such a stream home."},
    {"G24",
     "Free disk space in the state directory, point XDG_STATE_HOME at a larger disk, or name "
     "fewer streams with --streams."},
    {"G25", "Accept it with --waive G25: the consumers must tolerate duplicates. If there are more "
            "consumers than the limit, raise max_consumers of the mirror first."},
    {"G26", "Wait until `farshore status` shows the region as OK. If the region is dead, use "
            "`farshore plan failover`. While most of its servers answer, you can accept it with "
            "--waive G26."},
    {"G27", "Wait until the mirror has caught up. `farshore plan nudge` ends a mirror's reconnect "
            "back-off."},
    {"G28", "Accept it with --waive G28, and check those consumers after you switch back."},
    {"G29", "Move the streams to that region first (`farshore plan failover` or `switchover`), or "
            "leave DNS as it is with --without-dns."},
    {"G30", "Correct the record's targets or the provider's credentials (`farshore check`). A move "
            "of streams can go on without that record: --waive G30, or --without-dns."},
    {"G31", "Accept the delay with --waive G31. Lower the TTL before the next move."},
    {"G32", "Repair the region's endpoint, or accept it with --waive G32."},
};

const char *guard_default_remedy(const char *id)
{
    for (size_t i = 0; i < sizeof(remedies) / sizeof(remedies[0]); i++) {
        if (strcmp(remedies[i].id, id) == 0) {
            return remedies[i].text;
        }
    }
    return NULL;
}

void guard_set_remedy(struct guarding *guarding, const char *const *parts)
{
    struct guard_report *report = guarding->report;
    if (report->has_failed || report->rows[report->count - 1].state == GUARD_GO) {
        return;
    }
    char *remedy = report->rows[report->count - 1].remedy;
    remedy[0] = '\0';
    for (; *parts != NULL; parts++) {
        line_add(remedy, GUARD_REMEDY_BYTES, *parts);
    }
}

/*
 * test_advice_steps.c - a row for each situation: the step, its words, its cost.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/duration.h"
#include "support/core/steps_world.h"

static void rg1_is_down(struct situation *now)
{
    RG1.verdict = VERDICT_DOWN;
    RG1.fence = (struct fence_view){.window = FENCE_OPEN, .left_ns = 103 * NS_PER_S};
    now->alive = 4;
}

static void well(struct situation *now)
{
    (void)now;
}

static void blind(struct situation *now)
{
    rg1_is_down(now);
    now->is_blind = true;
    now->is_link_blind = true;
}

static void deaf(struct situation *now)
{
    now->is_blind = true;
}

static void peer_is_silent(struct situation *now)
{
    now->size = 7;
    now->silent_peers = 1;
}

static void nothing_known(struct situation *now)
{
    now->region_count = 0;
}

static void suspect(struct situation *now)
{
    RG1.verdict = VERDICT_SUSPECT;
    RG1.hold_left_ns = 42 * NS_PER_S + 1;
    RG1.fence = (struct fence_view){.window = FENCE_OPEN, .left_ns = 140 * NS_PER_S};
}

static void suspect_without_hold(struct situation *now)
{
    RG1.verdict = VERDICT_SUSPECT;
}

static void suspect_cut_off_before(struct situation *now)
{
    RG1.verdict = VERDICT_SUSPECT;
    RG1.was_apart = true;
}

static void partition(struct situation *now)
{
    RG1.verdict = VERDICT_PARTITION;
    RG1.loss.growing_per_s = 320;
}

static void unreachable_from_here(struct situation *now)
{
    RG1.verdict = VERDICT_UNREACHABLE;
}

static void flapping(struct situation *now)
{
    RG1.verdict = VERDICT_FLAPPING;
}

static void down_and_open(struct situation *now)
{
    rg1_is_down(now);
    RG1.loss.growing_per_s = 320;
}

static void down_in_mid_move(struct situation *now)
{
    rg1_is_down(now);
    RG1.loss = (struct total_loss_view){.mirrors = 2, .unknown = 2, .high = -1};
    now->alarms.counts[ALARM_UNFINISHED] = 1;
}

static void resume_stopped_at_leaderless_mirror(struct situation *now)
{
    now->open_run = "20261123T031244Z-switchover-9f3a";
    now->obstacle.step = "move-mirror.A";
    now->obstacle.text = "A_MIRROR has no leader";
    now->unfinished.region = &now->regions[1];
    now->unfinished.verb = "switchover";
    RG1.leaderless = (struct stream_count){.count = 1, .first = "A_MIRROR"};
}

static void down_and_uncertain(struct situation *now)
{
    rg1_is_down(now);
    RG1.fence = (struct fence_view){.window = FENCE_UNCERTAIN, .left_ns = -1};
}

static void down_and_closed(struct situation *now)
{
    rg1_is_down(now);
    RG1.fence = (struct fence_view){.window = FENCE_CLOSED, .left_ns = -1};
}

static void down_and_old(struct situation *now)
{
    rg1_is_down(now);
    RG1.fence = (struct fence_view){.window = FENCE_ALWAYS, .left_ns = -1};
    RG1.loss.growing_per_s = 320;
}

static void down_and_partly_unknown(struct situation *now)
{
    down_and_old(now);
    RG1.loss.mirrors = 3;
    RG1.loss.unknown = 1;
    RG1.loss.growing_per_s = 0;
}

static void down_one_mirror(struct situation *now)
{
    down_and_old(now);
    RG1.loss = (struct total_loss_view){.mirrors = 1, .low = 0, .high = 1};
}

static void down_never_seen(struct situation *now)
{
    rg1_is_down(now);
    RG1.fence.window = FENCE_UNKNOWN;
    RG1.loss = (struct total_loss_view){.mirrors = 2, .unknown = 2, .high = -1};
}

static void down_versions_unknown(struct situation *now)
{
    rg1_is_down(now);
    RG1.fence = (struct fence_view){.window = FENCE_UNKNOWN, .left_ns = -1};
}

static void down_in_three_and_three(struct situation *now)
{
    rg1_is_down(now);
    now->region_count = 2;
    now->has_quorum = TRI_NO;
    now->alive = 3;
    now->size = 6;
    now->leader_region = NULL;
}

static void down_in_three_and_three_without_configs(struct situation *now)
{
    down_in_three_and_three(now);
    now->regions[0].unconfigured = 1;
}

static void down_without_rescue(struct situation *now)
{
    down_in_three_and_three(now);
    now->has_rescue = TRI_NO;
}

static void down_rescue_unknown(struct situation *now)
{
    down_in_three_and_three(now);
    now->has_rescue = TRI_UNKNOWN;
}

static void down_between_leaders(struct situation *now)
{
    rg1_is_down(now);
    now->has_quorum = TRI_UNKNOWN;
    now->leader_region = NULL;
}

static void both_down(struct situation *now)
{
    rg1_is_down(now);
    RG1.target_verdict = VERDICT_DOWN;
    RG2.verdict = VERDICT_DOWN;
}

static void down_and_standby_suspect(struct situation *now)
{
    rg1_is_down(now);
    RG2.verdict = VERDICT_SUSPECT;
    RG2.hold_left_ns = 5 * NS_PER_S;
    RG1.target_verdict = VERDICT_SUSPECT;
}

static void down_and_arbiter_unreachable(struct situation *now)
{
    rg1_is_down(now);
    RG3.verdict = VERDICT_UNREACHABLE;
}

static void promoted(struct situation *now)
{
    rg1_is_down(now);
    RG1.has_origins = false;
    RG1.target = NULL;
    RG1.loss = (struct total_loss_view){.high = -1};
    RG1.reason = "0/3 servers respond";
}

static void standby_down(struct situation *now)
{
    RG2.verdict = VERDICT_DOWN;
    RG1.target_verdict = VERDICT_DOWN;
    RG2.reason = "0/3 servers respond";
}

static void one_node_down(struct situation *now)
{
    RG1.verdict = VERDICT_DEGRADED;
    RG1.reason = "2/3 servers respond";
}

static void quorum_lost_alone(struct situation *now)
{
    now->has_quorum = TRI_NO;
    now->alive = 3;
    now->leader_region = NULL;
}

static void standby_disk_full(struct situation *now)
{
    RG2.verdict = VERDICT_DEGRADED;
    RG2.disabled = 3;
    RG2.disabled_name = "rg2-n1";
    RG1.is_target_off = true;
    RG1.stalled = 2;
    RG1.stalled_name = "AGENTESE_MIRROR";
}

static void down_and_standby_disk_full(struct situation *now)
{
    rg1_is_down(now);
    RG2.disabled = 3;
    RG1.is_target_off = true;
}

static void keeper(struct situation *now)
{
    RG1.verdict = VERDICT_DEGRADED;
    RG1.keeper = "rg1-n2";
    RG1.kept = "AGENTESE";
    RG1.servers = 3;
    RG1.servers_up = 3;
}

static void keeper_and_one_node_down(struct situation *now)
{
    keeper(now);
    RG1.servers_up = 2;
}

static void stood_still(struct situation *now)
{
    now->is_blind = true;
    now->is_refilling = true;
}

static void down_and_standby_weak(struct situation *now)
{
    rg1_is_down(now);
    RG1.is_target_weak = true;
}

static void down_and_never_configured(struct situation *now)
{
    rg1_is_down(now);
    RG1.unconfigured = 2;
    RG1.unconfigured_name = "AGENTESE";
}

static void link_cut(struct situation *now)
{
    RG1.verdict = VERDICT_DEGRADED;
    RG1.target_link = LINK_DOWN;
    RG1.stalled = 2;
    RG1.stalled_name = "AGENTESE_MIRROR";
    RG1.loss.growing_per_s = 320;
}

static void clearing(struct situation *now)
{
    RG1.verdict = VERDICT_DEGRADED;
    RG1.clear_left_ns = 6500 * NS_PER_MS;
}

static void link_quiet(struct situation *now)
{
    RG1.verdict = VERDICT_DEGRADED;
    RG1.is_way_quiet = true;
    RG1.stalled = 2;
    RG1.stalled_name = "AGENTESE_MIRROR";
}

static void bare(struct situation *now)
{
    now->coverage = (struct coverage_view){
        .is_known = true, .bare = 3, .stream = "ORDERS", .primary = "rg1", .standby = "rg2"};
}

static void stalled(struct situation *now)
{
    RG1.stalled = 1;
    RG1.stalled_name = "AGENTESE_MIRROR";
}

static void asleep(struct situation *now)
{
    RG1.asleep = 2;
    RG1.asleep_name = "AGENTESE_MIRROR";
}

static void asleep_beside_a_dead_server(struct situation *now)
{
    asleep(now);
    RG1.verdict = VERDICT_DEGRADED;
    RG1.servers = 3;
    RG1.servers_up = 2;
    RG1.reason = "2/3 servers respond";
}

static void mirror_deleted(struct situation *now)
{
    now->sick = "AGENTESE_MIRROR";
    now->sickness = "deleted: its servers no longer list it";
}

static void leader_in_primary(struct situation *now)
{
    now->leader_region = "rg1";
}

static void leader_in_primary_without_arbiter(struct situation *now)
{
    now->leader_region = "rg1";
    now->survives_primary = TRI_NO;
}

static void not_judged(struct situation *now)
{
    RG2.verdict = VERDICT_UNKNOWN;
    RG2.conn_fault = "connection refused";
}

static void quorum_unknown(struct situation *now)
{
    now->has_quorum = TRI_UNKNOWN;
    now->leader_region = NULL;
}

struct row {
    const char *name;
    void (*change)(struct situation *now);
    enum next_kind kind;
    enum severity severity;
    const char *text, *cost;
};

#define ROW(change) #change, change

static const struct row rows[] = {
    {ROW(well), NEXT_NOTHING, SEV_OK, "nothing to do", ""},
    {ROW(blind), NEXT_RECONNECT, SEV_UNKNOWN,
     "fix this machine's network: my connection is down, so no region can be checked",
     "meanwhile, run farshore on another machine"},
    {ROW(deaf), NEXT_RECONNECT, SEV_UNKNOWN,
     "check this machine's route to NATS: no region responds, but a control probe does",
     "meanwhile, run farshore on another machine"},
    {ROW(peer_is_silent), NEXT_WATCH, SEV_WARN,
     "repair the servers that do not respond to the meta leader: 1 of 7",
     "until then the quorum may not survive the loss of a region"},

    {ROW(nothing_known), NEXT_WAIT, SEV_UNKNOWN, "wait: no region is known yet", ""},
    {ROW(suspect), NEXT_WAIT, SEV_WARN,
     "wait 43s, and meanwhile arm and read the plan: rg1 will be declared DOWN unless it responds",
     ""},
    {ROW(suspect_without_hold), NEXT_WAIT, SEV_WARN,
     "wait: rg1 does not respond, but too few signals confirm an outage", ""},
    {ROW(suspect_cut_off_before), NEXT_WAIT, SEV_WARN,
     "check rg1 from another network: the region was cut off while up, and is now unreachable from "
     "here too",
     "the region may still accept writes: a failover now could cause split brain"},
    {ROW(partition), NEXT_REPAIR_LINK, SEV_CRIT,
     "repair the gateways of rg1, and do not fail over: the region is up, but cut off from the "
     "others",
     "a failover now would cause split brain; unreplicated messages grow by 320/s"},
    {ROW(unreachable_from_here), NEXT_RECONNECT, SEV_CRIT,
     "reconnect to rg1, or check from another machine: the other regions still reach it",
     "a failover now would cause split brain"},
    {ROW(flapping), NEXT_WAIT, SEV_WARN,
     "wait until rg1 is stable: the region keeps failing and recovering", ""},
    {ROW(down_and_open), NEXT_FENCE, SEV_CRIT, "fail over to rg2, or fence only",
     "a failover would lose 1,204-1,814 messages (+320/s); a fence only blocks writes to rg1, and "
     "can be undone"},
    {ROW(down_and_uncertain), NEXT_PROMOTE, SEV_CRIT,
     "fail over to rg2: the failover fences rg1, then promotes 2 mirrors",
     "a failover would lose 1,204-1,814 messages"},
    {ROW(down_and_closed), NEXT_PROMOTE, SEV_CRIT,
     "fail over to rg2: the failover fences rg1, then promotes 2 mirrors",
     "a failover would lose 1,204-1,814 messages"},
    {ROW(down_in_mid_move), NEXT_FENCE, SEV_CRIT, "fail over to rg2, or fence only",
     "a failover would lose an unknown number of messages on 2 of 2 mirrors; a fence only blocks "
     "writes to rg1, and can be undone"},
    {ROW(resume_stopped_at_leaderless_mirror), NEXT_WATCH, SEV_CRIT,
     "check the server logs for mirror A_MIRROR: it has no leader",
     "until then it copies nothing; if this lasts, run `nats stream rm A_MIRROR`, then `farshore "
     "setup --mirrors`"},
    {ROW(down_and_old), NEXT_PROMOTE, SEV_CRIT,
     "fail over to rg2, or fence only: the failover fences rg1, then promotes 2 mirrors",
     "a failover would lose 1,204-1,814 messages (+320/s)"},
    {ROW(down_one_mirror), NEXT_PROMOTE, SEV_CRIT,
     "fail over to rg2, or fence only: the failover fences rg1, then promotes 1 mirror",
     "a failover would lose 0-1 messages"},
    {ROW(down_and_partly_unknown), NEXT_PROMOTE, SEV_CRIT,
     "fail over to rg2, or fence only: the failover fences rg1, then promotes 3 mirrors",
     "a failover would lose 1,204-1,814 messages, plus an unknown number on 1 of 3 mirrors"},
    {ROW(down_never_seen), NEXT_WATCH, SEV_CRIT,
     "check the loss on a console that was running before rg1 went down: this one never saw its "
     "streams",
     "a failover would lose an unknown number of messages on 2 of 2 mirrors"},
    {ROW(down_versions_unknown), NEXT_WATCH, SEV_CRIT,
     "run `farshore plan failover` to see whether rg1 can still be fenced: its servers or the "
     "server versions are unknown",
     ""},
    {ROW(down_in_three_and_three), NEXT_RESCUE, SEV_CRIT,
     "fail over to rg2: the failover first restores the JetStream quorum",
     "a failover would lose 1,204-1,814 messages; never fail over during a partition"},
    {ROW(down_in_three_and_three_without_configs), NEXT_RESCUE, SEV_CRIT,
     "rescue the JetStream quorum, then fail over from rg1: 3 of 6 peers up, 4 needed",
     "servers refuse a rescue until the old leader times out, about 17s; never rescue during a "
     "partition"},
    {ROW(down_without_rescue), NEXT_WATCH, SEV_CRIT,
     "restore JetStream servers: the meta group has no quorum, 3 of 6 peers up, 4 needed",
     "no fence or failover is possible; a rescue needs nats-server 2.15"},
    {ROW(down_rescue_unknown), NEXT_WATCH, SEV_CRIT,
     "restore JetStream servers: the meta group has no quorum, 3 of 6 peers up, 4 needed",
     "until then no stream can be created, changed or failed over"},
    {ROW(down_between_leaders), NEXT_WAIT, SEV_CRIT,
     "wait for a JetStream meta leader: the quorum is still unknown", ""},
    {ROW(both_down), NEXT_WATCH, SEV_CRIT, "repair rg2: no other region can take over from rg1",
     ""},
    {ROW(down_and_standby_suspect), NEXT_WAIT, SEV_WARN,
     "wait 5s: rg2 will be declared DOWN unless it responds", ""},
    {ROW(down_and_arbiter_unreachable), NEXT_FENCE, SEV_CRIT, "fail over to rg2, or fence only",
     "a failover would lose 1,204-1,814 messages; a fence only blocks writes to rg1, and can be "
     "undone"},
    {ROW(bare), NEXT_WATCH, SEV_WARN,
     "create a mirror of ORDERS and 2 more in rg2: a failover from rg1 would lose all their "
     "messages",
     "run `farshore setup --mirrors`, or list streams that may be lost under "
     "objectives.accept_loss"},
    {ROW(promoted), NEXT_WATCH, SEV_WARN, "repair rg1: 0/3 servers respond", ""},
    {ROW(standby_down), NEXT_WATCH, SEV_WARN, "repair rg2: 0/3 servers respond",
     "until then a failover to this region may not be possible"},
    {ROW(one_node_down), NEXT_WATCH, SEV_WARN, "repair rg1: 2/3 servers respond", ""},
    {ROW(quorum_lost_alone), NEXT_WATCH, SEV_CRIT,
     "restore JetStream servers: the meta group has no quorum, 3 of 7 peers up, 4 needed",
     "until then no stream can be created, changed or failed over"},
    {ROW(standby_disk_full), NEXT_RESTART, SEV_CRIT,
     "free disk space on rg2-n1 and 2 more, then restart NATS there: JetStream is disabled",
     "until then the mirrors there copy nothing, and no failover is possible"},
    {ROW(down_and_standby_disk_full), NEXT_WATCH, SEV_CRIT,
     "repair rg2 (JetStream is disabled there): no other region can take over from rg1", ""},
    {ROW(keeper), NEXT_RESTART, SEV_WARN,
     "restart rg1-n2, and no other server: it still has the old subjects of AGENTESE",
     "its peers keep serving; without a restart it accepts writes on the old subjects once it is "
     "leader"},
    {ROW(keeper_and_one_node_down), NEXT_WATCH, SEV_WARN, "repair rg1: 1/3 servers respond", ""},
    {ROW(stood_still), NEXT_WAIT, SEV_UNKNOWN,
     "wait: this process was suspended, and is polling all regions again", ""},
    {ROW(down_and_standby_weak), NEXT_WATCH, SEV_CRIT,
     "repair rg2 (too few of its servers respond): no other region can take over from rg1", ""},
    {ROW(down_and_never_configured), NEXT_WATCH, SEV_CRIT,
     "find the config of AGENTESE and 1 more: a fence needs it, and this process never saw it",
     "`farshore plan failover` gets the config from the meta leader"},
    {ROW(link_cut), NEXT_REPAIR_LINK, SEV_WARN,
     "repair the gateway between rg1 and rg2: 2 mirrors are stalled",
     "a failover now would lose 1,204-1,814 messages (+320/s)"},
    {ROW(clearing), NEXT_WAIT, SEV_WARN, "wait 7s: rg1 is back, and will be OK if it stays healthy",
     ""},
    {ROW(link_quiet), NEXT_REPAIR_LINK, SEV_WARN,
     "repair the gateway between rg1 and rg2: 2 mirrors are stalled",
     "a failover now would lose 1,204-1,814 messages"},
    {ROW(stalled), NEXT_WATCH, SEV_WARN,
     "check mirror AGENTESE_MIRROR: stalled; see its server's log",
     "a failover now would lose 1,204-1,814 messages"},
    {ROW(asleep_beside_a_dead_server), NEXT_WATCH, SEV_WARN, "repair rg1: 2/3 servers respond", ""},
    {ROW(asleep), NEXT_NUDGE, SEV_WARN,
     "reconnect mirror AGENTESE_MIRROR and 1 more with `farshore plan nudge`: the origin is back, "
     "but the mirror is in back-off",
     "or wait: a mirror retries by itself within about a minute"},
    {ROW(mirror_deleted), NEXT_WATCH, SEV_WARN,
     "check mirror AGENTESE_MIRROR: deleted: its servers no longer list it", ""},
    {ROW(not_judged), NEXT_WAIT, SEV_UNKNOWN, "wait: rg2 has not responded yet: connection refused",
     "if this lasts, check the region's nats.urls or context"},
    {ROW(quorum_unknown), NEXT_WAIT, SEV_UNKNOWN, "wait: the meta group's leader is not known yet",
     ""},
    {ROW(leader_in_primary), NEXT_MOVE_LEADER, SEV_INFO,
     "move the meta leader out of rg1: losing the primary would also force an election",
     "the move (`farshore plan leader`) pauses JetStream changes for under 1s, and saves about 5s "
     "in an "
     "outage"},
    {ROW(leader_in_primary_without_arbiter), NEXT_NOTHING, SEV_OK, "nothing to do", ""},
};

static void each_situation_has_its_step(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct situation now;
        struct next_view step;
        steps_make_well(&now);
        rows[i].change(&now);
        next_step(&now, &step);
        if (step.kind != rows[i].kind || step.severity != rows[i].severity ||
            strcmp(step.text, rows[i].text) != 0 || strcmp(step.cost, rows[i].cost) != 0) {
            fail_msg("%s: %s, \"%s\", \"%s\"", rows[i].name, name_of(&names_next_kind, step.kind),
                     step.text, step.cost);
        }
        assert_true(strlen(step.text) < ADVICE_BYTES - 1 && strlen(step.cost) < ADVICE_BYTES - 1);
    }
}

static void a_step_names_its_region_and_its_countdown(void **state)
{
    struct situation now;
    struct next_view step;
    (void)state;
    steps_make_well(&now);
    down_and_open(&now);
    next_step(&now, &step);
    assert_string_equal(step.region, "rg1");
    assert_true(step.left_ns == 103 * NS_PER_S);
    steps_make_well(&now);
    suspect(&now);
    next_step(&now, &step);
    assert_true(step.left_ns == 42 * NS_PER_S + 1);
    steps_make_well(&now);
    next_step(&now, &step);
    assert_true(step.region == NULL && step.left_ns < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_situation_has_its_step),
        cmocka_unit_test(a_step_names_its_region_and_its_countdown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

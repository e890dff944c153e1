/*
 * region_retire.c - the drill region-retire: the primary never returns, and a new one replaces it.
 *
 * Rules: the messages that only the dead region had are lost. `retire` must state a loss that covers
 *        them, and nothing more may be missing at the end.
 * See:   docs/tasks/drills.md "region-retire"
 */
#include "region_loss.h"

#include "farshore/base/clock.h"
#include "farshore/lab/lab_programs.h"

#define TAIL_NS (200 * NS_PER_MS)
#define HEALTHY_NS (180 * NS_PER_S)

/* The link fails first, so that there is a loss to state. */
static enum fs_status run_kill(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    enum fs_status status = drill_fault(drill, err, "cut", "rg1-rg2", NULL);
    drill_pause(&drill->runner, TAIL_NS);
    TRY(status);
    TRY(region_loss_kill(drill, phase, err));
    return drill_fault(drill, err, "heal", "rg1-rg2", NULL);
}

static enum fs_status run_retire(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const char *const words[] = {"retire", NULL};
    const struct drill_messages *messages = &drill->report->messages;
    TRY(drill_write_off(drill, err));
    TRY(drill_run_plan(drill, phase, words, err));
    int64_t lost = drill->written_off.messages;
    drill_measure(drill->report, phase,
                  (struct drill_measurement){
                      .name = "lost", .unit = DRILL_COUNT, .better = DRILL_NEITHER, .value = lost});
    return messages->high >= 0 && lost > messages->high
               ? err_set(err, ST_CORRUPT,
                         "%lld acknowledged messages are lost, but the plan stated at most %lld",
                         (long long)lost, (long long)messages->high)
               : ST_OK;
}

/* G53 warns of a server that the meta group has not added yet. A waiver would not help. */
static enum fs_status await_joined(struct drill *drill, struct err *err)
{
    static const char *const words[] = {"demote", NULL};
    for (int64_t until_ns = clock_mono_ns() + HEALTHY_NS; clock_mono_ns() < until_ns;) {
        struct json_span plan;
        int code = 0;
        TRY(drill_query(drill, "plan", words, &plan, &code, err));
        if (!json_is_text(drill_find_row(json_list(plan, "guards"), "id", "G53"), "state",
                          "WARN")) {
            return ST_OK;
        }
    }
    return err_set(err, ST_TIMEOUT, "the new servers have not joined the meta group");
}

/* New names, because the servers ignore a removed name for five minutes, and 2.10 for good. */
static enum fs_status run_rebuild(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const char *region = drill->report->from;
    enum fs_status status = drill_fault(drill, err, "replace", region, NULL);
    drill_note(phase, "%s is OK, with empty disks and new server names", region);
    TRY(status);
    TRY(drill_await_verdict(drill, region, "OK", HEALTHY_NS, err));
    return await_joined(drill, err);
}

static enum fs_status run_demote(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const words[] = {"demote", NULL};
    return drill_run_plan(drill, phase, words, err);
}

/* A failback is a demote and a switchover, and the first has been done. */
static enum fs_status run_failback(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const char *const words[] = {"switchover", "--to", drill->report->from, NULL};
    return region_loss_move_back(drill, phase, words, err);
}

static enum fs_status run_count(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    drill_note(phase, "no message is missing beyond the stated loss; names, regions, subjects and "
                      "consumers are as before");
    return drill_audit(drill, err);
}

static enum fs_status check(const struct drill *drill, struct err *err)
{
    return drill->settings->has_no_names
               ? err_set(err, ST_UNSUPPORTED, "this drill keeps names; remove --no-keep-names")
               : ST_OK;
}

static enum fs_status prepare(struct drill *drill, struct err *err)
{
    return drill->report->names == DRILL_NAMES_KEPT
               ? ST_OK
               : err_set(err, ST_UNSUPPORTED,
                         "this drill needs nats-server 2.10 or later. " LAB_SERVER_ADVICE);
}

static const struct drill_step phases[] = {
    {"kill", "kill the primary region", .run = run_kill},
    {"verdict", "wait for the verdict DOWN", .run = region_loss_verdict},
    {"failover", "fail the streams over to the standby", .run = region_loss_failover},
    {"dns", "point DNS to the standby", .run = region_loss_dns},
    {"verify", "verify the standby, and count the missing messages", .run = region_loss_verify},
    {"retire", "give the dead region up", .run = run_retire},
    {"rebuild", "start a new region with empty disks", .run = run_rebuild},
    {"demote", "make the new region the standby", .run = run_demote},
    {"failback", "move the streams to the new region", .run = run_failback},
    {"count", "verify that no further message is missing", .run = run_count},
    {0},
};

static const struct drill_objective_spec objectives[] = {
    DRILL_API_RTO, DRILL_STREAM_RTO, DRILL_RPO, {0}};

const struct drill_kind drill_region_retire = {
    .name = "region-retire",
    .title = "the replacement of rg1",
    .summary = "lose the primary region for good, build a new one, and fail back",
    .lab = {.keeps_names = true, .needs_arbiter = true},
    .objectives = objectives,
    .phases = phases,
    .check = check,
    .prepare = prepare,
    .finish = region_loss_conclude,
};

/*
 * latency_spike.c - the drill latency-spike: slow gateways must never look like a dead region.
 *
 * Each level starts from healthy links, so it is a sudden spike, and ends with a recovery.
 * See: docs/tasks/drills.md "latency-spike"
 */
#include "spike.h"

#include "farshore/base/array.h"

struct latency_spike {
    struct level_feed feed;
    struct level level;
};

static enum fs_status set_latency(struct drill *drill, int64_t latency_ms, struct err *err)
{
    static const char *const links[] = {"rg1-rg2", "rg1-rg3", "rg2-rg3"};
    char value[NUMBER_TEXT_BYTES];
    (void)number_print_i64(value, latency_ms);
    for (size_t i = 0; i < (drill->has_arbiter ? ARRAY_COUNT(links) : 1); i++) {
        TRY(drill_fault(drill, err, "delay", links[i], value, NULL));
    }
    return ST_OK;
}

static enum fs_status refuse_down(struct err *err)
{
    return err_set(err, ST_REFUSED,
                   "false DOWN: farshore reported a region as DOWN while all its servers ran");
}

static enum fs_status check_level(struct drill *drill, const struct level *level, struct err *err)
{
    switch (spike_evaluate(level)) {
    case SPIKE_MEASURED:
        break;
    case SPIKE_FALSE_DOWN:
        return refuse_down(err);
    case SPIKE_NO_WRITES:
        return err_set(err, ST_REFUSED, "no write was acknowledged during the spike");
    case SPIKE_NOT_WATCHED:
        return drill_cannot_measure(drill, err,
                                    "farshore could not watch the lab for %lld s without a break; "
                                    "run the drill on a less busy machine",
                                    (long long)(SPIKE_WATCH_NS / NS_PER_S));
    }
    return ST_OK;
}

static enum fs_status run_level(struct drill *drill, struct drill_phase *phase, int64_t latency_ms,
                                struct err *err)
{
    struct latency_spike *own = drill->own;
    int64_t recovery_ns = DRILL_UNKNOWN;
    TRY(set_latency(drill, latency_ms, err));
    TRY(level_watch(drill, &own->feed, SPIKE_WATCH_NS, &own->level, err));
    enum fs_status status = set_latency(drill, 0, err);
    if (status == ST_OK) {
        status = level_await_recovery(drill, &recovery_ns, err);
    }
    spike_report(drill->report, phase, latency_ms * NS_PER_MS, &own->level, recovery_ns);
    if (own->feed.whole.down_lines > 0) {
        return refuse_down(err); /* also one during the recovery */
    }
    TRY(status);
    TRY(check_level(drill, &own->level, err));
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "RPO",
                                             .value = own->level.window.max_rpo_ns,
                                             .objective = drill_objective(drill, "rpo")});
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "recovery time", .value = recovery_ns});
    return ST_OK;
}

static enum fs_status run_100ms(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    return run_level(drill, phase, 100, err);
}

static enum fs_status run_500ms(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    return run_level(drill, phase, 500, err);
}

static enum fs_status run_1s(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    return run_level(drill, phase, 1000, err);
}

static enum fs_status run_2s(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    return run_level(drill, phase, 2000, err);
}

static enum fs_status run_count(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const struct latency_spike *own = drill->own;
    enum fs_status status = level_count_messages(drill, phase, err);
    return own->feed.whole.down_lines > 0 ? refuse_down(err) : status;
}

static enum fs_status prepare(struct drill *drill, struct err *)
{
    struct latency_spike *own = drill->own;
    level_feed_start(drill, &own->feed);
    return ST_OK;
}

static void finish(struct drill *drill)
{
    const struct latency_spike *own = drill->own;
    spike_conclude(drill->report, &own->feed.whole);
}

static const struct drill_objective_spec objectives[] = {DRILL_RPO, {0}};

static const struct drill_step phases[] = {
    {.name = "100ms", .summary = "add 0.1 s to every gateway's round trip", .run = run_100ms},
    {.name = "500ms", .summary = "add 0.5 s to every gateway's round trip", .run = run_500ms},
    {.name = "1s", .summary = "add 1 s to every gateway's round trip", .run = run_1s},
    {.name = "2s", .summary = "add 2 s to every gateway's round trip", .run = run_2s},
    {.name = "count", .summary = "look for every message", .run = run_count},
    {0},
};

const struct drill_kind drill_latency_spike = {
    .name = "latency-spike",
    .title = "latency spikes on the gateways",
    .summary = "add 0.1 to 2 s of gateway latency: what holds, what warns, and no false DOWN",
    .lab = {.options = {"--no-dns"}},
    .objectives = objectives,
    .phases = phases,
    .own_bytes = sizeof(struct latency_spike),
    .prepare = prepare,
    .finish = finish,
};

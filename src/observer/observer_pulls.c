/*
 * observer_pulls.c - an observer listens to all pull requests during an outage or a move, and stores
 * their inboxes.
 *
 * Why:    a run can make a client pull again only if it knows the client's inbox. A client repeats
 *         its request every 30 s, so the run itself starts too late to see it.
 *         While the observer listens, servers do not answer "no responders" for a missing consumer.
 *         Ten such answers end a consume loop of nats.net, and one ends that of nats-jetstream.
 * Rules:  never listen longer than needed: the subscription gets a copy of every pull request.
 * See:    pull_recorder.h; tests/integration/keep_names/pull_again.py
 */
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/model/names_mode.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_run.h"
#include "job.h"
#include "pull_recorder.h"

static bool has_consumers(const struct model *model, const char *region)
{
    for (size_t i = 0; i < view_kept_consumers(model); i++) {
        struct kept_consumer consumer;
        view_kept_consumer(model, i, &consumer);
        if (text_equal(consumer.region, region)) {
            return true;
        }
    }
    return false;
}

/* True during a run that moves consumers, and while a primary is not healthy until all its consumers are
 * failed over. */
static bool is_needed(const struct model *model)
{
    struct run_view run;
    if (!view_keeps_names(model)) {
        return false;
    }
    bool is_unfinished = view_run(model, RUN_ELSEWHERE, &run) &&
                         (run.state == ACT_RUNNING || run.state == ACT_STOPPED) &&
                         (run.traits & (RUN_RELOCATES_STREAMS | RUN_RECLAIMS_NAMES)) != 0;
    if (is_unfinished && run.state == ACT_RUNNING && !run.is_lost) {
        return true;
    }
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        struct moved_view moved;
        view_region(model, i, &region);
        if (region.role == ROLE_PRIMARY && region.verdict >= VERDICT_SUSPECT &&
            region.verdict <= VERDICT_DOWN) {
            view_moved(model, i, &moved);
            return moved.displaced == 0 || is_unfinished || has_consumers(model, region.name);
        }
    }
    return false;
}

static void tick_pulls(void *recorder, const struct feed_env *env)
{
    (void)pull_recorder_tick(recorder, is_needed(env->model));
}

static enum fs_status open_pulls(const struct feed_env *env, void **out, struct err *err)
{
    static const struct pull_recorder_options options = {.name = "farshore pull requests",
                                                         .subject = JS_CONSUMER_NEXT "*.*",
                                                         .keys = "",
                                                         .write_ns = 500 * NS_PER_MS};
    if (!strategy_erases_origins(config_strategy(env->config))) {
        return ST_OK;
    }
    struct pull_recorder *recorder = NULL;
    enum fs_status status = pull_recorder_open(&recorder, env, &options, err);
    *out = recorder;
    return status;
}

static const struct session_feed feed_pulls = {
    .open = open_pulls,
    .tick = tick_pulls,
    .stop = pull_recorder_stop,
    .disconnect = pull_recorder_disconnect,
    .close = pull_recorder_close,
};

const struct observer_job job_pulls = {
    .name = "pull requests",
    .feed = &feed_pulls,
};

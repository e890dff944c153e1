/*
 * session_probes.c - convert the configured probes and controls into the probe feed's targets.
 *
 * Rules: a control passes with any HTTP status, because it only tests this machine's connectivity.
 * See:   config_check_probes.c for the defaults
 */
#include "session_probes.h"

#include <stdlib.h>

#include "farshore/session/feed.h"

static struct probe_feed_target target_of(const char *name, const struct config_ways *ways,
                                          const struct config_timing *timing)
{
    return (struct probe_feed_target){.name = name,
                                      .kind = ways->tcp != NULL ? PROBE_TCP : PROBE_HTTP,
                                      .address = ways->tcp != NULL ? ways->tcp : ways->url,
                                      .interval_ns = timing->interval_ns,
                                      .timeout_ns = timing->timeout_ns,
                                      .slow_ns = timing->slow_ns};
}

static size_t count_targets(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    size_t count = config->controls.count;
    for (size_t i = 0; i < config->regions.count; i++) {
        count += regions[i].probes.count;
    }
    return count;
}

static void fill_targets(const struct config *config, struct probe_feed_target *out)
{
    const struct config_control *controls = config->controls.rows;
    for (size_t i = 0; i < config->controls.count; i++) {
        *out = target_of(controls[i].name, &controls[i].ways, &controls[i].timing);
        out->expect_status = PROBE_ANY_STATUS;
        out++;
    }
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_probe *probes = regions[i].probes.rows;
        for (size_t k = 0; k < regions[i].probes.count; k++) {
            *out = target_of(probes[k].name, &probes[k].ways, &probes[k].timing);
            out->region = regions[i].name;
            out->pin = probes[k].pin;
            out->expect_status = probes[k].expect;
            out->expect_text = probes[k].expect_text;
            out->is_third_party = probes[k].is_third_party;
            out++;
        }
    }
}

enum fs_status session_probes_open(struct probe_feed **out, struct ev_loop *loop,
                                   const struct config *config, struct event_sink sink,
                                   struct err *err)
{
    size_t count = count_targets(config);
    *out = NULL;
    if (count == 0) {
        return ST_OK;
    }
    AUTO_FREE struct probe_feed_target *targets = calloc(count, sizeof(*targets));
    if (targets == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    fill_targets(config, targets);
    struct probe_feed_options options = {
        .loop = loop, .sink = sink, .targets = targets, .target_count = count};
    return probe_feed_open(out, &options, err);
}

static enum fs_status open_probes(const struct feed_env *env, void **out, struct err *err)
{
    struct probe_feed *feed = NULL;
    enum fs_status status = session_probes_open(&feed, env->loop, env->config, env->sink, err);
    if (feed != NULL && env->options->is_brief) {
        probe_feed_start_all(feed);
    }
    *out = feed;
    return status;
}

static void stop_probes(void *feed)
{
    probe_feed_close(feed);
}

const struct session_feed feed_probes = {
    .open = open_probes,
    .stop = stop_probes,
};

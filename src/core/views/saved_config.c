/*
 * saved_config.c - compare the time of a saved config with the time until which its region was alive.
 *
 * Rules: the observer's present state proves nothing. One that was restarted during the outage saves the
 *        old configs again, and one that died after the outage has left good ones.
 * See:   saved_config.h; tests/unit/core/plan/test_plan_outdated.c
 */
#include "saved_config.h"

#include "core/health/judge.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_topology.h"

#define SAVE_NS (10 * NS_PER_S)  /* an observer that dies with the region saved this recently */
#define POLLS_NS (30 * NS_PER_S) /* three polls of the configs */
#define SLOW_POLLS_NS (11 * NS_PER_MINUTE) /* the longest interval, in a large deployment */
#define SLOW_STREAMS 900                   /* from this many on, polling may be slowed down */

/* The last reply of the region to this process, or to the one that saved its state. */
static int64_t watched_until_ns(const struct model *model, uint32_t region)
{
    int64_t until_ns = model->regions[region].last_mono_ns;
    for (uint32_t i = 0; i < model->server_count; i++) {
        if (model->servers[i].region == region) {
            until_ns = wide_later(until_ns, model->servers[i].past_mono_ns);
        }
    }
    return until_ns;
}

/*
 * The last contact of the surviving servers with the region. Probes do not count, because an application
 * can outlive its NATS servers. If the servers have forgotten, the region may have been up until its
 * silence was first observed.
 */
static int64_t alive_until_ns(const struct model *model, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    struct peer_reports peers;
    int64_t until_ns = judge_peers_of(model, region, &peers) ? peers.newest_mono_ns : NEVER;
    for (uint32_t i = 0; i < model->region_count && i < CONTACT_REGIONS; i++) {
        if (region < CONTACT_REGIONS) {
            until_ns = wide_later(until_ns, model->contacts[i][region].contact_mono_ns);
        }
    }
    if (until_ns != NEVER || row->last_mono_ns != NEVER) {
        return wide_later(until_ns, row->last_mono_ns);
    }
    return outage_is_shared(model, row)    ? row->outage.died_mono_ns
           : row->silence_mono_ns != NEVER ? row->silence_mono_ns
                                           : model->mono_ns;
}

static int64_t slack_ns(const struct model *model)
{
    return SAVE_NS + MISSES * model->interval_ns;
}

/*
 * A stream may die before its region, as with its only replica. That takes two proofs: it was missing
 * from the replies of a region that was still watched, and its mirrors had lost contact with it too.
 */
static int64_t stream_alive_until_ns(const struct model *model, const struct stream_row *row)
{
    int64_t region_ns = alive_until_ns(model, row->region), contact_ns = NEVER;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (model->streams[model->mirrors[m].stream].region != row->region) {
            contact_ns = wide_later(contact_ns, model->mirrors[m].contact_mono_ns);
        }
    }
    if (contact_ns == NEVER || watched_until_ns(model, row->region) < region_ns - slack_ns(model)) {
        return region_ns;
    }
    int64_t own_ns = wide_later(contact_ns, wide_later(row->sample_mono_ns, row->config_mono_ns));
    return own_ns < region_ns - slack_ns(model) ? own_ns : region_ns;
}

int64_t saved_config_outdated_ns(const struct model *model, uint32_t stream)
{
    const struct stream_row *row = stream != ROW_NONE ? &model->streams[stream] : NULL;
    if (row == NULL || row->raw_config == NULL || row->config_mono_ns == NEVER ||
        row->region == ROW_NONE || !judge_is_dying(&model->regions[row->region])) {
        return 0;
    }
    int64_t alive_ns = stream_alive_until_ns(model, row);
    int64_t outlived_ns = wide_add(alive_ns, -row->config_mono_ns);
    if (outlived_ns <= slack_ns(model)) {
        return 0;
    }
    int64_t polls_ns = model->stream_count < SLOW_STREAMS ? POLLS_NS : SLOW_POLLS_NS;
    /* Without the system account no server is known, so the stream's own sample shows the last reply. */
    int64_t watched_ns = wide_later(watched_until_ns(model, row->region), row->sample_mono_ns);
    bool was_watched = watched_ns >= alive_ns - slack_ns(model);
    return was_watched && outlived_ns <= polls_ns + slack_ns(model) ? 0 : outlived_ns;
}

int64_t saved_sample_outlived_ns(const struct model *model, uint32_t stream, int64_t age_ns)
{
    uint32_t region = stream != ROW_NONE ? model->streams[stream].region : ROW_NONE;
    if (region == ROW_NONE || !judge_is_dying(&model->regions[region])) {
        return -1;
    }
    return wide_count(age_ns -
                      model_age(model, stream_alive_until_ns(model, &model->streams[stream])));
}

bool saved_state_is_current(const struct model *model, uint32_t region)
{
    return !judge_is_dying(&model->regions[region]) ||
           watched_until_ns(model, region) >= alive_until_ns(model, region) - slack_ns(model);
}

bool saved_config_counts(const struct model *model, uint32_t stream)
{
    return stream != ROW_NONE && model->streams[stream].raw_config != NULL &&
           saved_config_outdated_ns(model, stream) == 0;
}

/* Without the system account, servers that are listed as offline can no longer be fenced. */
bool saved_config_is_replaceable(const struct model *model)
{
    return model_has_system_account(model) &&
           strategy_has_verb(model_strategy(model), VERB_OFFLINE);
}

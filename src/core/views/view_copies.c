/*
 * view_copies.c - see include/farshore/core/views/view_copies.h.
 */
#include "farshore/core/views/view_copies.h"

#include "core/health/mirrors/origin_break.h"
#include "core/health/mirrors/taken_jobs.h"
#include "core/model/model_impl.h"
#include "core/util/versions.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_topology.h"

void view_copies(const struct model *model, struct copies_view *out)
{
    *out = (struct copies_view){.streams = model->stream_count};
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->gone_mono_ns == NEVER &&
            (row->mirror != ROW_NONE || tail_mirror_origin(row->stream) != NULL)) {
            out->count++;
            out->bytes = wide_add(out->bytes, wide_count(row->bytes));
        }
    }
}

static bool is_sampled(const struct stream_row *row)
{
    return row->account != NULL && row->sample_mono_ns != NEVER && row->gone_mono_ns == NEVER;
}

static bool has_surplus(const struct stream_row *origin, const struct stream_row *mirror)
{
    int64_t lag = wide_signed(origin->last_seq) - wide_signed(mirror->last_seq);
    return !is_sampled(origin) || mirror->first_seq < origin->first_seq ||
           wide_add(mirror->msgs, lag) > origin->msgs;
}

/* After a failover, a pair in the standby may have to last for days without the other region. */
static bool are_regions_ok(const struct model *model, const struct stream_row *origin,
                           const struct stream_row *mirror)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        struct region_view region;
        view_region(model, i, &region);
        bool matters = i == origin->region || i == mirror->region ||
                       (!is_sampled(origin) && region.is_configured);
        if (matters && region.verdict != VERDICT_OK) {
            return false;
        }
    }
    return true;
}

static bool may_be_erased(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    if (!mirror->traits.is_auto || !is_sampled(mirror) || mirror->msgs <= 0 ||
        mirror->region == ROW_NONE || mirror_is_foreign(model, row) ||
        model->streams[row->origin].successor != NULL) {
        return false;
    }
    /* Jobs that a mirror has taken look finished, and no other stream has them. */
    const struct stream_row *origin = &model->streams[row->origin];
    bool can_have_copy = origin->traits.drops_consumed && !model_is_across_domains(model) &&
                         versions_all_from(model, ROW_NONE, 2, 15, 0) == TRI_YES;
    if (can_have_copy || origin->taken.is_suspect || taken_jobs_holder(model, origin) != NULL) {
        return false;
    }
    enum origin_break broken = origin_break_of(model, row);
    return broken == ORIGIN_WHOLE || broken == ORIGIN_PURGED;
}

static uint64_t hash_messages(uint64_t hash, const struct stream_row *row)
{
    hash = hash_u64(hash_u64(hash, row->first_seq), row->last_seq);
    return hash_u64(hash_u64(hash, (uint64_t)row->msgs), is_sampled(row));
}

/* 0 unless a consumer may have given up a job. Its queue's own consumers pass that job later. */
static uint64_t hash_given_up(const struct model *model, const struct stream_row *queue)
{
    uint64_t hash = HASH_SEED;
    bool has_any = false;
    for (uint32_t at = queue->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        hash = hash_u64(hash_u64(hash, row->ack_seq), row->unacked > 0 ? 0 : row->delivered_seq);
        has_any = has_any || holes_may_be_given_up(row->raw, row->redelivered);
    }
    return has_any ? hash : 0;
}

/* A server counts as started when it first responds, because this process saw nothing before that. */
static int64_t measure_steadiness(const struct model *model, uint32_t origin_region,
                                  uint32_t mirror_region)
{
    struct region_view of_origin, of_mirror;
    view_region(model, origin_region, &of_origin);
    view_region(model, mirror_region, &of_mirror);
    int64_t for_ns = wide_least(of_origin.for_ns, of_mirror.for_ns);
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->name != NULL && server->id != NULL && server->region == origin_region) {
            for_ns = wide_least(for_ns, model_age(model, server->id_mono_ns));
        }
    }
    return wide_count(for_ns);
}

bool view_surplus(const struct model *model, const struct stream_priority *archives, size_t *at,
                  struct surplus_view *out)
{
    while (*at < model->mirror_count) {
        const struct mirror_row *row = &model->mirrors[(*at)++];
        if (row->is_gone || !may_be_erased(model, row)) {
            continue;
        }
        const struct stream_row *mirror = &model->streams[row->stream];
        const struct stream_row *origin = &model->streams[row->origin];
        uint64_t given_up = origin->traits.drops_consumed ? hash_given_up(model, origin) : 0;
        if ((!has_surplus(origin, mirror) && given_up == 0) ||
            priority_lists(model, archives, mirror->account, mirror->stream) ||
            !are_regions_ok(model, origin, mirror)) {
            continue;
        }
        uint32_t origin_region = origin->region != ROW_NONE ? origin->region : mirror->region;
        *out = (struct surplus_view){
            .account = mirror->account,
            .stream = mirror->stream,
            .region = model->regions[mirror->region].name,
            .origin = origin->stream,
            .origin_region = model->regions[origin_region].name,
            .digest = hash_messages(hash_messages(HASH_SEED ^ given_up, mirror), origin),
            .is_of_queue = origin->traits.drops_consumed,
            .steady_for_ns = measure_steadiness(model, origin_region, mirror->region)};
        return true;
    }
    return false;
}

/* ---- limits ---- */

/* The limits that the mirror is meant to share; see mirror_config.c. */
static const char *find_lower_limit(const struct stream_row *origin,
                                    const struct stream_row *mirror)
{
    struct stream_traits own = mirror->traits;
    own.drops_consumed = false;
    if (origin->traits.drops_consumed) {
        own.max_msgs = own.max_bytes = own.max_per_subject = 0;
    }
    if (own.is_in_memory != origin->traits.is_in_memory) { /* which count bytes differently */
        own.max_bytes = 0;
    }
    return stream_traits_smaller(&own, &origin->traits);
}

static uint64_t hash_limits(uint64_t hash, const struct stream_traits *traits)
{
    const int64_t limits[] = {traits->max_msgs, traits->max_bytes, traits->max_age_ns,
                              traits->max_per_subject, traits->max_msg_bytes};
    return hash_bytes(hash, limits, sizeof(limits));
}

static bool follows_origin(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    bool are_apart = mirror->region != ROW_NONE && origin->region != ROW_NONE &&
                     mirror->region != origin->region;
    return is_sampled(mirror) && is_sampled(origin) && are_apart && !row->is_partial &&
           origin->successor == NULL && origin->mirror == ROW_NONE &&
           !mirror_is_foreign(model, row);
}

bool view_lower_limit(const struct model *model, size_t *at, struct lower_limit_view *out)
{
    while (*at < model->mirror_count) {
        const struct mirror_row *row = &model->mirrors[(*at)++];
        if (row->is_gone || !follows_origin(model, row)) {
            continue;
        }
        const struct stream_row *mirror = &model->streams[row->stream];
        const struct stream_row *origin = &model->streams[row->origin];
        const char *limit = find_lower_limit(origin, mirror);
        /* A fence lifts the limits, and the mirror of a recreated origin is replaced. */
        if (limit == NULL || stream_config_of_text(origin->raw_config).is_fenced ||
            origin_break_of(model, row) == ORIGIN_RECREATED ||
            !are_regions_ok(model, origin, mirror)) {
            continue;
        }
        uint64_t digest = hash_text(hash_text(HASH_SEED, mirror->account), mirror->stream);
        *out = (struct lower_limit_view){
            .account = mirror->account,
            .stream = mirror->stream,
            .origin = origin->stream,
            .limit = limit,
            .digest = hash_limits(hash_limits(digest, &mirror->traits), &origin->traits),
            .index = row->stream,
            .is_auto = mirror->traits.is_auto,
            .is_of_queue = origin->traits.drops_consumed};
        return true;
    }
    return false;
}

/* ---- the copies of queues ---- */

static int64_t find_least_space(const struct model *model, const struct stream_row *copy)
{
    int64_t least = INT64_MAX;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        const struct storage_use *use = &server->storage[copy->traits.is_in_memory];
        if (server->name != NULL && server->region == copy->region && use->limit_bytes > 0) {
            least = wide_least(least, wide_minus(use->limit_bytes, use->bytes));
        }
    }
    return least < INT64_MAX ? least : -1;
}

bool view_queue_copy(const struct model *model, size_t *at, struct queue_copy_view *out)
{
    while (*at < model->mirror_count) {
        const struct mirror_row *row = &model->mirrors[(*at)++];
        if (row->is_gone || !model->streams[row->stream].traits.is_queue_copy) {
            continue;
        }
        const struct stream_row *copy = &model->streams[row->stream];
        const struct stream_row *queue = &model->streams[row->origin];
        if (copy->gone_mono_ns != NEVER || queue->gone_mono_ns != NEVER ||
            copy->region == ROW_NONE || queue->region == ROW_NONE ||
            origin_break_of(model, row) >= ORIGIN_THROWN_BACK) {
            continue;
        }
        *out = (struct queue_copy_view){
            .account = copy->account,
            .copy = copy->stream,
            .region = model->regions[copy->region].name,
            .queue = queue->stream,
            .queue_region = model->regions[queue->region].name,
            .digest = hash_messages(HASH_SEED ^ (uint64_t)copy->created_ns, queue),
            .is_stalled = row->state == MIRROR_STALLED || row->state == MIRROR_ASLEEP,
            .free_bytes = find_least_space(model, copy)};
        return true;
    }
    return false;
}

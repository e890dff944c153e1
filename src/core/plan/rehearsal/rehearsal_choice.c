/*
 * rehearsal_choice.c - choose the streams of a rehearsal, and the batches that fit into the standby.
 *
 * Rules: a batch leaves the space that the whole failover needs, so that not even the streams of a killed
 *        rehearsal stop one. Unknown space is no space.
 * See:   include/farshore/core/plan/rehearsal_plan.h; tests/unit/core/formats/test_rehearsal.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/plan/plan_impl.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/util/wide.h"
#include "rehearsal_impl.h"

#define NEEDS 3
#define STREAMS_EACH 2 /* the stand-in, and first the trial stream, then the copy */

void rehearsal_remark(struct rehearsal_stream *stream, const char *const *parts)
{
    size_t length = strlen(stream->text);
    text_copy(stream->text + length, sizeof(stream->text) - length, length > 0 ? "; " : "");
    for (; *parts != NULL; parts++) {
        length = strlen(stream->text);
        text_copy(stream->text + length, sizeof(stream->text) - length, *parts);
    }
}

/* ---- streams ---- */

static bool has_counters(const struct plan_stream *real)
{
    return counters_are_on(json_get(json_span_text(real->record), "config"));
}

static const char *find_obstacle(const struct rehearsal_stream *stream)
{
    const struct plan_stream *real = stream->real;
    if (real->lack != NULL) {
        return real->lack;
    }
    if (real->mirror == NULL || real->naming.emptied != EMPTY_NOT_CHOSEN) {
        return "the failover creates this stream empty, so there is nothing to copy";
    }
    if (real->is_promoted || plan_continues(real)) {
        return "the stream is already failed over";
    }
    if (!plan_takes_over(real)) {
        return "the failover leaves this stream as it is";
    }
    if (has_counters(real)) {
        return "a stream with counters is promoted from a snapshot, which is not rehearsed";
    }
    if (stream->mirror_config == NULL) {
        return "the mirror's config is unknown";
    }
    if (!plan_retains_by_limits(stream->mirror_config)) {
        return "the mirror's retention is not `limits`, so reading it could remove messages";
    }
    return stream_config_of_text(stream->mirror_config).max_consumers > 0
               ? "the mirror has max_consumers, so reading it could take an application's place"
               : NULL;
}

static void name_stream(struct plan *plan, struct rehearsal_stream *stream, uint32_t token,
                        size_t index)
{
    (void)snprintf(stream->copy, sizeof(stream->copy), REHEARSAL_PREFIX "%08" PRIx32 "_%zu", token,
                   index + 1);
    text_copy(stream->stand_in, sizeof(stream->stand_in),
              JOIN(plan, stream->copy, REHEARSAL_SUFFIX));
}

static void add_stream(struct rehearsal *rehearsal, const struct model *model,
                       const struct plan_stream *real, uint32_t token)
{
    struct rehearsal_stream *stream = &rehearsal->streams[rehearsal->count];
    struct kept_config kept = {0};
    stream->real = real;
    name_stream(rehearsal->plan, stream, token, rehearsal->count++);
    if (real->mirror != NULL) {
        uint32_t row = model_find_stream(model, real->account, real->mirror);
        (void)view_kept_config(model, real->account, real->mirror, &kept);
        stream->mirror_bytes = row != ROW_NONE ? model->streams[row].bytes : 0;
        stream->mirror_config = real->read_config != NULL ? real->read_config
                                : kept.raw != NULL        ? plan_keep(rehearsal->plan, kept.raw)
                                                          : NULL;
    }
    const char *obstacle = find_obstacle(stream);
    if (obstacle != NULL) {
        stream->state = REHEARSAL_SKIPPED;
        text_copy(stream->text, sizeof(stream->text), obstacle);
    }
}

static bool matches(const struct plan_stream *stream, const char *ref)
{
    return stream_ref_matches(ref, stream->account, stream->account_key, stream->origin);
}

static enum fs_status check_refs(struct plan *plan, const char *const *refs, size_t ref_count,
                                 struct err *err)
{
    for (size_t i = 0; i < ref_count; i++) {
        uint32_t at = 0;
        while (at < plan->stream_count && !matches(&plan->streams[at], refs[i])) {
            at++;
        }
        if (at == plan->stream_count) {
            return err_set(err, ST_INVALID, "--streams: a failover would move no stream %s",
                           plan_keep_clean(plan, refs[i]));
        }
    }
    return ST_OK;
}

enum fs_status rehearsal_begin(struct rehearsal *out, const struct model *model, struct plan *plan,
                               const char *const *refs, size_t ref_count, uint32_t token,
                               struct err *err)
{
    *out = (struct rehearsal){.plan = plan};
    if (plan->lack != NULL || plan->is_virtual) {
        return err_set(err, ST_REFUSED, "there is no failover to rehearse: %s",
                       plan->is_virtual ? "virtual streams are not copied" : plan->lack);
    }
    out->streams = alloc_zeroed(plan->alloc, plan->stream_count + 1, sizeof(*out->streams));
    for (uint32_t i = 0; out->streams != NULL && i < plan->stream_count; i++) {
        const struct plan_stream *real = &plan->streams[i];
        bool is_asked = ref_count == 0;
        for (size_t k = 0; k < ref_count; k++) {
            is_asked = is_asked || matches(real, refs[k]);
        }
        if (real->recipe == RECIPE_RESTORE && !has_counters(real)) {
            return err_set(err, ST_UNSUPPORTED,
                           "this rehearsal needs nats-server 2.12 or later; `farshore drill "
                           "canary` works with older servers");
        }
        if (is_asked && !canary_is_stream(real->origin)) {
            add_stream(out, model, real, token);
        }
    }
    return out->streams == NULL || plan->has_failed ? err_no_memory(err)
                                                    : check_refs(plan, refs, ref_count, err);
}

void rehearsal_end(struct rehearsal *rehearsal)
{
    if (rehearsal->streams != NULL) {
        alloc_release(rehearsal->plan->alloc, rehearsal->streams,
                      (rehearsal->plan->stream_count + 1) * sizeof(*rehearsal->streams));
    }
    *rehearsal = (struct rehearsal){0};
}

/* ---- space ---- */

/* One stream that has yet to be created. */
struct need {
    int64_t replicas, bytes;
    bool is_in_memory;
};

/* Space that is drawn from one limit: that of all servers, or of an account or its tier. */
struct pool {
    const char *account; /* NULL: any */
    int64_t replicas;    /* 0: any */
    bool is_in_memory;
    int64_t total, largest; /* for all replicas; of one replica */
};

static void draw(struct pool *pool, const struct plan_stream *stream, struct need need)
{
    if (need.replicas > 0 && need.is_in_memory == pool->is_in_memory &&
        (pool->account == NULL || text_equal(pool->account, stream->account)) &&
        (pool->replicas == 0 || pool->replicas == need.replicas)) {
        int64_t bytes = wide_add(need.bytes, need.bytes / 10); /* applications keep writing */
        pool->total = wide_add(pool->total, wide_scale(bytes, need.replicas, 1));
        pool->largest = wide_later(pool->largest, bytes);
    }
}

static struct need reclaim_need(const struct plan_stream *stream, bool is_reserved)
{
    const struct plan_naming *naming = &stream->naming;
    return (struct need){plan_has_steps(stream, STEPS_MIRROR) ? naming->replicas : 0,
                         wide_later(naming->bytes, is_reserved ? naming->max_bytes : 0),
                         naming->is_in_memory};
}

static void list_needs(const struct rehearsal_stream *stream, struct need out[NEEDS])
{
    const char *config = stream->mirror_config;
    out[0] = reclaim_need(stream->real, true);
    out[1] = out[2] =
        (struct need){wide_later(plan_read_number(config, "num_replicas"), 1),
                      wide_later(stream->mirror_bytes, plan_read_number(config, "max_bytes")),
                      stream_config_of_text(config).is_in_memory};
    out[2].replicas = rehearsal_starts_single(stream) ? 1 : 0;
}

/* Add up the batch and the failover. In an account, the failover reuses the origins' reservations. */
static void fill(struct pool *pool, const struct rehearsal *rehearsal)
{
    struct need needs[NEEDS];
    for (uint32_t i = 0; i < rehearsal->plan->stream_count; i++) {
        const struct plan_stream *real = &rehearsal->plan->streams[i];
        draw(pool, real, reclaim_need(real, pool->account == NULL));
    }
    for (size_t i = 0; i < rehearsal->count; i++) {
        if (rehearsal->streams[i].state == REHEARSAL_RUNNING) {
            list_needs(&rehearsal->streams[i], needs);
            /* The single replica is one of the stand-in's, but counts in another tier. */
            for (size_t k = 0; k < (pool->replicas == 1 ? NEEDS : NEEDS - 1); k++) {
                draw(pool, rehearsal->streams[i].real, needs[k]);
            }
        }
    }
}

static bool has_space(struct rehearsal_stream *stream, const char *what, const char *name,
                      int64_t needed, int64_t left)
{
    char needed_text[NUMBER_TEXT_BYTES], left_text[NUMBER_TEXT_BYTES];
    if (needed > left) {
        number_print_bytes(needed_text, needed);
        number_print_bytes(left_text, left);
        REMARK(stream, "the copies and a real failover need ", needed_text, ", and ", what, name,
               " has ", left_text, " free");
    }
    return needed <= left;
}

/* Servers choose the placement, so the fullest one must be able to take its share. */
static bool fits_servers(const struct rehearsal *rehearsal, struct rehearsal_stream *stream,
                         const struct plan_room *room, bool is_in_memory)
{
    struct pool pool = {.is_in_memory = is_in_memory};
    int64_t least = INT64_MAX, count = 0;
    for (size_t i = 0; i < room->servers.count; i++) {
        const struct server_space *space = &room->servers.rows[i].space[is_in_memory];
        count += space->limit_bytes > 0 ? 1 : 0;
        least = space->limit_bytes > 0 && server_space_free(space) < least
                    ? server_space_free(space)
                    : least;
    }
    if (count == 0) {
        REMARK(stream, "the free space in ", rehearsal->plan->to,
               " is unknown: no server with storage responded to operator.sys");
        return false;
    }
    fill(&pool, rehearsal);
    return has_space(stream, "the fullest server of ", rehearsal->plan->to,
                     wide_later(pool.total / count, pool.largest), least);
}

/* One stream stays free, for the failover's trial or for an application. */
static bool fits_stream_limit(const struct rehearsal *rehearsal, struct rehearsal_stream *stream,
                              struct json_span info, const struct pool *pool)
{
    const char tier[] = {'R', (char)('0' + wide_clamp(pool->replicas, 1, 9)), '\0'};
    struct json_span usage = pool->replicas > 0 ? json_get(json_get(info, "tiers"), tier) : info;
    uint64_t most = json_u64(usage, "limits.max_streams"), needed = json_u64(usage, "streams");
    for (size_t i = 0; i < rehearsal->count; i++) {
        const struct rehearsal_stream *other = &rehearsal->streams[i];
        bool counts =
            other->state == REHEARSAL_RUNNING && text_equal(other->real->account, pool->account);
        needed += counts ? STREAMS_EACH : 0;
    }
    if (most > 0 && needed >= most) {
        REMARK(stream, "the account ", pool->account, " is too close to its limit of streams");
    }
    return most == 0 || needed < most;
}

static bool fits_account(const struct rehearsal *rehearsal, struct rehearsal_stream *stream,
                         const struct plan_room *room, struct need need)
{
    const char *account = stream->real->account;
    struct json_span info = {0};
    for (size_t i = 0; i < room->usage_count; i++) {
        info = text_equal(room->usages[i].account, account) ? json_span_text(room->usages[i].raw)
                                                            : info;
    }
    struct account_tier tier = account_tier_of(info, need.replicas);
    struct pool pool = {account, tier.is_tiered ? need.replicas : 0, need.is_in_memory, 0, 0};
    int64_t left = tier.free_bytes[need.is_in_memory ? 1 : 0];
    if (info.length == 0 || tier.is_missing) {
        const char tier_name[] = {'R', (char)('0' + wide_clamp(need.replicas, 1, 9)), '\0'};
        REMARK(stream, "the account ", account,
               tier.is_missing ? " has no tier " : " did not report its limits",
               tier.is_missing ? tier_name : "");
        return false;
    }
    fill(&pool, rehearsal);
    return (left < 0 || has_space(stream, "the account ", account, pool.total, left)) &&
           fits_stream_limit(rehearsal, stream, info, &pool);
}

static bool fits(const struct rehearsal *rehearsal, struct rehearsal_stream *stream,
                 const struct plan_room *room)
{
    struct need needs[NEEDS];
    list_needs(stream, needs);
    for (size_t i = 0; i < NEEDS; i++) {
        if (needs[i].replicas > 0 &&
            !(fits_servers(rehearsal, stream, room, needs[i].is_in_memory) &&
              fits_account(rehearsal, stream, room, needs[i]))) {
            return false;
        }
    }
    return true;
}

size_t rehearsal_take_batch(struct rehearsal *rehearsal, const struct plan_room *room)
{
    size_t count = 0;
    for (size_t i = 0; i < rehearsal->count && count < REHEARSAL_BATCH_MOST; i++) {
        struct rehearsal_stream *stream = &rehearsal->streams[i];
        if (stream->state == REHEARSAL_WAITING) {
            stream->text[0] = '\0';
            stream->state = REHEARSAL_RUNNING;
            stream->state = fits(rehearsal, stream, room) ? REHEARSAL_RUNNING : REHEARSAL_WAITING;
            count += stream->state == REHEARSAL_RUNNING ? 1 : 0;
        }
    }
    return count;
}

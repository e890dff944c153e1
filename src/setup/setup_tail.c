/*
 * setup_tail.c - decide which origins get a tail mirror, and derive its config.
 *
 * Rules: a stream that has a tail mirror's name is never changed. A held one may have the only copy
 *        of acknowledged messages.
 * See:   setup_tail.h; include/farshore/core/formats/tail_mirror.h; tests/unit/setup/test_setup.c
 */
#include "farshore/setup/setup_tail.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/small_json.h"

/* The origin's tags stay, because they may say on which disks its data is allowed. */
static void put_placement(const struct ready_stream *origin, struct strbuf *out)
{
    struct json_span tags = stream_config_of_text(origin->config).placement.tags;
    JSON_PUT(out, JSON_TEXT("cluster", origin->region),
             JSON_IF(json_type(tags, "") == JSON_ARRAY, JSON_SPAN("tags", tags)));
}

enum fs_status setup_tail_config(const struct ready_stream *origin, uint64_t mirrored_seq,
                                 int64_t max_bytes, struct strbuf *out, struct err *err)
{
    char name[STREAM_NAME_BYTES];
    if (!tail_mirror_name(origin->name, name)) {
        return err_set(err, ST_INVALID, "the name is too long for the prefix " TAIL_MIRROR_PREFIX);
    }
    TEXT_BUF_IN(placement, out->alloc);
    put_placement(origin, &placement);
    /* The mirror of a recreated origin is ahead of it. */
    uint64_t after_seq = mirrored_seq < origin->last_seq ? mirrored_seq : origin->last_seq;
    const struct tail_mirror_spec spec = {.name = name,
                                          .origin = origin->name,
                                          .placement = json_span_buf(&placement),
                                          .start_seq = after_seq + 1,
                                          .max_bytes = max_bytes,
                                          .replicas =
                                              tail_mirror_replicas(json_span_text(origin->config))};
    tail_mirror_put_config(&spec, out);
    bool has_failed = out->has_failed || placement.has_failed;
    return has_failed ? err_no_memory(err) : ST_OK;
}

const struct ready_stream *setup_find_mirror(const struct setup_account *account,
                                             const struct ready_stream *origin)
{
    const struct ready_stream *remote = NULL, *local = NULL;
    for (size_t i = 0; i < account->stream_count; i++) {
        const struct ready_stream *one = &account->streams[i];
        if (!setup_is_mirror_of(one, origin->name)) {
            continue;
        }
        const struct ready_stream **best =
            strcmp(one->region, origin->region) == 0 ? &local : &remote;
        *best = *best == NULL || one->last_seq < (*best)->last_seq ? one : *best;
    }
    return remote != NULL ? remote : local;
}

static const char *find_planned(const struct setup_mirrors *planned,
                                const struct ready_stream *origin)
{
    for (size_t i = 0; planned != NULL && i < planned->count; i++) {
        if (planned->rows[i].origin == origin && planned->rows[i].state == SETUP_MIRROR_MISSING) {
            return planned->rows[i].name;
        }
    }
    return NULL;
}

/* Returns whether the stream with the tail mirror's name is in order. */
static bool judge_existing(const struct ready_stream *tail, struct setup_mirror *row)
{
    struct json_span config = json_span_text(tail->config);
    row->state = SETUP_MIRROR_FAILED;
    if (tail_mirror_is_held(config, NULL)) {
        row->state = SETUP_MIRROR_SKIPPED;
        (void)snprintf(row->why, sizeof(row->why),
                       "the one in %.64s is held since a failover; \"farshore plan failback\" or "
                       "\"demote\" reconciles and replaces it",
                       tail->region);
    } else if (!tail_mirror_has_source(config, row->origin->name)) {
        text_copy(row->why, sizeof(row->why),
                  "a stream with this name does not source the origin; delete it, and run setup "
                  "again");
    } else if (strcmp(tail->region, row->origin->region) != 0) {
        (void)snprintf(row->why, sizeof(row->why),
                       "it exists in %.64s, away from its origin; delete it, and run setup again",
                       tail->region);
    } else {
        return true;
    }
    return false;
}

static void judge_missing(const struct setup_facts *facts, uint64_t mirrored_seq,
                          struct setup_mirror *row)
{
    const struct ready_stream *origin = row->origin;
    const char *why =
        tail_mirror_obstacle(json_span_text(origin->config), json_span_text(origin->consumer_list),
                             facts->lowest_version);
    struct err err = {0};
    row->state = SETUP_MIRROR_SKIPPED;
    if (tail_mirror_is_too_old(facts->lowest_version)) {
        (void)snprintf(row->why, sizeof(row->why),
                       "keeping stream names needs nats-server 2.10, and a server runs %s",
                       facts->lowest_version);
    } else if (setup_is_work_queue(origin) && origin->consumer_list == NULL) {
        row->state = SETUP_MIRROR_UNKNOWN;
        text_copy(row->why, sizeof(row->why), "the work queue's consumers could not be listed");
    } else if (why != NULL) {
        text_copy(row->why, sizeof(row->why), why);
        /* a backslash can only come from text_clean() */
    } else if (strchr(origin->name, '\\') != NULL) {
        row->state = SETUP_MIRROR_FAILED;
        text_copy(row->why, sizeof(row->why), "the name has unprintable characters");
    } else if (setup_tail_config(origin, mirrored_seq, TAIL_MIRROR_BYTES, &row->config, &err) !=
               ST_OK) {
        row->state = SETUP_MIRROR_FAILED;
        text_copy(row->why, sizeof(row->why), err.text);
    } else {
        row->state = SETUP_MIRROR_MISSING;
    }
}

bool setup_is_origin(const struct ready_stream *stream)
{
    const struct stream_config config = stream_config_of_text(stream->config);
    return !coverage_is_own(stream->name) && !config.is_mirror && !config.is_fenced;
}

static void find_in(const struct setup_facts *facts, const struct setup_account *account,
                    const struct setup_mirrors *planned, struct setup_mirrors *out)
{
    for (size_t i = 0; i < account->stream_count; i++) {
        const struct ready_stream *origin = &account->streams[i];
        const struct ready_stream *mirror = setup_find_mirror(account, origin);
        const char *mirror_name = mirror != NULL ? mirror->name : find_planned(planned, origin);
        bool has_copy = mirror != NULL ? stream_config_of_text(mirror->config).is_queue_copy
                                       : setup_wants_copy(facts, origin);
        if (mirror_name == NULL || !setup_is_origin(origin) || has_copy) {
            continue;
        }
        struct setup_mirror *row = &out->rows[out->count];
        *row = (struct setup_mirror){.facts = facts,
                                     .account = account,
                                     .origin = origin,
                                     .region = origin->region,
                                     .tail_of = mirror_name};
        (void)snprintf(row->name, sizeof(row->name), TAIL_MIRROR_PREFIX "%s", origin->name);
        const struct ready_stream *tail =
            ready_find_stream(&facts->inventory, account->key, row->name);
        if (tail != NULL && judge_existing(tail, row)) {
            out->existing++;
            continue;
        }
        out->count++;
        strbuf_init(&row->config, alloc_heap());
        if (tail == NULL) {
            judge_missing(facts, mirror != NULL ? mirror->last_seq : 0, row);
        }
    }
}

bool setup_tails_find(const struct setup_facts *facts, const struct setup_mirrors *planned,
                      struct setup_mirrors *out)
{
    *out = (struct setup_mirrors){
        .rows = calloc(facts->inventory.stream_count + 1, sizeof(*out->rows))};
    for (size_t i = 0; out->rows != NULL && i < facts->account_count; i++) {
        /* A stream that did not respond may be a held tail mirror. */
        if (facts->accounts[i].list_error[0] == '\0') {
            find_in(facts, &facts->accounts[i], planned, out);
        }
    }
    return out->rows != NULL;
}

void setup_tails_drop_optional(struct setup_mirrors *tails)
{
    size_t count = 0;
    for (size_t i = 0; i < tails->count; i++) {
        struct setup_mirror *row = &tails->rows[i];
        if (setup_is_gated(row->facts, row->origin)) {
            strbuf_destroy(&row->config);
        } else {
            memmove(&tails->rows[count++], row, sizeof(*row));
        }
    }
    tails->count = count;
}

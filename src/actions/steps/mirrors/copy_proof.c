/*
 * copy_proof.c - prove that what an origin lacks was removed, and not lost.
 *
 * Why:   an origin that lost its disks or was rolled back looks like a purged one once it has
 *        written on, and a leader with a damaged store looks like one that deleted messages.
 * See:   repair_impl.h; tests/integration/keep_names/repair.py
 */
#include <stdlib.h>
#include <string.h>

#include "actions/reconcile/copy_message.h"
#include "actions/steps/step.h"
#include "actions/streams/stream_reader.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/util/small_json.h"
#include "repair_impl.h"

#define REPLY_NS (3 * NS_PER_S)
#define SAMPLES 8
#define OTHER_HISTORY                                                                              \
    "its origin has other messages under the same sequences, so it was rolled back or lost its "   \
    "disks"

static enum fs_status query_time(const struct copy_pair *pair, struct copy_stream stream,
                                 uint64_t seq, int64_t *at_ns, struct err *err)
{
    API_REPLY(reply);
    TRY(copy_query(pair, JS_MSG_GET, stream, JSON_BODY(JSON_UINT("seq", seq)), &reply, err));
    if (!json_get_time(json_span_buf(&reply.body), "message.time", at_ns)) {
        return err_set(err, ST_TIMEOUT, "%.255s returned a message without a time", stream.name);
    }
    return ST_OK;
}

/* A mirror keeps its origin's timestamps, and a message that replaced a lost one would be newer. */
enum fs_status copy_refute_rollback(const struct copy_pair *pair, struct err *err)
{
    int64_t origin_ns = 0, mirror_ns = 0;
    enum fs_status status = query_time(pair, pair->origin, pair->rollback.seq, &origin_ns, err);
    if (status == ST_OK) {
        status = query_time(pair, pair->mirror, pair->rollback.seq, &mirror_ns, err);
    }
    if (status == ST_END) {
        return err_set(err, ST_REFUSED,
                       "its origin was rolled back, so it may have the only copy of messages");
    }
    TRY(status);
    return origin_ns != mirror_ns ? err_set(err, ST_REFUSED, OTHER_HISTORY) : ST_OK;
}

/* The sequence at this position of the set. */
static uint64_t seq_at(const struct seq_set *set, uint64_t position)
{
    const struct seq_range *range = set->ranges;
    for (; position > range->last - range->first; range++) {
        position -= range->last - range->first + 1;
    }
    return range->first + position;
}

/* The scan gets past a recreated origin only after a comparison, which covers the older messages. */
static bool was_compared(const struct copy_scan *scan, int64_t mirror_ns)
{
    return copy_is_of_predecessor(&scan->origin, &scan->mirror) &&
           mirror_ns < scan->origin.created_ns;
}

enum fs_status copy_prove_history(const struct copy_scan *scan, const struct seq_set *shared,
                                  struct err *err)
{
    const struct copy_pair *pair = &scan->pair;
    uint64_t samples = shared->total < SAMPLES ? shared->total : SAMPLES;
    bool is_proven = false;
    for (uint64_t i = 0; i < samples; i++) {
        uint64_t seq =
            seq_at(shared, i + 1 == samples ? shared->total - 1 : shared->total / samples * i);
        int64_t origin_ns = 0, mirror_ns = 0;
        enum fs_status status = query_time(pair, pair->origin, seq, &origin_ns, err);
        if (status == ST_OK) {
            status = query_time(pair, pair->mirror, seq, &mirror_ns, err);
        }
        if (status != ST_OK && status != ST_END) { /* a limit may have dropped it by now */
            return status;
        }
        if (status == ST_OK && origin_ns != mirror_ns && !was_compared(scan, mirror_ns)) {
            return err_set(err, ST_REFUSED, OTHER_HISTORY);
        }
        is_proven = is_proven || status == ST_OK;
    }
    /* An emptied stream still has the time of its last message. */
    bool is_other_end = scan->origin.last_seq == scan->mirror.last_seq &&
                        scan->origin.last_ns > 0 && scan->origin.last_ns != scan->mirror.last_ns;
    return !is_proven && is_other_end ? err_set(err, ST_REFUSED, OTHER_HISTORY) : ST_OK;
}

/* ---- a recreated origin ---- */

struct print {
    uint64_t seq, hash;
    int64_t at_ns;
};

struct prints {
    struct print *rows;
    size_t count, capacity;
};

/* Of the subject and size, and unless is_bare of the payload and of the headers that a mirror keeps. */
static uint64_t hash_message(const struct stream_message *message, bool is_bare,
                             struct strbuf *headers)
{
    uint64_t hash = hash_u64(hash_text(HASH_SEED, message->subject), copy_size(message));
    if (is_bare) {
        return hash;
    }
    strbuf_reset(headers);
    copy_put_headers(message, "", 0, false, headers);
    return hash_bytes(hash_bytes(hash, headers->text, headers->length), message->body,
                      message->length);
}

/* Read the range, up to and including the first message from until_ns on. */
static enum fs_status read_prints(struct api *api, const struct stream_range *range,
                                  int64_t until_ns, struct prints *out, struct err *err)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message = {0};
    TEXT_BUF(headers);
    enum fs_status status = stream_reader_open(&reader, api, range, err);
    while (status == ST_OK && message.at_ns < until_ns &&
           (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        const struct print print = {message.seq, hash_message(&message, range->is_bare, &headers),
                                    message.at_ns};
        size_t capacity = out->count < out->capacity ? out->capacity : 2 * out->count + 64;
        struct print *rows =
            capacity > out->capacity ? reallocarray(out->rows, capacity, sizeof(print)) : out->rows;
        if (rows != NULL) {
            *out = (struct prints){rows, out->count + 1, capacity};
            rows[out->count - 1] = print;
        }
        status = rows == NULL || headers.has_failed ? err_no_memory(err) : ST_OK;
    }
    return status == ST_END ? ST_OK : status;
}

enum likeness {
    LIKE_OTHER,
    LIKE_REFILLED, /* only timestamps differ */
    LIKE_SAME,
};

/*
 * A message that both have with one timestamp proves their common history up to it, whatever either has
 * removed before it. So the mirror's last message from before the recreation must be such a one.
 */
static enum likeness compare_prints(const struct prints *origin, const struct prints *mirror,
                                    int64_t created_ns)
{
    bool is_shared = false, is_refilled = false, has_surplus = false;
    for (size_t i = 0, k = 0; i < origin->count || k < mirror->count;) {
        const struct print *ours = i < origin->count ? &origin->rows[i] : NULL;
        const struct print *copy = k < mirror->count ? &mirror->rows[k] : NULL;
        if (ours != NULL && (copy == NULL || ours->seq < copy->seq)) {
            if (ours->at_ns >= created_ns) { /* the mirror has skipped it */
                return LIKE_OTHER;
            }
            i++;
        } else if (copy != NULL && (ours == NULL || copy->seq < ours->seq)) {
            has_surplus = has_surplus || copy->at_ns < created_ns;
            is_shared = is_shared && copy->at_ns >= created_ns;
            k++;
        } else if (ours == NULL || copy == NULL || ours->hash != copy->hash) {
            return LIKE_OTHER;
        } else {
            is_refilled = is_refilled || ours->at_ns != copy->at_ns;
            is_shared = is_shared || copy->at_ns < created_ns;
            i++;
            k++;
        }
    }
    if (!is_shared || (is_refilled && has_surplus)) {
        return LIKE_OTHER;
    }
    return is_refilled ? LIKE_REFILLED : LIKE_SAME;
}

/* After its first message from the new origin, the mirror has only copied that one. */
static enum fs_status compare_streams(const struct copy_scan *scan, bool is_bare,
                                      enum likeness *out, struct err *err)
{
    const struct copy_pair *pair = &scan->pair;
    struct prints origin = {0}, mirror = {0};
    struct stream_range range = {.region = pair->mirror.region,
                                 .stream = pair->mirror.name,
                                 .first = scan->mirror.first_seq,
                                 .last = scan->mirror.last_seq,
                                 .is_bare = is_bare};
    enum fs_status status = read_prints(pair->api, &range, scan->origin.created_ns, &mirror, err);
    if (status == ST_OK && mirror.count > 0) {
        range.region = pair->origin.region;
        range.stream = pair->origin.name;
        range.last = mirror.rows[mirror.count - 1].seq;
        status = read_prints(pair->api, &range, INT64_MAX, &origin, err);
    }
    *out = compare_prints(&origin, &mirror, scan->origin.created_ns);
    free(origin.rows);
    free(mirror.rows);
    return status;
}

enum fs_status copy_prove_same(const struct copy_scan *scan, struct err *err)
{
    enum likeness likeness = LIKE_OTHER;
    struct err why = {0}; /* a reader also describes a silence that it has overcome */
    enum fs_status status = compare_streams(scan, true, &likeness, &why);
    if (status == ST_OK && likeness == LIKE_REFILLED) {
        status = compare_streams(scan, false, &likeness, &why);
    }
    if (status != ST_OK) {
        return err_set(err, status, "%s", why.text);
    }
    return likeness == LIKE_OTHER ? err_set(err, ST_REFUSED, COPY_RECREATED) : ST_OK;
}

/* ---- the origin's replicas ---- */

/* False unless the server reports its replica of the origin. domain: the origin's, if it has one. */
static bool query_follower(const struct copy_pair *pair, struct json_span domain,
                           const char *server, struct copy_state *out)
{
    struct json_span detail = {0};
    API_REPLY(reply);
    /* A link between domains may carry the system account. */
    bool has_domain = strategy_is_across_domains(api_strategy(pair->api)) && domain.length > 0;
    const char *body =
        JSON_BODY(JSON_TEXT("account", pair->account_key), JSON_BOOL("streams", true),
                  JSON_BOOL("exact_match", true), JSON_TEXT("server_name", server),
                  JSON_IF(has_domain, JSON_SPAN("domain", domain)));
    const struct api_request request = {.region = pair->origin.region,
                                        .is_system = true,
                                        .is_shared = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = body,
                                        .wait_ns = REPLY_NS};
    if (api_read(pair->api, &request, &reply, NULL) == ST_OK &&
        json_is_text(json_span_buf(&reply.body), "server.name", server)) {
        (void)step_find_replica(json_span_buf(&reply.body), pair->origin.name, &detail);
    }
    *out = (struct copy_state){0};
    return detail.length > 0 && copy_state_read(detail, out);
}

static bool agrees(const struct copy_scan *scan, const struct copy_state *follower)
{
    const struct copy_state *leader = &scan->origin;
    return follower->last_seq >= leader->last_seq &&
           (follower->msgs == 0 || follower->first_seq >= leader->first_seq) &&
           copy_count_excess(copy_config_of(&scan->origin_info), leader, follower, true) == 0;
}

static enum fs_status prove_replica(const struct copy_scan *scan, struct json_span domain,
                                    const char *server, struct err *err)
{
    struct copy_state follower;
    bool is_found = false;
    for (struct wait wait = wait_begin(WAIT_FOLLOWER_AGREES); wait_next(&wait);) {
        is_found = query_follower(&scan->pair, domain, server, &follower);
        if (is_found && agrees(scan, &follower)) {
            return ST_OK;
        }
    }
    return is_found
               ? err_set(err, ST_REFUSED, "its origin's replica on %s disagrees with the leader",
                         server)
               : err_set(err, ST_TIMEOUT,
                         "%s did not report its replica of the origin to the operator.sys login",
                         server);
}

enum fs_status copy_prove_replicas(const struct copy_scan *scan, struct err *err)
{
    const struct stream_info origin = step_info_of(&scan->origin_info);
    struct stream_peers peer = stream_peers_of(origin.cluster.replicas);
    while (stream_peers_next(&peer)) {
        char server[JSZ_NAME_BYTES] = "";
        (void)json_get_text(peer.name, "", server, sizeof(server));
        TRY(prove_replica(scan, origin.domain, server, err));
    }
    return ST_OK;
}

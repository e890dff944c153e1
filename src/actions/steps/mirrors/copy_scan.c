/*
 * copy_scan.c - find the exact messages that an origin has removed and its copies still have.
 *
 * How:   list the origin's sequences, let the mirror catch up, and list the mirror's. By then the
 *        mirror has applied the same history limit, roll-ups and expiry, so they make no difference.
 * Rules: a tail mirror has none of its origin's limits. Where those could explain a missing
 *        message, the tail mirror loses only what the mirror loses.
 * See:   include/farshore/actions/copy_scan.h; tests/integration/keep_names/repair.py
 */
#include "farshore/actions/copy_scan.h"

#include <inttypes.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/info_lists.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/wide.h"
#include "repair_impl.h"

#define ANSWER_NS (3 * NS_PER_S)

enum fs_status copy_query(const struct copy_pair *pair, const char *prefix,
                          struct copy_stream stream, const char *body, struct api_reply *reply,
                          struct err *err)
{
    const char *subject = JS_SUBJECT(prefix, stream.name);
    const struct api_request request = {
        .region = stream.region, .subject = subject, .body = body, .wait_ns = ANSWER_NS};
    TRY(api_read(pair->api, &request, reply, err));
    if (reply->outcome == OUTCOME_OK) {
        return ST_OK;
    }
    int64_t absent = strcmp(prefix, JS_STREAM_INFO) == 0 ? JS_ERR_NO_STREAM : JS_ERR_NO_MESSAGE;
    return reply->code == absent ? ST_END
                                 : err_set(err, ST_TIMEOUT, "%.200s cannot be queried: %.200s",
                                           stream.name, reply->text);
}

uint64_t copy_count_gaps(const struct copy_state *state)
{
    return state->msgs > 0 ? state->last_seq - state->first_seq + 1 - state->msgs : 0;
}

bool copy_gaps_fit(const struct copy_pair *pair, struct copy_stream stream,
                   const struct copy_state *state)
{
    return info_gaps_fit(copy_count_gaps(state), state->last_seq,
                         bulk_payload(pair->api, stream.region));
}

static enum fs_status query_info(const struct copy_pair *pair, struct copy_stream stream,
                                 const char *body, struct api_reply *reply,
                                 struct copy_state *state, struct err *err)
{
    enum fs_status status = copy_query(pair, JS_STREAM_INFO, stream, body, reply, err);
    if (status == ST_END ||
        (status == ST_OK && !copy_state_read(json_span_buf(&reply->body), state))) {
        return err_set(err, ST_REFUSED, "%.255s does not exist, or has no valid state",
                       stream.name);
    }
    return status;
}

enum fs_status copy_prove_intact(struct copy_scan *scan, struct err *err)
{
    const struct copy_pair *pair = &scan->pair;
    struct copy_state origin = {0}, mirror = {0};
    TRY(query_info(pair, pair->mirror, NULL, &scan->mirror_info, &mirror, err));
    enum fs_status status = ST_OK;
    if (status != ST_OK || (status = query_info(pair, pair->origin, NULL, &scan->origin_info,
                                                &origin, err)) != ST_OK) {
        return status;
    }
    const char *obstacle = copy_find_obstacle(json_span_buf(&scan->origin_info.body),
                                              json_span_buf(&scan->mirror_info.body));
    if (obstacle == NULL && scan->origin.created_ns == 0) { /* the first call */
        scan->origin = origin;
        scan->mirror = mirror;
    }
    if (obstacle == NULL &&
        (origin.created_ns != scan->origin.created_ns || origin.last_seq < scan->origin.last_seq)) {
        obstacle = "its origin was recreated or rolled back just now";
    }
    return obstacle != NULL ? err_set(err, ST_REFUSED, "%s", obstacle) : ST_OK;
}

static bool needs_comparison(const struct copy_scan *scan)
{
    return copy_is_of_predecessor(&scan->origin, &scan->mirror) &&
           !copy_is_compared(copy_read_compared(copy_config_of(&scan->mirror_info)),
                             scan->origin.created_ns);
}

bool copy_find_changes(const struct copy_scan *scan, struct strbuf *members, struct strbuf *text)
{
    char compared[DURATION_TEXT_BYTES];
    const struct copy_rollback *rollback = &scan->pair.rollback;
    bool keeps_more = copy_compare_settings(copy_config_of(&scan->origin_info),
                                            copy_config_of(&scan->mirror_info), members, text);
    if (!needs_comparison(scan) && rollback->seq == 0) {
        return keeps_more;
    }
    bool has_others = members->length > 0;
    if (has_others) {
        members->text[members->length - 1] = ','; /* the object continues */
    }
    struct json_out out = has_others ? json_out(members) : json_out_object(members);
    (void)time_print_iso(compared, wide_later(scan->origin.created_ns, rollback->at_ns));
    json_text(&out, COPY_COMPARED_KEY, compared);
    json_close(&out, '}');
    if (text != NULL) {
        STRBUF_PUT(text, has_others ? ", " : "", "its metadata, to record that its ",
                   rollback->seq > 0 ? "origin has lost no message"
                                     : "recreated origin has the same messages");
    }
    return keeps_more;
}

/* The origin's sequence in a tail mirror's header "ORIGIN SEQUENCE ..."; 0 if there is none. */
static uint64_t source_of(const struct stream_message *message, const char *origin)
{
    const char *value = stream_message_header(message, "Nats-Stream-Source");
    size_t length = strlen(origin);
    uint64_t seq = 0;
    if (value == NULL || strncmp(value, origin, length) != 0 || value[length] != ' ') {
        return 0;
    }
    value += length + 1;
    return number_parse_u64(value, strcspn(value, " "), &seq) ? seq : 0;
}

static enum fs_status open_reader(const struct copy_pair *pair, struct copy_stream stream,
                                  const struct copy_state *state, struct stream_reader **out,
                                  struct err *err)
{
    const struct stream_range range = {.region = stream.region,
                                       .stream = stream.name,
                                       .first = state->first_seq,
                                       .last = state->last_seq,
                                       .is_bare = true};
    return stream_reader_open(out, pair->api, &range, err);
}

static enum fs_status list_sequences(const struct copy_pair *pair, struct copy_stream stream,
                                     struct copy_state *state, struct seq_set *out, struct err *err)
{
    API_REPLY(reply);
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    seq_set_end(out);
    enum fs_status status = query_info(pair, stream, NULL, &reply, state, err);
    bool fits = copy_gaps_fit(pair, stream, state); /* otherwise the stream is read */
    if (status == ST_OK && copy_count_gaps(state) > 0 && fits) {
        status = query_info(pair, stream, "{\"deleted_details\":true}", &reply, state, err);
    }
    if (status == ST_OK && (!fits || !seq_set_read(json_span_buf(&reply.body), out))) {
        seq_set_end(out);
        status = open_reader(pair, stream, state, &reader, err);
        while (status == ST_OK && (status = stream_reader_next(reader, &message, err)) == ST_OK) {
            seq_set_add(out, (struct seq_range){message.seq, message.seq, message.seq});
        }
    }
    return status == ST_END ? ST_OK : status;
}

/* Wait until the mirror has every message that the origin has now. */
static enum fs_status await_mirror(struct copy_scan *scan, struct err *err)
{
    const struct copy_pair *pair = &scan->pair;
    API_REPLY(reply);
    struct stored_message next;
    struct copy_state goal = {0}, mirror = {0};
    struct wait wait = wait_begin(WAIT_SCAN_CAUGHT_UP);
    enum fs_status status = query_info(pair, pair->origin, NULL, &reply, &goal, err);
    while (status == ST_OK &&
           (status = query_info(pair, pair->mirror, NULL, &reply, &mirror, err)) == ST_OK &&
           mirror.last_seq < goal.last_seq) {
        status = stored_message_query(pair->api, pair->origin.region, pair->origin.name,
                                      mirror.last_seq + 1, &reply, &next, err);
        if (status == ST_OK && next.seq > goal.last_seq) {
            break;
        }
        if (status == ST_OK && wait_is_over(&wait)) {
            status = err_set(err, ST_AGAIN,
                             "it is behind its origin, so an erased message cannot be told from "
                             "one that a limit will drop");
        }
        (void)wait_pause(&wait);
    }
    return status == ST_END ? ST_OK : status;
}

/* Does the mirror's own max_age remove all of the excess now, as a clock that is slow would delay? */
static bool is_expiring(const struct copy_scan *scan)
{
    const struct copy_pair *pair = &scan->pair;
    API_REPLY(reply);
    struct stored_message newest;
    int64_t age_ns = wide_signed(stream_config_of(copy_config_of(&scan->mirror_info)).max_age_ns);
    return age_ns > 0 &&
           stored_message_query(pair->api, pair->mirror.region, pair->mirror.name,
                                scan->excess.ranges[scan->excess.count - 1].last, &reply, &newest,
                                NULL) == ST_OK &&
           newest.at_ns <= (scan->origin.at_ns > 0 ? scan->origin.at_ns : clock_wall_ns()) - age_ns;
}

static enum fs_status find_excess(struct copy_scan *scan, const struct seq_set *origin,
                                  struct seq_set *mirror, struct err *err)
{
    bool drops = copy_drops_messages(copy_config_of(&scan->origin_info));
    enum fs_status status = drops ? await_mirror(scan, err) : ST_OK;
    for (unsigned look = 0; status == ST_OK; look++) {
        seq_set_end(&scan->excess);
        status = list_sequences(&scan->pair, scan->pair.mirror, &scan->mirror, mirror, err);
        seq_set_select(mirror, origin, false, scan->origin.last_seq, &scan->excess);
        if (!drops || scan->excess.count == 0 || look > 0) {
            break;
        }
        wait_sleep(DELAY_EXPIRY_NS);
    }
    if (status != ST_OK || (scan->excess.count > 0 && is_expiring(scan))) {
        seq_set_end(&scan->excess);
    }
    return status;
}

static bool is_erased(const struct copy_scan *scan, const struct seq_set *origin, uint64_t seq,
                      uint64_t explained_below)
{
    /* A message that the mirror has not reached is left for the next repair. */
    return seq > 0 && seq <= scan->origin.last_seq && seq <= scan->mirror.last_seq &&
           !seq_set_has(origin, seq) && (seq >= explained_below || seq_set_has(&scan->excess, seq));
}

/* The sequence below which the origin's own limits may have dropped a message. */
static uint64_t find_explained_below(const struct copy_scan *scan)
{
    struct json_span config = copy_config_of(&scan->origin_info);
    if (copy_drops_inside(config)) {
        return UINT64_MAX;
    }
    return copy_drops_messages(config) ? scan->origin.first_seq : 0;
}

static enum fs_status read_tail(struct copy_scan *scan, const struct seq_set *origin,
                                const struct copy_state *tail, struct err *err)
{
    uint64_t explained_below = find_explained_below(scan);
    bool is_gapless = origin->count == 1 && origin->ranges[0].last == scan->origin.last_seq;
    bool are_all_gaps_explained =
        explained_below == UINT64_MAX || (is_gapless && explained_below > 0);
    if (tail->msgs == 0 || (scan->excess.count == 0 && are_all_gaps_explained)) {
        return ST_OK;
    }
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    enum fs_status status = open_reader(&scan->pair, copy_tail_of(scan), tail, &reader, err);
    while (status == ST_OK && (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        uint64_t seq = source_of(&message, scan->pair.origin.name);
        if (is_gapless && seq >= scan->origin.first_seq) {
            break;
        }
        if (is_erased(scan, origin, seq, explained_below)) {
            seq_set_add(&scan->tail_excess, (struct seq_range){message.seq, message.seq, seq});
        }
    }
    return status == ST_END ? ST_OK : status;
}

static enum fs_status find_tail_excess(struct copy_scan *scan, const struct seq_set *origin,
                                       struct err *err)
{
    API_REPLY(reply);
    struct copy_state tail;
    enum fs_status status =
        scan->pair.with_tail && tail_mirror_name(scan->pair.origin.name, scan->tail)
            ? copy_query(&scan->pair, JS_STREAM_INFO, copy_tail_of(scan), NULL, &reply, err)
            : ST_END;
    /* A held tail mirror has no source, and the only copy of what it holds. */
    if (status == ST_OK && tail_mirror_has_source(copy_config_of(&reply), scan->pair.origin.name) &&
        copy_state_read(json_span_buf(&reply.body), &tail) &&
        !copy_is_of_predecessor(&scan->origin, &tail)) {
        status = read_tail(scan, origin, &tail, err);
    } else {
        scan->tail[0] = '\0';
    }
    return status == ST_END ? ST_OK : status;
}

static enum fs_status compare_messages(struct copy_scan *scan, struct err *err)
{
    AUTO(seq_set_end) struct seq_set origin = {0};
    AUTO(seq_set_end) struct seq_set mirror = {0};
    AUTO(seq_set_end) struct seq_set shared = {0};
    struct copy_state listed = {0};
    TRY(list_sequences(&scan->pair, scan->pair.origin, &listed, &origin, err));
    if (listed.created_ns == scan->origin.created_ns && listed.last_seq >= scan->origin.last_seq) {
        scan->origin = listed;
    } else {
        return err_set(err, ST_REFUSED, "its origin was recreated or rolled back just now");
    }
    TRY(find_excess(scan, &origin, &mirror, err));
    TRY(find_tail_excess(scan, &origin, err));
    seq_set_select(&mirror, &origin, true, scan->origin.last_seq, &shared);
    if (shared.has_failed || scan->excess.has_failed || scan->tail_excess.has_failed) {
        return err_no_memory(err);
    }
    if ((scan->excess.count + scan->tail_excess.count + scan->settings.length) > 0) {
        TRY(copy_prove_history(scan, &shared, err));
    }
    if (scan->excess.count + scan->tail_excess.count > 0 || scan->keeps_more) {
        TRY(copy_prove_replicas(scan, err));
    }
    return ST_OK;
}

void copy_scan(const struct copy_pair *pair, struct copy_scan *out)
{
    struct err err = {0};
    *out = (struct copy_scan){.pair = *pair};
    strbuf_init(&out->settings, alloc_heap());
    strbuf_init(&out->differences, alloc_heap());
    enum fs_status status = copy_prove_intact(out, &err);
    struct json_span origin = copy_config_of(&out->origin_info);
    const struct stream_config mirror = stream_config_of(copy_config_of(&out->mirror_info));
    if (origin.length > 0 && mirror.is_mirror && !copy_is_comparable(origin, mirror.raw)) {
        return;
    }
    if (status == ST_OK && pair->rollback.seq > 0) {
        status = copy_refute_rollback(pair, &err);
    }
    if (status == ST_OK && needs_comparison(out)) {
        status = copy_prove_same(out, &err);
    }
    if (status == ST_OK) {
        out->keeps_more = copy_find_changes(out, &out->settings, &out->differences);
        status = out->settings.has_failed || out->differences.has_failed
                     ? err_no_memory(&err)
                     : compare_messages(out, &err);
    }
    out->is_trusted = status == ST_OK || status == ST_AGAIN;
    if (status == ST_OK && out->excess.count > 0 && mirror.deny_delete && mirror.deny_purge) {
        status =
            err_set(&err, ST_REFUSED,
                    "it has %" PRIu64 " removed messages, but denies deletes and purges. Delete "
                    "the mirror and run `farshore setup --mirrors`, or list it under "
                    "copies.archives",
                    out->excess.total);
    }
    if (status != ST_OK) {
        (void)err_set(&out->obstacle, status, "%s", err.text);
    }
}

void copy_scan_end(struct copy_scan *scan)
{
    api_reply_end(&scan->origin_info);
    api_reply_end(&scan->mirror_info);
    strbuf_destroy(&scan->settings);
    strbuf_destroy(&scan->differences);
    seq_set_end(&scan->excess);
    seq_set_end(&scan->tail_excess);
}

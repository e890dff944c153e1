/*
 * drop.c - decide whether a request may remove a stream's messages.
 *
 * Facts: a purge without a sequence above 1 removes all messages of its filter, and one beyond the
 *        stream's end also those that arrive before it. A first_seq above the first message empties
 *        the stream at its server's next start.
 * See:   include/farshore/core/formats/drop.h; tests/unit/core/formats/test_drop.c
 */
#include "farshore/core/formats/drop.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"

enum drop_request drop_request_of(const char *subject, char stream[STREAM_NAME_BYTES])
{
    static const struct {
        const char *prefix;
        enum drop_request request;
    } verbs[] = {{JS_STREAM_DELETE, DROP_BY_DELETE},
                 {JS_STREAM_PURGE, DROP_BY_PURGE},
                 {JS_MSG_DELETE, DROP_BY_MSG_DELETE},
                 {JS_STREAM_UPDATE, DROP_BY_UPDATE}};
    for (size_t i = 0; i < ARRAY_COUNT(verbs); i++) {
        const char *name = js_subject_after(subject, verbs[i].prefix);
        if (name != NULL) {
            text_copy(stream, STREAM_NAME_BYTES, name);
            return verbs[i].request;
        }
    }
    return DROP_BY_NONE;
}

bool drop_read_stream(struct json_span info, struct drop_stream *out)
{
    const struct stream_info view = stream_info_of(info);
    const struct stream_config *config = &view.config;
    char name[STREAM_NAME_BYTES] = "";
    (void)json_get_text(config->name, "", name, sizeof(name));
    bool is_own = tail_mirror_origin(name) != NULL || home_marker_origin(name) != NULL ||
                  tail_is_refused_name(name) || queue_copy_is_pages(name);
    *out = (struct drop_stream){.is_tail_mirror = tail_mirror_origin(name) != NULL,
                                .is_pages = queue_copy_is_pages(name),
                                .is_held = tail_mirror_is_held(config->raw, NULL),
                                .is_restored = config->is_half_restored,
                                .is_interest = config->retention == RETENTION_INTEREST,
                                .messages = view.state.messages,
                                .bytes = view.state.bytes,
                                .first_seq = view.state.first_seq,
                                .last_seq = view.state.last_seq,
                                .first_ns = view.first_ns,
                                .max_msgs = config->max_msgs,
                                .max_bytes = config->max_bytes,
                                .max_age_ns = config->max_age_ns,
                                .max_per_subject = config->max_msgs_per_subject,
                                .configured_first_seq = config->first_seq};
    uint64_t subjects = view.num_subjects;
    out->most_per_subject =
        subjects > 0 && subjects <= out->messages ? out->messages - subjects + 1 : out->messages;
    (void)json_get_text(config->mirror.name, "", out->mirrored, sizeof(out->mirrored));
    out->accepts_writes =
        config->has_subjects && !config->is_half_restored && !config->is_fenced && !is_own;
    return view.has_config && json_has(view.raw_state, "messages");
}

/* ---- deletes ---- */

/* Why the holder does not show that it has the stream's messages; NULL if it does. */
static const char *doubt_holder(const struct drop *drop, const char *name,
                                const struct drop_stream *stream, const struct drop_stream *holder)
{
    if (holder == NULL) {
        return "does not exist";
    }
    if (drop->claim == DROP_COMPARED) {
        return text_equal(holder->mirrored, name) ? "is only its mirror" : NULL;
    }
    if (stream->is_pages) { /* they have only jobs that their queue has */
        return NULL;
    }
    if (stream->is_tail_mirror) {
        return stream->is_held ? "has not received its unreplicated messages" : NULL;
    }
    bool is_move_copy =
        stream->mirrored[0] != '\0' && text_equal(move_copy_origin(name), drop->holder);
    if (!stream->is_restored && !is_move_copy && !text_equal(stream->mirrored, drop->holder)) {
        return "is not its origin";
    }
    return holder->last_seq < stream->last_seq ? "ends before it" : NULL;
}

enum fs_status drop_check_delete(const struct drop *drop, const char *name,
                                 const struct drop_stream *stream, const struct drop_stream *holder,
                                 struct err *err)
{
    if (stream->accepts_writes) {
        return err_set(err, ST_REFUSED,
                       "%.200s accepts writes, so it is not deleted. An application may have "
                       "declared it: plan again",
                       name);
    }
    if (stream->messages == 0 || drop->claim == DROP_ACCEPTED || drop->claim == DROP_SAVED) {
        return ST_OK;
    }
    if ((drop->claim != DROP_COPY && drop->claim != DROP_COMPARED) || drop->holder == NULL) {
        return err_set(
            err, ST_REFUSED,
            "%.200s is not deleted: it has messages, and this step knows of no other copy", name);
    }
    const char *doubt = doubt_holder(drop, name, stream, holder);
    return doubt == NULL
               ? ST_OK
               : err_set(err, ST_REFUSED,
                         "%.130s is not deleted: it may have the only copy of its "
                         "messages, because %.130s %s. Save it with `nats stream backup`, "
                         "and delete it yourself",
                         name, drop->holder, doubt);
}

/* ---- purges ---- */

static bool has_literal_filter(struct json_span body)
{
    char filter[4 * STREAM_NAME_BYTES];
    return json_get_text(body, "filter", filter, sizeof(filter)) && filter[0] != '\0' &&
           filter[strcspn(filter, "*>")] == '\0';
}

enum fs_status drop_check_purge(const struct drop *drop, const char *name,
                                const struct drop_stream *stream, enum drop_request request,
                                struct json_span body, struct err *err)
{
    uint64_t seq = json_u64(body, "seq");
    if (drop->claim != DROP_NAMED && drop->claim != DROP_ACCEPTED) {
        return err_set(err, ST_REFUSED,
                       "%.200s is not purged: this step has not compared its messages", name);
    }
    bool is_bounded = seq > 1 ? seq - 1 <= stream->last_seq || !stream->accepts_writes
                              : has_literal_filter(body) || stream->is_tail_mirror;
    return request == DROP_BY_MSG_DELETE || is_bounded
               ? ST_OK
               : err_set(err, ST_REFUSED,
                         "%.200s is not purged: the request could also remove messages that this "
                         "step has not seen",
                         name);
}

/* ---- updates ---- */

/* The member of the config that would remove messages; NULL if none would. */
static const char *find_cutting(const struct drop_stream *stream,
                                const struct stream_config *config, int64_t now_ns)
{
    bool is_dated = stream->first_ns > 0 && now_ns > stream->first_ns;
    uint64_t oldest_ns = is_dated ? (uint64_t)(now_ns - stream->first_ns) : 0;
    const struct {
        const char *name;
        uint64_t wanted, present, held;
    } limits[] = {{"max_msgs", config->max_msgs, stream->max_msgs, stream->messages},
                  {"max_bytes", config->max_bytes, stream->max_bytes, stream->bytes},
                  {"max_age", config->max_age_ns, stream->max_age_ns, oldest_ns},
                  {"max_msgs_per_subject", config->max_msgs_per_subject, stream->max_per_subject,
                   stream->most_per_subject}};
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        uint64_t wanted = limits[i].wanted;
        bool is_lowered = wanted > 0 && (limits[i].present == 0 || wanted < limits[i].present);
        if (is_lowered && wanted < limits[i].held) {
            return limits[i].name;
        }
    }
    return !stream->is_interest && config->retention == RETENTION_INTEREST ? "retention" : NULL;
}

bool drop_starts_too_late(const struct drop_stream *stream, struct json_span config)
{
    uint64_t first_seq = stream_config_of(config).first_seq;
    return first_seq != stream->configured_first_seq &&
           first_seq > (stream->messages > 0 ? stream->first_seq : stream->last_seq + 1);
}

enum fs_status drop_check_update(const struct drop *drop, const char *name,
                                 const struct drop_stream *stream, struct json_span config,
                                 int64_t now_ns, struct err *err)
{
    if (drop_starts_too_late(stream, config)) {
        return err_set(err, ST_REFUSED,
                       "%.200s is not updated: with the planned first_seq, a restart or a move "
                       "would remove its messages",
                       name);
    }
    const struct stream_config planned = stream_config_of(config);
    const char *member =
        drop->claim != DROP_ACCEPTED ? find_cutting(stream, &planned, now_ns) : NULL;
    return member == NULL || stream->messages == 0
               ? ST_OK
               : err_set(
                     err, ST_REFUSED,
                     "%.200s is not updated: the planned %s would remove messages that it holds "
                     "now. Plan again",
                     name, member);
}

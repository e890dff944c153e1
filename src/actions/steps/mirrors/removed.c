/*
 * removed.c - which of a mirror's messages its origin has removed, from STREAM.INFO alone.
 *
 * How:   a mirror keeps its origin's sequences, so the result is the difference of two sets of them.
 * Rules: where a new message replaces an old one, the mirror must have the new one first. Otherwise erasing
 *        the old one would leave a key or an object without any value.
 * See:   removed.h; tests/unit/actions/steps/mirrors/test_removed.c
 */
#include "removed.h"

#include "farshore/base/wait.h"
#include "farshore/core/formats/full_mirror.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define OTHER_HISTORY "its origin has other messages under the same sequences"

static bool is_plain_mirror(const struct stream_config *config)
{
    struct jsz_config decoded;
    return config->is_mirror && config->subject_transform.length == 0 &&
           config->mirror.subject_transforms.length == 0 &&
           jsz_decode_config(config->raw, &decoded) && !decoded.mirror.is_filtered;
}

/* A mirror keeps its origin's timestamps, which rise with the sequence. */
static bool has_other_history(const struct copy_state *origin, const struct copy_state *mirror)
{
    bool starts_otherwise =
        origin->first_ns != mirror->first_ns &&
        (origin->first_seq == mirror->first_seq ||
         (origin->first_seq < mirror->first_seq && origin->first_ns > mirror->first_ns));
    bool ends_otherwise =
        origin->last_ns > 0 && mirror->last_ns > 0 &&
        (origin->last_seq == mirror->last_seq) != (origin->last_ns == mirror->last_ns);
    return origin->msgs > 0 && mirror->msgs > 0 && (starts_otherwise || ends_otherwise);
}

const char *removed_find_doubt(struct json_span origin_info, struct json_span mirror_info)
{
    struct copy_state origin, mirror;
    const struct stream_config config = stream_config_of(json_get(mirror_info, "config"));
    const char *doubt = copy_find_doubt(origin_info, mirror_info);
    if (doubt != NULL) {
        return doubt;
    }
    if (!is_plain_mirror(&config)) {
        return "it has a filter or a transform";
    }
    const struct stream_state own = stream_info_of(mirror_info).state;
    const struct stream_state of_origin = stream_info_of(origin_info).state;
    if (full_mirror_has_refused(&config, &own, &of_origin)) {
        return "it is full, and has refused messages. Run \"farshore setup --mirrors\", and "
               "delete it first unless that offers to replace it";
    }
    (void)copy_state_read(origin_info, &origin);
    (void)copy_state_read(mirror_info, &mirror);
    if (copy_is_compared(copy_read_compared(config.raw), origin.created_ns)) {
        return NULL;
    }
    if (copy_is_of_predecessor(&origin, &mirror) && !copy_has_restored_end(&origin, &mirror)) {
        return COPY_RECREATED;
    }
    return has_other_history(&origin, &mirror) ? OTHER_HISTORY : NULL;
}

/* ST_END if the meta leader knows no such stream. */
static enum fs_status read_stream(struct removed *self, bool is_origin, bool with_gaps,
                                  struct err *err)
{
    struct copy_scan *scan = &self->scan;
    struct copy_stream stream = is_origin ? scan->pair.origin : scan->pair.mirror;
    struct api_reply *info = is_origin ? &scan->origin_info : &scan->mirror_info;
    struct copy_state *state = is_origin ? &scan->origin : &scan->mirror;
    const char *body = with_gaps ? JSON_BODY(JSON_BOOL("deleted_details", true)) : NULL;
    TRY(copy_query(&scan->pair, JS_STREAM_INFO, stream, body, info, err));
    if (!copy_state_read(json_span_buf(&info->body), state) ||
        !stream_info_of(json_span_buf(&info->body)).is_led) {
        return err_set(err, ST_TIMEOUT, "%.255s has no leader", stream.name);
    }
    self->listed_gaps += with_gaps ? copy_count_gaps(state) : 0;
    return ST_OK;
}

static enum fs_status read_origin(struct removed *self, bool with_gaps, struct err *err)
{
    enum fs_status status = read_stream(self, true, with_gaps, err);
    const char *doubt = status == ST_OK
                            ? removed_find_doubt(json_span_buf(&self->scan.origin_info.body),
                                                 json_span_buf(&self->scan.mirror_info.body))
                            : NULL;
    return doubt != NULL ? err_set(err, ST_REFUSED, "%s", doubt) : status;
}

/* Each message that the mirror still lacks may replace one, so in such a stream lag explains nothing. */
static bool do_counts_differ(const struct copy_scan *scan, bool replaces)
{
    uint64_t lag = replaces ? 0 : scan->origin.last_seq - scan->mirror.last_seq;
    return scan->mirror.msgs + lag > scan->origin.msgs;
}

static enum fs_status await_mirror(struct removed *self, uint64_t seq, struct err *err)
{
    const struct copy_scan *scan = &self->scan;
    struct wait wait = wait_begin(WAIT_ERASE_CAUGHT_UP);
    while (scan->mirror.last_seq < seq) {
        if (!wait_retry(&wait)) {
            return err_set(err, ST_AGAIN, "it is behind its origin");
        }
        TRY(read_stream(self, false, false, err));
    }
    return ST_OK;
}

/* Without the list of its gaps, a stream is taken to have none. */
static void take_range(const struct copy_state *state, struct seq_set *out)
{
    if (state->msgs > 0) {
        seq_set_add(out, (struct seq_range){state->first_seq, state->last_seq, state->first_seq});
    }
}

/* A gap never fills. So if the listed ones explain the stream's count of messages, it has no others. */
static bool recall_sequences(const struct listed_gaps *listed, const struct copy_state *state,
                             struct seq_set *out)
{
    AUTO(seq_set_end) struct seq_set range = {0};
    if (listed->created_ns != state->created_ns || state->first_seq < listed->first_seq ||
        state->last_seq < listed->last_seq) {
        return false;
    }
    take_range(state, &range);
    seq_set_select(&listed->held, &range, true, listed->last_seq, out);
    uint64_t next = state->first_seq > listed->last_seq ? state->first_seq : listed->last_seq + 1;
    if (next <= state->last_seq) {
        seq_set_add(out, (struct seq_range){next, state->last_seq, next});
    }
    return !out->has_failed && out->total == state->msgs;
}

/* Bring `listed` up to the stream's state, with a request only if it has new gaps. */
static enum fs_status update_gaps(struct removed *self, bool is_origin, struct listed_gaps *listed,
                                  struct err *err)
{
    struct copy_scan *scan = &self->scan;
    const struct api_reply *info = is_origin ? &scan->origin_info : &scan->mirror_info;
    const struct copy_state *state = is_origin ? &scan->origin : &scan->mirror;
    AUTO(seq_set_end) struct seq_set held = {0};
    if (copy_count_gaps(state) == 0) {
        take_range(state, &held);
    } else if (!recall_sequences(listed, state, &held)) {
        seq_set_end(&held);
        TRY(is_origin ? read_origin(self, true, err) : read_stream(self, false, true, err));
        if (!seq_set_read(json_span_buf(&info->body), &held)) {
            return err_set(err, ST_AGAIN,
                           "a server listed gaps that contradict its count of messages");
        }
    }
    seq_set_end(&listed->held);
    *listed = (struct listed_gaps){held, state->created_ns, state->first_seq, state->last_seq};
    held = (struct seq_set){0};
    return ST_OK;
}

static enum fs_status compare(struct removed *self, struct removed_memory *memory, struct err *err)
{
    struct copy_scan *scan = &self->scan;
    const struct copy_pair *pair = &scan->pair;
    AUTO(seq_set_end) struct seq_set origin_range = {0};
    AUTO(seq_set_end) struct seq_set mirror_range = {0};
    bool replaces = stream_config_of(copy_config_of(&scan->origin_info)).replaces_messages;
    bool has_gaps = copy_count_gaps(&scan->origin) > 0 || copy_count_gaps(&scan->mirror) > 0;
    bool needs_gaps = has_gaps && do_counts_differ(scan, replaces);
    self->has_too_many_gaps = needs_gaps && !(copy_gaps_fit(pair, pair->origin, &scan->origin) &&
                                              copy_gaps_fit(pair, pair->mirror, &scan->mirror));
    bool lists = needs_gaps && !self->has_too_many_gaps;
    if (lists) {
        TRY(update_gaps(self, true, &memory->origin, err));
    }
    take_range(&scan->origin, &origin_range);
    const struct seq_set *origin = lists ? &memory->origin.held : &origin_range;
    self->last_held_seq = origin->count > 0 ? origin->ranges[origin->count - 1].last : 0;
    if (replaces) {
        TRY(await_mirror(self, self->last_held_seq, err));
    }
    if (lists) {
        TRY(update_gaps(self, false, &memory->mirror, err));
    }
    take_range(&scan->mirror, &mirror_range);
    const struct seq_set *mirror = lists ? &memory->mirror.held : &mirror_range;
    bool is_whole = lists || !has_gaps || scan->origin.msgs == 0;
    self->known_seq = is_whole ? scan->origin.last_seq : scan->origin.first_seq - 1;
    seq_set_select(mirror, origin, false, self->known_seq, &scan->excess);
    return ST_OK;
}

/* A JetStream domain that was rebuilt lacks its streams too. */
static enum fs_status take_all(struct removed *self, struct err *err)
{
    struct copy_scan *scan = &self->scan;
    const struct stream_config config = stream_config_of(copy_config_of(&scan->mirror_info));
    if (!stream_config_mirrors(&config, scan->pair.origin.name) || config.mirror.is_external) {
        return err_set(err, ST_REFUSED, "the deletion of its origin is not proved");
    }
    self->is_deleted = true;
    self->known_seq = scan->mirror.last_seq;
    take_range(&scan->mirror, &scan->excess);
    return ST_OK;
}

enum fs_status removed_read(const struct copy_pair *pair, struct removed_memory *memory,
                            struct removed *out, struct err *err)
{
    removed_end(out);
    out->scan.pair = *pair;
    enum fs_status status = read_stream(out, false, false, err);
    if (status == ST_OK) {
        status = read_origin(out, false, err);
        if (status == ST_END) {
            status = take_all(out, err);
        } else if (status == ST_OK) {
            status = compare(out, memory, err);
        }
    }
    if (status == ST_END) {
        return err_set(err, ST_AGAIN, "it or its origin was deleted just now");
    }
    return out->scan.excess.has_failed ? err_no_memory(err) : status;
}

void removed_memory_end(struct removed_memory *memory)
{
    seq_set_end(&memory->origin.held);
    seq_set_end(&memory->mirror.held);
    *memory = (struct removed_memory){0};
}

void removed_end(struct removed *removed)
{
    api_reply_end(&removed->scan.origin_info);
    api_reply_end(&removed->scan.mirror_info);
    seq_set_end(&removed->scan.excess);
    *removed = (struct removed){0};
}

int64_t removed_average_bytes(const struct removed *removed)
{
    const struct copy_scan *scan = &removed->scan;
    const struct stream_state mirror = stream_info_of(json_span_buf(&scan->mirror_info.body)).state;
    const struct stream_state origin = stream_info_of(json_span_buf(&scan->origin_info.body)).state;
    int64_t count = wide_signed(scan->excess.total);
    int64_t shared = wide_minus(wide_signed(mirror.messages), count);
    int64_t shared_bytes =
        wide_scale(wide_signed(origin.bytes), shared, wide_signed(origin.messages));
    int64_t bytes = wide_minus(wide_signed(mirror.bytes), shared_bytes);
    return wide_later(
        1, bytes > 0 ? wide_scale(bytes, 1, count)
                     : wide_scale(wide_signed(mirror.bytes), 1, wide_signed(mirror.messages)));
}

/*
 * frame_line.c - what one line of a frame means: its head, state, loss, events or end.
 *
 * Rules: outside data; texts are cleaned here or in core's decoder. A state line is handed on as it
 *        stands: whoever reads it cleans.
 * See:   docs/RECORDING.md section 3
 */
#include "frame_line.h"

#include <string.h>

#include "farshore/core/json_decode.h"

/* Its begin was handed over before: only what is new is of interest. */
static bool is_known(const struct frame_reader *reader)
{
    return reader->skip_events > 0 ||
           (reader->after_seq > 0 && reader->after_seq >= reader->head.first_seq);
}

/* ---- head ---- */

static void read_limits(struct json_reader *in, void *target)
{
    struct head_texts *texts = target;
    struct json_span limits = json_read_span(in);
    if (limits.text == NULL || limits.length >= sizeof(texts->limits)) {
        limits = json_span_text("{}");
    }
    memcpy(texts->limits, limits.text, limits.length);
    texts->limits[limits.length] = '\0';
}

static const struct json_field head_fields[] = {
    {"format", JSON_AS_I64(struct frame_reader, head.format)},
    {"number", JSON_AS_U64(struct frame_reader, head.number)},
    {"snapshot", JSON_AS_BOOL(struct frame_reader, head.has_snapshot)},
    {"snapshot_frame", JSON_AS_U64(struct frame_reader, head.snapshot_frame)},
    {"first_seq", JSON_AS_U64(struct frame_reader, head.first_seq)},
    {"mono_ns", JSON_AS_I64(struct frame_reader, head.mono_ns)},
    {"at_ns", JSON_AS_I64(struct frame_reader, head.at_ns)},
    {"program", JSON_AS_TEXT(struct frame_reader, head_texts.program)},
    {"version", JSON_AS_TEXT(struct frame_reader, head_texts.version)},
    {"context", JSON_AS_TEXT(struct frame_reader, head_texts.context)},
    {"config_sha256", JSON_AS_TEXT(struct frame_reader, head_texts.config_sha256)},
    {"mode", JSON_AS_TEXT(struct frame_reader, head_texts.mode)},
    {"host", JSON_AS_TEXT(struct frame_reader, head_texts.host)},
    {"prev_sha256", JSON_AS_TEXT(struct frame_reader, head_texts.prev_sha256)},
    {"prev_file",
     JSON_AS_MEMBERS({"name", JSON_AS_TEXT(struct frame_reader, head_texts.prev_file)})},
    {"limits", JSON_AS_CALL(read_limits), JSON_IN(struct frame_reader, head_texts)},
    {0},
};

void head_use_texts(struct recording_head *head, const struct head_texts *texts)
{
    head->program = texts->program;
    head->version = texts->version;
    head->context = texts->context;
    head->config_sha256 = texts->config_sha256;
    head->mode = texts->mode;
    head->host = texts->host;
    head->limits = texts->limits;
    head->prev_sha256 = texts->prev_sha256;
    head->prev_file = texts->prev_file;
}

static enum fs_status take_head(struct frame_reader *reader, struct json_reader *in,
                                const struct recording_handler *handler, struct err *err)
{
    if (reader->has_head) {
        return err_set(err, ST_CORRUPT, "a second head");
    }
    reader->head_texts = (struct head_texts){0};
    if (!json_read_members(in, head_fields, reader) || json_next(in) != JSON_END ||
        reader->head.format < 1) {
        return err_set(err, ST_CORRUPT, "a head that makes no sense");
    }
    head_use_texts(&reader->head, &reader->head_texts);
    reader->has_head = true;
    reader->last_seq = reader->head.first_seq > 0 ? reader->head.first_seq - 1 : 0;
    reader->last_mono_ns = reader->head.mono_ns;
    reader->last_at_ns = reader->head.at_ns;
    if (reader->head.has_snapshot) {
        event_delta_reset(reader->delta);
    }
    if (!is_known(reader) && handler->on_head != NULL &&
        !handler->on_head(handler->context, &reader->head)) {
        reader->is_stopped = true;
    }
    return ST_OK;
}

/* ---- the lines between ---- */

/* The members of a "state_end", "lost" or "end" line. */
struct short_line {
    char digest[32];
    uint64_t events;
    bool has_events;
};

static const struct json_field short_line_fields[] = {
    {"digest", JSON_AS_TEXT(struct short_line, digest)},
    {"events", JSON_AS_U64(struct short_line, events), JSON_SEEN(struct short_line, has_events)},
    {0},
};

static int hex_digit(char c)
{
    return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

static bool read_digest(const char *text, uint64_t *digest)
{
    *digest = 0;
    for (int i = 0; i < 16; i++) {
        int value = hex_digit(text[i]);
        if (value < 0) {
            return false;
        }
        *digest = *digest << 4 | (uint64_t)value;
    }
    return text[16] == '\0';
}

static enum fs_status take_state_end(struct frame_reader *reader, struct json_reader *in,
                                     const struct recording_handler *handler, struct err *err)
{
    struct short_line line = {0};
    uint64_t digest = 0;
    if (!json_read_members(in, short_line_fields, &line) || !read_digest(line.digest, &digest)) {
        return err_set(err, ST_CORRUPT, "the end of a state makes no sense");
    }
    if (!is_known(reader) && handler->on_state_end != NULL &&
        !handler->on_state_end(handler->context, digest)) {
        reader->is_stopped = true;
    }
    return ST_OK;
}

/* The number of "events" that the line names. */
static enum fs_status read_events(struct json_reader *in, uint64_t *events, struct err *err)
{
    struct short_line line = {0};
    bool is_read = json_read_members(in, short_line_fields, &line) && line.has_events;
    *events = line.events;
    return is_read ? ST_OK : err_set(err, ST_CORRUPT, "a count of events is missing");
}

static enum fs_status take_lost(struct frame_reader *reader, struct json_reader *in,
                                const struct recording_handler *handler, struct err *err)
{
    uint64_t events = 0;
    if (read_events(in, &events, err) != ST_OK) {
        return ST_CORRUPT;
    }
    reader->lost = reader->lost + events < events ? UINT64_MAX : reader->lost + events;
    if (!is_known(reader) && handler->on_lost != NULL &&
        !handler->on_lost(handler->context, events)) {
        reader->is_stopped = true;
    }
    return ST_OK;
}

static enum fs_status take_end(struct frame_reader *reader, struct json_reader *in, struct err *err)
{
    uint64_t events = 0;
    if (read_events(in, &events, err) != ST_OK) {
        return ST_CORRUPT;
    }
    reader->has_end = true;
    if (events != reader->events && reader->unknown_lines == 0) {
        return err_set(err, ST_CORRUPT, "it should hold %llu events and holds %llu",
                       (unsigned long long)events, (unsigned long long)reader->events);
    }
    return ST_OK;
}

static bool is_handed_over(const struct frame_reader *reader, const struct event *event)
{
    return event->seq <= reader->after_seq || reader->events <= reader->skip_events;
}

enum fs_status frame_line_go_on(struct frame_reader *reader,
                                const struct recording_handler *handler, struct err *err)
{
    struct err reason = {.status = ST_OK};
    enum fs_status status = ST_OK;
    struct event event;
    while (status == ST_OK && !reader->is_stopped) {
        status = event_delta_next(reader->delta, &event, reader->texts, &reason);
        if (status != ST_OK) {
            break;
        }
        reader->events++;
        reader->last_seq = event.seq;
        reader->last_mono_ns = event.mono_ns;
        reader->last_at_ns = event.at_ns;
        if (!is_handed_over(reader, &event) && handler->on_event != NULL &&
            !handler->on_event(handler->context, &event)) {
            reader->is_stopped = true;
        }
    }
    reader->is_in_line = status == ST_OK;
    if (status == ST_OK || status == ST_END) {
        return ST_OK;
    }
    return err_set(err, status == ST_NO_MEMORY ? ST_NO_MEMORY : ST_CORRUPT, "%s", reason.text);
}

static enum fs_status take_events(struct frame_reader *reader, const char *line, size_t length,
                                  const struct recording_handler *handler, struct err *err)
{
    struct err reason = {.status = ST_OK};
    enum fs_status status = event_delta_line(reader->delta, line, length, &reason);
    if (status == ST_UNSUPPORTED) {
        reader->unknown_lines++;
        reader->last_seq++;
        return ST_OK;
    }
    return status == ST_OK ? frame_line_go_on(reader, handler, err)
                           : err_set(err, ST_CORRUPT, "%s", reason.text);
}

/* What a line is, by the text of its type. */
enum line_kind {
    LINE_FRAME,
    LINE_STATE,
    LINE_STATE_END,
    LINE_LOST,
    LINE_END,
    LINE_EVENTS,
};

static const char *const own_names[LINE_EVENTS] = {"frame", "state", "state_end", "lost", "end"};

static enum line_kind kind_of(const struct json_reader *type)
{
    unsigned kind = 0;
    while (kind < LINE_EVENTS && !json_key_is(type, own_names[kind])) {
        kind++;
    }
    return (enum line_kind)kind;
}

/* Nearly all lines are of events, and begin as our writer begins them: no need to look deeper. */
static bool is_plainly_of_events(const char *line, size_t length)
{
    static const char begin[] = "{\"type\":\"";
    const size_t begin_bytes = sizeof(begin) - 1;
    if (length <= begin_bytes || memcmp(line, begin, begin_bytes) != 0) {
        return false;
    }
    for (size_t i = 0; i < LINE_EVENTS; i++) {
        if (line[begin_bytes] == own_names[i][0] || line[begin_bytes] == '\\') {
            return false; /* maybe one of ours */
        }
    }
    return true;
}

static enum fs_status take_state(struct frame_reader *reader, const char *line, size_t length,
                                 const struct recording_handler *handler)
{
    if (!is_known(reader) && handler->on_state != NULL &&
        !handler->on_state(handler->context, line, length)) {
        reader->is_stopped = true;
    }
    return ST_OK;
}

enum fs_status frame_line_take(struct frame_reader *reader, const char *line, size_t length,
                               const struct recording_handler *handler, struct err *err)
{
    struct json_reader in;
    if (reader->has_head && !reader->has_end && is_plainly_of_events(line, length)) {
        return take_events(reader, line, length, handler, err);
    }
    json_begin(&in, line, length);
    if (json_next(&in) != JSON_OBJECT || !json_key(&in) || !json_key_is(&in, "type") ||
        json_next(&in) != JSON_STRING) {
        return err_set(err, ST_CORRUPT, "a line that is no JSON object with a type");
    }
    enum line_kind kind = kind_of(&in);
    if (kind != LINE_FRAME && !reader->has_head) {
        return err_set(err, ST_CORRUPT, "its first line is no head");
    }
    if (kind != LINE_FRAME && reader->has_end) {
        return err_set(err, ST_CORRUPT, "lines stand behind its end");
    }
    switch (kind) {
    case LINE_FRAME:
        return take_head(reader, &in, handler, err);
    case LINE_STATE:
        return take_state(reader, line, length, handler);
    case LINE_STATE_END:
        return take_state_end(reader, &in, handler, err);
    case LINE_LOST:
        return take_lost(reader, &in, handler, err);
    case LINE_END:
        return take_end(reader, &in, err);
    case LINE_EVENTS:
        break;
    }
    return take_events(reader, line, length, handler, err);
}

/*
 * delta_read.c - lines that leave out what has not changed, to events.
 *
 * How:   members are decoded as event_codec.c does; what is missing comes from the last event of
 *        the kind. A run is walked element by element, without any name being looked up.
 * Rules: outside data: every number is checked, nothing is asserted. Sums wrap.
 * See:   docs/develop/stored-formats.md "Recording"; tests/fuzz/fuzz_core_event_delta.c
 */
#include <string.h>

#include "delta_impl.h"
#include "farshore/core/events/event_delta.h"

struct parts {
    struct event *event;
    const struct event_info *info;
    struct event_texts *texts;
    uint64_t seen; /* one bit a field */
    bool has_seq, has_mono, has_at;
    int64_t after_ms;
    int64_t moves[DELTA_FIELDS];
};

/* ---- what a line left out ---- */

static void fill_stamps(const struct event_delta *delta, struct parts *parts)
{
    struct event *event = parts->event;
    if (!parts->has_seq) {
        event->seq = delta->has_stamps ? delta->seq + 1 : 0;
    }
    if (!parts->has_mono) {
        event->mono_ns = (int64_t)((uint64_t)delta->mono_ns + (uint64_t)parts->after_ms * DELTA_MS);
    }
    if (!parts->has_at) {
        event->at_ns =
            (int64_t)((uint64_t)event->mono_ns + delta_apart(delta->at_ns, delta->mono_ns));
    }
}

/* One field; its text stays the record's. */
static void fill_field(const struct delta_record *record, struct event *event,
                       const struct event_field *field, int64_t steps)
{
    const char *from = (const char *)&record->event + field->offset;
    char *to = (char *)event + field->offset;
    if (field->step == 0) {
        size_t bytes = field->kind == FIELD_TEXT ? sizeof(char *) : delta_value_bytes(field);
        memcpy(to, from, bytes);
        return;
    }
    uint64_t number =
        delta_expected(record, field, event->mono_ns) + (uint64_t)steps * (uint64_t)field->step;
    memcpy(to, &number, sizeof(number));
}

static enum fs_status fill_fields(const struct delta_pair *pair, struct parts *parts,
                                  struct err *err)
{
    size_t move = 0;
    for (size_t i = 0; i < parts->info->field_count; i++) {
        const struct event_field *field = &parts->info->fields[i];
        const struct delta_record *record = delta_record_of(pair, field);
        bool is_key = field->part == FIELD_KEY || field->part == FIELD_TELLER;
        int64_t steps = field->step != 0 ? parts->moves[move++] : 0;
        if ((parts->seen >> i & 1) != 0 || record == NULL) {
            continue;
        }
        if (!is_key && (record->unkept >> i & 1) != 0) {
            return err_set(err, ST_INVALID, "%s.%s is omitted and has no earlier value",
                           parts->info->name, field->name);
        }
        fill_field(record, parts->event, field, steps);
    }
    return ST_OK;
}

static enum fs_status complete(struct event_delta *delta, const struct delta_pair *pair,
                               struct parts *parts, struct err *err)
{
    fill_stamps(delta, parts);
    TRY(fill_fields(pair, parts, err));
    enum fs_status status = delta_store(delta, parts->event, pair);
    return status == ST_OK ? ST_OK : err_set(err, status, "no memory");
}

/* ---- a line of members ---- */

/* The reader is inside the array. Extra numbers come from a newer version and are skipped. */
static bool take_moves(struct json_reader *in, int64_t moves[DELTA_FIELDS])
{
    enum json_token token;
    size_t count = 0;
    while (json_element(in, &token)) {
        if (count < DELTA_FIELDS &&
            (token != JSON_NUMBER || !json_token_i64(in, &moves[count++]))) {
            return false;
        }
        json_skip_rest(in, token);
    }
    return !in->has_failed;
}

/* False when the key is none of those that every line may have. */
static bool take_common(struct json_reader *in, struct parts *parts, bool *is_valid)
{
    if (json_key_is(in, "seq")) {
        *is_valid = parts->has_seq = json_read_u64(in, &parts->event->seq);
    } else if (json_key_is(in, "mono_ns")) {
        *is_valid = parts->has_mono = json_read_i64(in, &parts->event->mono_ns);
    } else if (json_key_is(in, "at_ns")) {
        *is_valid = parts->has_at = json_read_i64(in, &parts->event->at_ns);
    } else if (json_key_is(in, "after_ms")) {
        *is_valid = json_read_i64(in, &parts->after_ms);
    } else if (json_key_is(in, "by")) {
        *is_valid = json_enter_array(in) && take_moves(in, parts->moves);
    } else {
        return false;
    }
    return true;
}

static enum fs_status take_members(struct json_reader *in, struct parts *parts, struct err *err)
{
    json_next(in);
    while (json_key(in)) {
        bool is_valid = true;
        if (take_common(in, parts, &is_valid)) {
            if (!is_valid) {
                return err_set(err, ST_INVALID, "%s: a timestamp is not an integer",
                               parts->info->name);
            }
            continue;
        }
        const struct event_field *field = codec_find_field(in, parts->info);
        if (field == NULL) {
            json_skip(in); /* a newer program wrote it */
            continue;
        }
        TRY(codec_take_value(in, parts->event, field, parts->texts, err));
        parts->seen |= UINT64_C(1) << (field - parts->info->fields);
    }
    return !in->has_failed && json_next(in) == JSON_END
               ? ST_OK
               : err_set(err, ST_INVALID, "invalid JSON in %s", parts->info->name);
}

static enum fs_status read_members(struct event_delta *delta, struct parts *parts, struct err *err)
{
    struct json_reader in;
    json_begin(&in, delta->line, delta->length);
    delta->is_done = true;
    TRY(take_members(&in, parts, err));
    struct delta_pair pair = delta_find(delta, parts->event);
    return complete(delta, &pair, parts, err);
}

/* ---- a run ---- */

/* What comes next in a run. */
enum element {
    ELEMENT_BAD,
    ELEMENT_END,
    ELEMENT_STEP, /* time passed, or the next event's kind was named */
    ELEMENT_EVENT,
};

static enum element take_element(struct event_delta *delta, struct parts *parts, uint64_t *kind)
{
    enum json_token token = JSON_ERROR;
    int64_t number = 0;
    if (!json_element(&delta->in, &token)) {
        return token == JSON_ARRAY_END && !delta->in.has_failed ? ELEMENT_END : ELEMENT_BAD;
    }
    if (token == JSON_ARRAY) {
        return take_moves(&delta->in, parts->moves) ? ELEMENT_EVENT : ELEMENT_BAD;
    }
    if (token != JSON_NUMBER || !json_token_i64(&delta->in, &number)) {
        return ELEMENT_BAD;
    }
    if (number < 0) {
        parts->after_ms = (int64_t)((uint64_t)parts->after_ms - (uint64_t)number);
    } else if (number > 0) {
        *kind = (uint64_t)number;
    }
    return number == 0 ? ELEMENT_EVENT : ELEMENT_STEP;
}

static struct delta_record *shared_of(const struct event_delta *delta, struct delta_record *own)
{
    if (own->shared == NULL) {
        own->shared = delta_find(delta, &own->event).shared;
    }
    return own->shared;
}

/* Fast path: apply numeric deltas to the cached records. Returns false, and changes nothing, if the
 * records lack a field. */
static bool move_records(struct event_delta *delta, const struct delta_pair *pair,
                         struct parts *parts)
{
    struct event *event = parts->event;
    struct delta_record *shared = pair->shared != NULL ? pair->shared : pair->own;
    size_t move = 0;
    /* Once the cache is full, there may be no shared record. */
    if ((pair->own->unkept | shared->unkept) != 0 ||
        (pair->shared == NULL && delta_has_shared(parts->info))) {
        return false;
    }
    *event = pair->own->event;
    fill_stamps(delta, parts);
    for (size_t i = 0; i < parts->info->field_count; i++) {
        const struct event_field *field = &parts->info->fields[i];
        struct delta_record *record = field->part == FIELD_SHARED ? shared : pair->own;
        if (field->step != 0) {
            fill_field(record, event, field, parts->moves[move++]);
            memcpy((char *)&record->event + field->offset, (const char *)event + field->offset,
                   sizeof(int64_t));
        } else if (field->part == FIELD_SHARED) {
            fill_field(record, event, field, 0);
        }
    }
    pair->own->event.mono_ns = event->mono_ns;
    shared->event.mono_ns = event->mono_ns;
    delta_follow(delta, parts->info, pair->own);
    delta_stamp(delta, event);
    return true;
}

static enum fs_status read_run(struct event_delta *delta, struct parts *parts, struct err *err)
{
    struct delta_pair pair = {.own = delta->last != NULL ? delta->last->next : NULL};
    uint64_t kind = 0;
    enum element element = take_element(delta, parts, &kind);
    while (element == ELEMENT_STEP) {
        element = take_element(delta, parts, &kind);
    }
    delta->is_done = true;
    if (element == ELEMENT_END) {
        return ST_END;
    }
    pair.own = kind != 0 ? delta_kinds_numbered(&delta->kinds, kind) : pair.own;
    if (element == ELEMENT_BAD || pair.own == NULL || pair.own->event.type != parts->event->type) {
        return err_set(err, ST_INVALID, "a run of %s events is invalid or has an unknown kind",
                       parts->info->name);
    }
    pair.shared = shared_of(delta, pair.own);
    enum fs_status status =
        move_records(delta, &pair, parts) ? ST_OK : complete(delta, &pair, parts, err);
    delta->is_done = status != ST_OK;
    return status;
}

/* ---- lines ---- */

/* Place the reader inside "of"; false when the line has none. */
static bool enter_run(struct event_delta *delta)
{
    json_begin(&delta->in, delta->line, delta->length);
    if (json_next(&delta->in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&delta->in)) {
        if (json_key_is(&delta->in, "of")) {
            return json_enter_array(&delta->in);
        }
        if (!json_key_is(&delta->in, "type")) {
            return false;
        }
        json_skip(&delta->in);
    }
    return false;
}

static bool find_type(const char *name, size_t length, enum event_type *type)
{
    for (unsigned i = 0; i < EVENT_TYPES; i++) {
        const char *known = event_info((enum event_type)i)->name;
        if (known[0] == name[0] && strlen(known) == length && memcmp(known, name, length) == 0) {
            *type = (enum event_type)i;
            return true;
        }
    }
    return false;
}

/* Fast path for a run as our writer prints it: {"type":"tick","of":[…]}. False for other lines. */
static bool begin_plain_run(struct event_delta *delta)
{
    static const char before[] = "{\"type\":\"";
    static const char after[] = "\",\"of\":";
    const size_t head = sizeof(before) - 1;
    const size_t middle = sizeof(after) - 1;
    if (delta->length <= head || memcmp(delta->line, before, head) != 0) {
        return false;
    }
    const char *name = delta->line + head;
    const char *end = memchr(name, '"', delta->length - head);
    size_t left = end != NULL ? delta->length - (size_t)(end - delta->line) : 0;
    if (left <= middle || memcmp(end, after, middle) != 0 || end == name ||
        !find_type(name, (size_t)(end - name), &delta->type)) {
        return false;
    }
    json_begin(&delta->in, end + middle, left - middle);
    return json_next(&delta->in) == JSON_ARRAY;
}

/* A line of an unknown type is one event, whose stamps are the base for the next event. */
static enum fs_status skip_unknown_event(struct event_delta *delta, struct err *err)
{
    struct event event = {.type = EVENT_TYPES};
    struct parts parts = {.event = &event};
    struct json_reader in;
    bool is_valid = true;
    json_begin(&in, delta->line, delta->length);
    if (json_next(&in) != JSON_OBJECT) {
        return ST_INVALID;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "by") || !take_common(&in, &parts, &is_valid)) {
            json_skip(&in);
        }
    }
    if (!is_valid || in.has_failed || json_next(&in) != JSON_END) {
        return ST_INVALID;
    }
    fill_stamps(delta, &parts);
    delta_stamp(delta, &event);
    err_reset(err);
    return err_set(err, ST_UNSUPPORTED, "unknown event type");
}

enum fs_status event_delta_line(struct event_delta *delta, const char *line, size_t length,
                                struct err *err)
{
    delta->line = line;
    delta->length = length;
    delta->is_run = begin_plain_run(delta);
    delta->is_done = !delta->is_run;
    if (delta->is_run) {
        return ST_OK;
    }
    if (!codec_find_type(line, length, &delta->type, err)) {
        return codec_has_type(line, length) ? skip_unknown_event(delta, err) : ST_INVALID;
    }
    delta->is_run = enter_run(delta);
    delta->is_done = false;
    return ST_OK;
}

enum fs_status event_delta_next(struct event_delta *delta, struct event *event,
                                struct event_texts *texts, struct err *err)
{
    struct parts parts = {.event = event, .info = event_info(delta->type), .texts = texts};
    if (delta->is_done) {
        return ST_END;
    }
    memset(event, 0, sizeof(*event));
    texts->used = 0;
    event->type = delta->type;
    return delta->is_run ? read_run(delta, &parts, err) : read_members(delta, &parts, err);
}

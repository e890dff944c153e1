/*
 * journal_read.c - parse a run's journal, even one that ends in the middle of a line.
 *
 * Why:   after a crash, only the file shows what was done.
 * How:   read line by line while the hash chain holds. Bytes after the last newline are a torn
 *        line; it was never synced, so no request was sent for it. A complete line with a wrong
 *        hash is corruption: reading stops there, and NOT STARTED steps become UNSURE.
 * Rules: a step is DONE only if an OK outcome follows all of its requests, apart from those that
 *        change nothing.
 * See:   docs/develop/stored-formats.md "Journal"
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "journal_line.h"
#include "journal_text.h"

#define BYTES_MOST ((size_t)256 << 20)
#define LINE_BYTES_MOST ((size_t)64 << 20) /* the first line has the whole plan */
#define STEPS_MOST 100000
#define OPEN_MOST 1024 /* an answer this many requests late is ignored */

/* ---- the first line ---- */

/* Copy the text of the current key into a struct, if the table has that key. */
static void read_member(struct json_reader *in, void *thing, const struct journal_member *members,
                        size_t count, void **blocks)
{
    for (size_t i = 0; i < count; i++) {
        if (json_key_is(in, members[i].name)) {
            const char *text = journal_text(in, members[i].is_raw, blocks);
            memcpy((char *)thing + members[i].offset, &text, sizeof(text));
            return;
        }
    }
}

struct begin {
    struct journal_state *logged;
    uint64_t format;
    int64_t at_ns;
    bool has_steps;
    size_t capacity;       /* of logged->steps */
    struct plan_step step; /* being read */
    char kind[16];         /* of that step */
};

static void read_head_text(struct json_reader *in, void *target)
{
    struct journal_state *logged = ((struct begin *)target)->logged;
    read_member(in, &logged->head, journal_head_members, journal_head_member_count,
                &logged->blocks);
}

static void read_step_text(struct json_reader *in, void *target)
{
    struct begin *begin = target;
    read_member(in, &begin->step, journal_step_members, journal_step_member_count,
                &begin->logged->blocks);
}

static void read_step_value(struct json_reader *in, void *target)
{
    struct begin *begin = target;
    struct plan_step *step = &begin->step;
    const char *name = journal_token(in, false, &begin->logged->blocks);
    const char *json = journal_text(in, true, &begin->logged->blocks);
    if (step->value_count < PLAN_VALUES_MOST && name != NULL && json != NULL) {
        step->values[step->value_count++] = (struct plan_value){name, json};
    }
}

static bool find_kind(const char *name, enum plan_kind *out)
{
    for (size_t i = 0; i < names_plan_kind.count; i++) {
        if (strcmp(names_plan_kind.words[i], name) == 0) {
            *out = (enum plan_kind)i;
            return true;
        }
    }
    return false;
}

static bool add_step(struct begin *begin)
{
    struct journal_state *logged = begin->logged;
    if (logged->step_count == begin->capacity) {
        begin->capacity = begin->capacity == 0 ? 16 : begin->capacity * 2;
        struct journal_step *more = realloc(logged->steps, begin->capacity * sizeof(*more));
        if (more == NULL) {
            return false;
        }
        logged->steps = more;
    }
    struct plan_step *step = &begin->step;
    if (step->kind == DO_MOVE && step->link_to == NULL && step->copy.replicas > 0) {
        step->link_to = step->expect; /* journals before 0.7.0 have only the move's size */
        step->link_bytes = wide_scale(wide_count(step->copy.bytes), step->copy.replicas, 1);
    }
    logged->steps[logged->step_count++] =
        (struct journal_step){.plan = begin->step, .state = STEP_NOT_STARTED};
    return true;
}

/* A step without an id, or of an unknown kind, fails the whole line. */
static void read_step(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"kind", JSON_AS_TEXT(struct begin, kind)},
        {"is_read", JSON_AS_BOOL(struct begin, step.is_read)},
        {"replicas", JSON_AS_I64(struct begin, step.copy.replicas)},
        {"bytes", JSON_AS_I64(struct begin, step.copy.bytes)},
        {"messages", JSON_AS_I64(struct begin, step.copy.messages)},
        {"link_bytes", JSON_AS_I64(struct begin, step.link_bytes)},
        {"values", JSON_AS_MAP(read_step_value)},
        {JSON_AS_CALL(read_step_text)},
    };
    struct begin *begin = target;
    if (begin->has_steps) {
        return; /* only the first list counts */
    }
    begin->step = (struct plan_step){0};
    begin->kind[0] = '\0';
    in->has_failed = !json_read_object(in, fields, begin) || begin->step.id == NULL ||
                     !find_kind(begin->kind, &begin->step.kind) ||
                     begin->logged->step_count == STEPS_MOST || !add_step(begin);
}

static bool read_begin(struct journal_state *logged, struct json_span line)
{
    static const struct json_field fields[] = {
        {"at", JSON_AS_TIME(struct begin, at_ns)},
        {"format", JSON_AS_U64(struct begin, format)},
        {"steps", JSON_AS_EACH(read_step), JSON_SEEN(struct begin, has_steps)},
        {JSON_AS_CALL(read_head_text)},
    };
    struct begin begin = {.logged = logged};
    bool is_whole = json_decode(line, fields, &begin);
    logged->begun_at_ns = logged->last_at_ns = begin.at_ns;
    return is_whole && begin.has_steps && begin.format == JOURNAL_FORMAT &&
           logged->head.run != NULL && logged->head.verb != NULL;
}

/* ---- the other lines ---- */

/* A string that is copied into the journal state's blocks. */
struct line_text {
    const char *text;
    bool is_raw;
    void **blocks;
};

/* One line's members, of whatever kind. */
struct line {
    char kind[16];
    struct line_text step, name, value, text, counts;
    char result[16], outcome[16];
    uint64_t epoch, request;
    int64_t code, at_ns, took_ms;
};

static void read_line_text(struct json_reader *in, void *target)
{
    struct line_text *out = target;
    out->text = journal_text(in, out->is_raw, out->blocks);
}

static const struct json_field line_fields[] = {
    {"at", JSON_AS_TIME(struct line, at_ns)},
    {"kind", JSON_AS_TEXT(struct line, kind)},
    {"result", JSON_AS_TEXT(struct line, result)},
    {"outcome", JSON_AS_TEXT(struct line, outcome)},
    {"step", JSON_AS_CALL(read_line_text), JSON_IN(struct line, step)},
    {"name", JSON_AS_CALL(read_line_text), JSON_IN(struct line, name)},
    {"value", JSON_AS_CALL(read_line_text), JSON_IN(struct line, value)},
    {"text", JSON_AS_CALL(read_line_text), JSON_IN(struct line, text)},
    {"counts", JSON_AS_CALL(read_line_text), JSON_IN(struct line, counts)},
    {"epoch", JSON_AS_U64(struct line, epoch)},
    {"request", JSON_AS_U64(struct line, request)},
    {"code", JSON_AS_I64(struct line, code)},
    {"ms", JSON_AS_I64(struct line, took_ms)},
    {0},
};

/* A request without an answer so far. */
struct open_request {
    uint64_t number;
    struct journal_step *step;
};

/* Parser state that carries over from line to line. */
struct parser {
    struct open_request open[OPEN_MOST]; /* indexed by number % OPEN_MOST */
    size_t last_step;                    /* the step that the previous line named */
};

/* Lines follow the plan's order roughly, so the search goes outwards from the last one. */
static struct journal_step *find_step(struct journal_state *logged, struct parser *parser,
                                      const char *id)
{
    size_t count = logged->step_count;
    for (size_t i = 0; id != NULL && i < count; i++) {
        size_t at = (parser->last_step + (i % 2 == 1 ? (i + 1) / 2 : count - i / 2)) % count;
        if (strcmp(logged->steps[at].plan.id, id) == 0) {
            parser->last_step = at;
            return &logged->steps[at];
        }
    }
    return NULL;
}

static void take_answer(struct journal_step *step, const struct line *line)
{
    if (strcmp(line->outcome, "REFUSED") == 0 && step->refused < step->sent) {
        step->refused++;
        step->state = step->refused == step->sent ? STEP_NOT_STARTED : STEP_UNSURE;
    }
    step->code = line->code;
    step->text = line->text.text;
}

static void take_outcome(struct journal_step *step, const struct line *line)
{
    if (strcmp(line->outcome, "OK") == 0) {
        step->state = STEP_DONE;
    } else if (step->sent > step->refused || strcmp(line->outcome, "UNKNOWN") == 0) {
        step->state = STEP_UNSURE;
    }
    step->code = line->code;
    step->text = line->text.text;
    step->counts = line->counts.text;
    step->failures = step->state == STEP_DONE ? 0 : step->failures + 1;
    step->took_ms = line->took_ms;
    step->ended_at_ns = line->at_ns;
}

/* A later value of the same name replaces the earlier one. */
static void take_value(struct journal_step *step, const struct line *line)
{
    size_t at = 0;
    if (strcmp(line->name.text, JOURNAL_UNDONE) == 0) {
        *step = (struct journal_step){
            .plan = step->plan, .state = STEP_NOT_STARTED, .undone_at_ns = line->at_ns};
        return;
    }
    while (at < step->value_count && strcmp(step->values[at].name, line->name.text) != 0) {
        at++;
    }
    if (at < PLAN_VALUES_MOST) {
        step->values[at] = (struct journal_value){line->name.text, line->value.text};
        step->value_count = at == step->value_count ? at + 1 : step->value_count;
    }
}

/* A proof is a no-op that is resent before a delete, so resending does not make it UNSURE. */
static bool is_settled(const struct journal_step *step)
{
    return step->plan.kind == DO_PROVE && step->state == STEP_DONE;
}

static void take_line(struct journal_state *logged, struct parser *parser, const struct line *line)
{
    struct journal_step *step = find_step(logged, parser, line->step.text);
    struct open_request *asked = &parser->open[line->request % OPEN_MOST];
    logged->last_at_ns = line->at_ns != 0 ? line->at_ns : logged->last_at_ns;
    if (strcmp(line->kind, "intent") == 0) {
        logged->epoch = line->epoch;
        *asked =
            (struct open_request){line->request, step != NULL && !is_settled(step) ? step : NULL};
        if (step != NULL) {
            step->sent++;
            step->state = asked->step != NULL ? STEP_UNSURE : step->state;
        }
    } else if (strcmp(line->kind, "answer") == 0 && asked->step != NULL &&
               asked->number == line->request) {
        take_answer(asked->step, line);
        asked->step = NULL;
    } else if (strcmp(line->kind, "outcome") == 0 && step != NULL) {
        take_outcome(step, line);
    } else if (strcmp(line->kind, "value") == 0 && step != NULL && line->name.text != NULL &&
               line->value.text != NULL) {
        take_value(step, line);
    } else if (strcmp(line->kind, "end") == 0) {
        logged->state = strcmp(line->result, "DONE") == 0 ? RUN_DONE : RUN_STOPPED;
        logged->text = line->text.text;
        logged->counts = line->counts.text;
    }
}

static bool read_line(struct journal_state *logged, struct parser *parser, const char *text,
                      size_t length)
{
    if (!journal_check_seal(logged->chain, text, length)) {
        return false;
    }
    if (logged->lines == 0) {
        return read_begin(logged, json_span(text, length));
    }
    const struct line_text clean = {.blocks = &logged->blocks};
    struct line line = {.step = clean,
                        .name = clean,
                        .text = clean,
                        .counts = clean,
                        .value = {.is_raw = true, .blocks = &logged->blocks}};
    if (!json_decode(json_span(text, length), line_fields, &line)) {
        return false;
    }
    take_line(logged, parser, &line);
    return true;
}

static void mark_broken(struct journal_state *logged)
{
    logged->broken_line = logged->lines + 1;
    for (size_t i = 0; i < logged->step_count; i++) {
        struct journal_step *step = &logged->steps[i];
        step->state = step->state == STEP_NOT_STARTED ? STEP_UNSURE : step->state;
    }
}

enum fs_status journal_parse(const char *text, size_t length, struct journal_state **out,
                             struct err *err)
{
    struct parser parser = {0};
    if (memchr(text, '\n', length) == NULL) {
        return err_set(err, ST_NOT_FOUND, "the journal ends in its first line: nothing was sent");
    }
    struct journal_state *logged = calloc(1, sizeof(*logged));
    if (logged == NULL) {
        return err_set(err, ST_NO_MEMORY, "journal: out of memory");
    }
    memcpy(logged->chain, JOURNAL_CHAIN_START, sizeof(logged->chain));
    for (size_t at = 0; at < length;) {
        const char *end = memchr(text + at, '\n', length - at);
        if (end == NULL) {
            logged->torn_bytes = length - at;
            break;
        }
        size_t count = (size_t)(end - text) - at;
        if (!read_line(logged, &parser, text + at, count)) {
            mark_broken(logged);
            break;
        }
        at += count + 1;
        logged->lines++;
        logged->good_bytes = at;
    }
    if (logged->lines == 0) {
        journal_state_free(logged);
        return err_set(err, ST_CORRUPT,
                       "the file is not a run journal, or its first line is damaged");
    }
    *out = logged;
    return ST_OK;
}

/* This takes no memory, whatever the file holds. */
static bool has_long_line(const char *path)
{
    size_t length = 0;
    AUTO(fclose_at) FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    for (int byte = 0; length <= LINE_BYTES_MOST && (byte = getc_unlocked(file)) != EOF;) {
        length = byte == '\n' ? 0 : length + 1;
    }
    return length > LINE_BYTES_MOST;
}

enum fs_status journal_read(const char *path, struct journal_state **out, struct err *err)
{
    struct stat info;
    size_t bytes = stat(path, &info) == 0 ? (size_t)info.st_size : 0;
    bool is_too_large = bytes > BYTES_MOST;
    if (!is_too_large && bytes > LINE_BYTES_MOST && has_long_line(path)) {
        return err_set(err, ST_NO_MEMORY, "journal %s: a line is longer than the limit of %zu MiB",
                       path, LINE_BYTES_MOST >> 20);
    }
    TEXT_BUF(text);
    enum fs_status status =
        is_too_large ? ST_FULL : file_read(path, FILE_ANY, BYTES_MOST, &text, NULL);
    if (status == ST_OK) {
        TRY(journal_parse(text.text, text.length, out, err));
    } else if (status == ST_FULL) {
        status = err_set(err, ST_NO_MEMORY, "journal %s: larger than the limit of %zu MiB", path,
                         BYTES_MOST >> 20);
    } else {
        status =
            err_set_errno(err, errno == ENOENT ? ST_NOT_FOUND : ST_IO, errno, "journal %s", path);
    }
    return status;
}

void journal_state_free(struct journal_state *logged)
{
    if (logged != NULL) {
        journal_texts_free(logged->blocks);
        free(logged->steps);
        free(logged);
    }
}

/*
 * journal_read.c - a run's journal read back, also one that ends in the middle of a line.
 *
 * Why:   after a crash the file alone says what was done.
 * How:   line by line while the chain holds. What stands behind the last newline is torn: its line
 *        was never synced, so nothing was sent for it. A whole line whose hash is wrong is damage:
 *        reading ends there, and no step is called NOT STARTED any more.
 * Rules: a step is DONE only by an outcome behind all of its requests, but for those that change nothing.
 * See:   docs/JOURNAL.md
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/json.h"
#include "journal_line.h"
#include "journal_text.h"

#define BYTES_MOST ((off_t)256 << 20)
#define STEPS_MOST 100000

/* One line's members, of whatever kind. */
struct line {
    char kind[16];
    const char *step, *name, *value, *text;
    char result[16], outcome[16];
    uint64_t request, epoch;
    int64_t code, at_ns;
};

static bool read_members(struct json_reader *in, void *thing, const struct journal_member *members,
                         size_t count, void **blocks)
{
    for (size_t i = 0; i < count; i++) {
        if (json_key_is(in, members[i].name)) {
            const char *text = journal_text(in, members[i].is_raw, blocks);
            memcpy((char *)thing + members[i].offset, &text, sizeof(text));
            return true;
        }
    }
    return false;
}

static bool read_kind(struct json_reader *in, enum plan_kind *out)
{
    char word[16];
    if (!json_read_text(in, word, sizeof(word))) {
        return false;
    }
    for (size_t i = 0; i < names_plan_kind.count; i++) {
        if (strcmp(names_plan_kind.words[i], word) == 0) {
            *out = (enum plan_kind)i;
            return true;
        }
    }
    return false;
}

static void read_values(struct json_reader *in, struct plan_step *step, void **blocks)
{
    if (!json_enter_object(in)) {
        return;
    }
    while (json_key(in)) {
        const char *name = journal_token(in, false, blocks);
        const char *json = journal_text(in, true, blocks);
        if (step->value_count < PLAN_VALUES_MOST && name != NULL && json != NULL) {
            step->values[step->value_count++] = (struct plan_value){name, json};
        }
    }
}

/* The step whose object was just entered; false when it says no kind that we know, or no id. */
static bool read_step(struct json_reader *in, struct plan_step *step, void **blocks)
{
    bool has_kind = false;
    while (json_key(in)) {
        if (json_key_is(in, "kind")) {
            has_kind = read_kind(in, &step->kind);
        } else if (json_key_is(in, "is_read")) {
            (void)json_read_bool(in, &step->is_read);
        } else if (json_key_is(in, "values")) {
            read_values(in, step, blocks);
        } else if (!read_members(in, step, journal_step_members, journal_step_member_count,
                                 blocks)) {
            (void)json_skip(in);
        }
    }
    return has_kind && step->id != NULL;
}

static bool read_steps(struct json_reader *in, struct journal_story *story)
{
    enum json_token token = JSON_ERROR;
    size_t room = 0;
    if (story->steps != NULL || !json_enter_array(in)) {
        return false; /* they are told once */
    }
    story->step_count = 0;
    while (json_element(in, &token)) {
        if (token != JSON_OBJECT || story->step_count == STEPS_MOST) {
            return false;
        }
        if (story->steps == NULL || story->step_count == room) {
            room = room == 0 ? 16 : room * 2;
            struct journal_step *more = realloc(story->steps, room * sizeof(*more));
            if (more == NULL) {
                return false;
            }
            story->steps = more;
        }
        struct journal_step *step = &story->steps[story->step_count++];
        *step = (struct journal_step){.state = STEP_NOT_STARTED};
        if (!read_step(in, &step->plan, &story->blocks)) {
            return false;
        }
    }
    return !in->has_failed;
}

/* The first line. */
static bool read_begin(struct journal_story *story, const char *text, size_t length)
{
    struct json_reader in;
    char word[DURATION_TEXT_BYTES] = "";
    uint64_t format = 0;
    bool has_steps = false;
    json_begin(&in, text, length);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "at")) {
            (void)json_read_text(&in, word, sizeof(word));
            (void)time_parse_rfc3339(word, strlen(word), &story->begun_at_ns);
        } else if (json_key_is(&in, "format")) {
            (void)json_read_u64(&in, &format);
        } else if (json_key_is(&in, "steps") && story->steps == NULL) {
            has_steps = read_steps(&in, story);
        } else if (!read_members(&in, &story->head, journal_head_members, journal_head_member_count,
                                 &story->blocks)) {
            (void)json_skip(&in);
        }
    }
    story->last_at_ns = story->begun_at_ns;
    return !in.has_failed && has_steps && format == JOURNAL_FORMAT && story->head.run != NULL &&
           story->head.verb != NULL;
}

static void read_word(struct json_reader *in, struct line *line, void **blocks)
{
    char at[DURATION_TEXT_BYTES] = "";
    if (json_key_is(in, "at")) {
        (void)json_read_text(in, at, sizeof(at));
        (void)time_parse_rfc3339(at, strlen(at), &line->at_ns);
    } else if (json_key_is(in, "kind")) {
        (void)json_read_text(in, line->kind, sizeof(line->kind));
    } else if (json_key_is(in, "result")) {
        (void)json_read_text(in, line->result, sizeof(line->result));
    } else if (json_key_is(in, "outcome")) {
        (void)json_read_text(in, line->outcome, sizeof(line->outcome));
    } else if (json_key_is(in, "step")) {
        line->step = journal_text(in, false, blocks);
    } else if (json_key_is(in, "name")) {
        line->name = journal_text(in, false, blocks);
    } else if (json_key_is(in, "value")) {
        line->value = journal_text(in, true, blocks);
    } else if (json_key_is(in, "text")) {
        line->text = journal_text(in, false, blocks);
    } else if (json_key_is(in, "request")) {
        (void)json_read_u64(in, &line->request);
    } else if (json_key_is(in, "epoch")) {
        (void)json_read_u64(in, &line->epoch);
    } else if (json_key_is(in, "code")) {
        (void)json_read_i64(in, &line->code);
    } else {
        (void)json_skip(in);
    }
}

static struct journal_step *find_step(struct journal_story *story, const char *id)
{
    for (size_t i = 0; id != NULL && i < story->step_count; i++) {
        if (strcmp(story->steps[i].plan.id, id) == 0) {
            return &story->steps[i];
        }
    }
    return NULL;
}

/* An answer names its request alone; requests go out one by one, so its step is the last one's. */
static void take_answer(struct journal_step *step, const struct line *line)
{
    if (strcmp(line->outcome, "REFUSED") == 0 && step->refused < step->sent) {
        step->refused++;
        step->state = step->refused == step->sent ? STEP_NOT_STARTED : STEP_UNSURE;
    }
    step->code = line->code;
    step->text = line->text;
}

static void take_outcome(struct journal_step *step, const struct line *line)
{
    if (strcmp(line->outcome, "OK") == 0) {
        step->state = STEP_DONE;
    } else if (step->sent > step->refused || strcmp(line->outcome, "UNKNOWN") == 0) {
        step->state = STEP_UNSURE;
    }
    step->code = line->code;
    step->text = line->text;
}

/* Read again, it counts as it was read last. */
static void take_value(struct journal_step *step, const struct line *line)
{
    size_t at = 0;
    if (strcmp(line->name, JOURNAL_UNDONE) == 0) {
        *step = (struct journal_step){.plan = step->plan, .state = STEP_NOT_STARTED};
        return;
    }
    while (at < step->value_count && strcmp(step->values[at].name, line->name) != 0) {
        at++;
    }
    if (at < PLAN_VALUES_MOST) {
        step->values[at] = (struct journal_value){line->name, line->value};
        step->value_count = at == step->value_count ? at + 1 : step->value_count;
    }
}

/* A proof changes nothing. Right before a delete it is sent once more: what came of the step stands. */
static bool is_settled(const struct journal_step *step)
{
    return step->plan.kind == DO_PROVE && step->state == STEP_DONE;
}

static void take_line(struct journal_story *story, struct journal_step **asked,
                      const struct line *line)
{
    struct journal_step *step = find_step(story, line->step);
    story->last_at_ns = line->at_ns != 0 ? line->at_ns : story->last_at_ns;
    if (strcmp(line->kind, "intent") == 0) {
        story->epoch = line->epoch;
        *asked = step != NULL && !is_settled(step) ? step : NULL;
        if (step != NULL) {
            step->sent++;
            step->state = *asked != NULL ? STEP_UNSURE : step->state;
        }
    } else if (strcmp(line->kind, "answer") == 0 && *asked != NULL) {
        take_answer(*asked, line);
    } else if (strcmp(line->kind, "outcome") == 0 && step != NULL) {
        take_outcome(step, line);
    } else if (strcmp(line->kind, "value") == 0 && step != NULL && line->name != NULL &&
               line->value != NULL) {
        take_value(step, line);
    } else if (strcmp(line->kind, "end") == 0) {
        story->state = strcmp(line->result, "DONE") == 0 ? RUN_DONE : RUN_STOPPED;
        story->text = line->text;
    }
}

/* Does the line end in the chain's next hash? */
static bool check_seal(struct journal_story *story, const char *text, size_t length)
{
    char hash[JOURNAL_HASH_BYTES];
    if (length < JOURNAL_SEAL_BYTES) {
        return false;
    }
    const char *seal = text + length - JOURNAL_SEAL_BYTES;
    const char *digits = seal + sizeof(JOURNAL_SEAL) - 1;
    if (memcmp(seal, JOURNAL_SEAL, sizeof(JOURNAL_SEAL) - 1) != 0 ||
        !journal_hash(story->chain, text, length - JOURNAL_SEAL_BYTES, hash) ||
        memcmp(digits, hash, JOURNAL_HASH_BYTES - 1) != 0 || text[length - 1] != '}') {
        return false;
    }
    memcpy(story->chain, hash, sizeof(hash));
    return true;
}

static bool read_line(struct journal_story *story, struct journal_step **asked, const char *text,
                      size_t length)
{
    if (!check_seal(story, text, length)) {
        return false;
    }
    if (story->lines == 0) {
        return read_begin(story, text, length);
    }
    struct line line = {0};
    struct json_reader in;
    json_begin(&in, text, length);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&in)) {
        read_word(&in, &line, &story->blocks);
    }
    if (!in.has_failed) {
        take_line(story, asked, &line);
    }
    return !in.has_failed;
}

static void distrust(struct journal_story *story)
{
    story->broken_line = story->lines + 1;
    for (size_t i = 0; i < story->step_count; i++) {
        struct journal_step *step = &story->steps[i];
        step->state = step->state == STEP_NOT_STARTED ? STEP_UNSURE : step->state;
    }
}

enum fs_status journal_parse(const char *text, size_t length, struct journal_story **out,
                             struct err *err)
{
    struct journal_step *asked = NULL;
    if (memchr(text, '\n', length) == NULL) {
        return err_set(err, ST_NOT_FOUND, "the journal ends in its first line: nothing was sent");
    }
    struct journal_story *story = calloc(1, sizeof(*story));
    if (story == NULL) {
        return err_set(err, ST_NO_MEMORY, "journal: no memory");
    }
    memcpy(story->chain, JOURNAL_CHAIN_START, sizeof(story->chain));
    for (size_t at = 0; at < length;) {
        const char *end = memchr(text + at, '\n', length - at);
        if (end == NULL) {
            story->torn_bytes = length - at;
            break;
        }
        size_t count = (size_t)(end - text) - at;
        if (!read_line(story, &asked, text + at, count)) {
            distrust(story);
            break;
        }
        at += count + 1;
        story->lines++;
        story->good_bytes = at;
    }
    if (story->lines == 0) {
        journal_story_free(story);
        return err_set(err, ST_CORRUPT,
                       "this is no journal of a run, or its first line is damaged");
    }
    *out = story;
    return ST_OK;
}

enum fs_status journal_read(const char *path, struct journal_story **out, struct err *err)
{
    struct stat about;
    enum fs_status status = ST_OK;
    char *text = NULL;
    size_t length = 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &about) != 0) {
        status =
            err_set_errno(err, errno == ENOENT ? ST_NOT_FOUND : ST_IO, errno, "journal %s", path);
        goto out;
    }
    text = about.st_size <= BYTES_MOST ? malloc((size_t)about.st_size + 1) : NULL;
    if (text == NULL) {
        status = err_set(err, ST_NO_MEMORY, "journal %s: %" PRId64 " bytes are too many", path,
                         (int64_t)about.st_size);
        goto out;
    }
    while (length < (size_t)about.st_size) {
        ssize_t count = read(fd, text + length, (size_t)about.st_size - length);
        if (count < 0 && errno != EINTR) {
            status = err_set_errno(err, ST_IO, errno, "journal %s", path);
            goto out;
        }
        if (count == 0) {
            break;
        }
        length += count > 0 ? (size_t)count : 0;
    }
    status = journal_parse(text, length, out, err);
out:
    free(text);
    if (fd >= 0) {
        close(fd);
    }
    return status;
}

void journal_story_free(struct journal_story *story)
{
    if (story != NULL) {
        journal_texts_free(story->blocks);
        free(story->steps);
        free(story);
    }
}

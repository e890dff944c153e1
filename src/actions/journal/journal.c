/*
 * journal.c - write a run's journal, one line for each event.
 *
 * Why:   the process or the machine may die at any point, and what was sent must be known
 *        afterwards.
 * How:   a line is built in memory, sealed with the chain's hash, and written at once. Threads that
 *        wait for the disk at the same time share one sync. Answers and outcomes are not synced: if
 *        a crash loses them, their steps are UNSURE and are rechecked. Disk space is reserved
 *        ahead, so that a full disk blocks the next request, not the record of the last one's
 *        result.
 * Rules: the first failure is permanent: no intent is accepted after it.
 * See:   docs/develop/stored-formats.md "Journal"; journal_read.c reads it back.
 */
#include "farshore/actions/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/util/json_out.h"
#include "journal_line.h"

#define RESERVE_BYTES (256 << 10) /* reserved after the last line */

struct journal {
    int fd;
    char path[PATH_MAX];
    pthread_mutex_t mutex; /* guards the rest */
    pthread_cond_t synced;
    bool is_syncing; /* a thread is in fdatasync(), without the mutex */
    int64_t synced_bytes;
    int64_t bytes; /* size of the complete lines */
    uint64_t lines;
    uint64_t number; /* of the last request */
    char chain[JOURNAL_HASH_BYTES];
    struct strbuf line;
    struct json_out json;         /* writes the line */
    struct journal_state *logged; /* content when it was resumed; NULL for a new run */
    struct err error;             /* the first failure; ST_OK if none */
    bool has_ended;
    bool is_ours; /* we hold the file lock, and `bytes` is valid */
};

void journal_make_run(char out[JOURNAL_RUN_BYTES], int64_t at_ns, const char *verb, unsigned random)
{
    time_t seconds = (time_t)(at_ns / NS_PER_S);
    struct tm parts;
    char at[32] = "";
    if (gmtime_r(&seconds, &parts) != NULL) {
        (void)strftime(at, sizeof(at), "%Y%m%dT%H%M%SZ", &parts);
    }
    (void)snprintf(out, JOURNAL_RUN_BYTES, "%s-%.24s-%04x", at, verb, random & 0xffffU);
}

/* NULL is left out, but "" is written. */
static void put_text(struct json_out *json, const char *name, const char *text)
{
    if (text != NULL) {
        json_text(json, name, text);
    }
}

static void put_members(struct json_out *json, const void *thing,
                        const struct journal_member *members, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const char *text = NULL;
        memcpy(&text, (const char *)thing + members[i].offset, sizeof(text));
        put_text(json, members[i].name, text);
    }
}

/* Takes the mutex, until line_end(). */
static void line_begin(struct journal *journal, const char *kind)
{
    char at[DURATION_TEXT_BYTES];
    pthread_mutex_lock(&journal->mutex);
    time_print_iso(at, clock_wall_ns());
    strbuf_reset(&journal->line);
    journal->json = json_out_object(&journal->line);
    json_uint(&journal->json, "n", journal->lines + 1);
    put_text(&journal->json, "at", at);
    put_text(&journal->json, "kind", kind);
}

static enum fs_status fail(struct journal *journal, int number, const char *what, struct err *err)
{
    if (journal->error.status == ST_OK) {
        (void)err_set_errno(&journal->error, ST_IO, number, "journal %s: %s", journal->path, what);
    }
    /* Cut off a partly written line, which would be read as torn. */
    if (ftruncate(journal->fd, journal->bytes) != 0) {
        journal->has_ended = true;
    }
    return err_set(err, ST_IO, "%s", journal->error.text);
}

/* Seal the line and write it. */
static enum fs_status write_line(struct journal *journal, struct err *err)
{
    struct strbuf *line = &journal->line;
    char chain[JOURNAL_HASH_BYTES];
    if (journal->error.status != ST_OK) {
        return err_set(err, journal->error.status, "%s", journal->error.text);
    }
    if (journal->has_ended) {
        return err_set(err, ST_INVALID, "the run has ended: journal %s", journal->path);
    }
    if (line->has_failed || !journal_hash(journal->chain, line->text, line->length, chain)) {
        (void)err_set(&journal->error, ST_NO_MEMORY, "journal: out of memory");
        return err_set(err, ST_NO_MEMORY, "%s", journal->error.text);
    }
    strbuf_put(line, JOURNAL_SEAL);
    strbuf_put(line, chain);
    strbuf_put(line, "\"}\n");
    if (line->has_failed) {
        (void)err_set(&journal->error, ST_NO_MEMORY, "journal: out of memory");
        return err_set(err, ST_NO_MEMORY, "%s", journal->error.text);
    }
    if (!file_write_all(journal->fd, line->text, line->length)) {
        return fail(journal, errno, "write", err);
    }
    journal->bytes += (int64_t)line->length;
    journal->lines++;
    memcpy(journal->chain, chain, sizeof(chain));
    return ST_OK;
}

/* Reserve disk space for this and later lines. */
static enum fs_status reserve_space(struct journal *journal, struct err *err)
{
    off_t room = (off_t)(journal->line.length + RESERVE_BYTES);
    if (journal->error.status == ST_OK &&
        !system_reserve_space(journal->fd, journal->bytes, room)) {
        return fail(journal, errno, "cannot reserve disk space", err);
    }
    return ST_OK;
}

/* Wait until the disk has all that was written so far. Other threads write their lines meanwhile. */
static enum fs_status await_disk(struct journal *journal, struct err *err)
{
    int64_t wanted = journal->bytes;
    while (journal->synced_bytes < wanted && journal->error.status == ST_OK) {
        if (journal->is_syncing) {
            pthread_cond_wait(&journal->synced, &journal->mutex);
            continue;
        }
        int64_t bytes = journal->bytes;
        journal->is_syncing = true;
        pthread_mutex_unlock(&journal->mutex);
        int number = fdatasync(journal->fd) == 0 ? 0 : errno;
        pthread_mutex_lock(&journal->mutex);
        journal->is_syncing = false;
        if (number == 0) {
            journal->synced_bytes = bytes;
        } else {
            (void)fail(journal, number, "sync", NULL);
        }
        pthread_cond_broadcast(&journal->synced);
    }
    return journal->synced_bytes >= wanted
               ? ST_OK
               : err_set(err, journal->error.status, "%s", journal->error.text);
}

enum line_care {
    LINE_WRITTEN,
    LINE_SYNCED_AND_RESERVED,
    LINE_LAST, /* synced, and ends the journal */
};

static enum fs_status write_and_sync(struct journal *journal, enum line_care care, struct err *err)
{
    if (care == LINE_SYNCED_AND_RESERVED) {
        TRY(reserve_space(journal, err));
    }
    TRY(write_line(journal, err));
    journal->has_ended = journal->has_ended || (care == LINE_LAST);
    return care != LINE_WRITTEN ? await_disk(journal, err) : ST_OK;
}

/* Releases the mutex. */
static enum fs_status line_end(struct journal *journal, enum line_care care, struct err *err)
{
    enum fs_status status = write_and_sync(journal, care, err);
    pthread_mutex_unlock(&journal->mutex);
    return status;
}

static struct journal *journal_new(const char *path, struct err *err)
{
    struct journal *journal = calloc(1, sizeof(*journal));
    if (journal == NULL) {
        (void)err_set(err, ST_NO_MEMORY, "journal: out of memory");
        return NULL;
    }
    journal->fd = -1;
    pthread_mutex_init(&journal->mutex, NULL);
    pthread_cond_init(&journal->synced, NULL);
    text_copy(journal->path, sizeof(journal->path), path);
    memcpy(journal->chain, JOURNAL_CHAIN_START, sizeof(journal->chain));
    strbuf_init(&journal->line, alloc_heap());
    return journal;
}

void journal_close(struct journal *journal)
{
    if (journal == NULL) {
        return;
    }
    if (journal->fd >= 0) {
        /* Release the reserved space. */
        if (journal->is_ours && journal->error.status == ST_OK) {
            (void)!ftruncate(journal->fd, journal->bytes);
            pthread_mutex_lock(&journal->mutex);
            (void)await_disk(journal, NULL);
            pthread_mutex_unlock(&journal->mutex);
        }
        close(journal->fd);
    }
    pthread_cond_destroy(&journal->synced);
    pthread_mutex_destroy(&journal->mutex);
    strbuf_destroy(&journal->line);
    journal_state_free(journal->logged);
    free(journal);
}

static void put_steps(struct json_out *json, const struct plan_step *steps, size_t count)
{
    json_open(json, "steps", '[');
    for (size_t i = 0; i < count; i++) {
        const struct plan_step *step = &steps[i];
        json_open(json, NULL, '{');
        json_text(json, "kind", names_plan_kind.words[step->kind]);
        put_members(json, step, journal_step_members, journal_step_member_count);
        if (step->is_read) {
            json_bool(json, "is_read", true);
        }
        if (step->copy.replicas > 0 && step->copy.bytes >= 0) {
            json_int(json, "replicas", step->copy.replicas);
            json_int(json, "bytes", step->copy.bytes);
            json_int(json, "messages", step->copy.messages);
        }
        if (step->link_to != NULL) {
            json_int(json, "link_bytes", step->link_bytes);
        }
        if (step->value_count > 0) {
            json_open(json, "values", '{');
            for (size_t k = 0; k < step->value_count; k++) {
                json_text(json, step->values[k].name, step->values[k].json);
            }
            json_close(json, '}');
        }
        json_close(json, '}');
    }
    json_close(json, ']');
}

static bool is_file_name(const char *run)
{
    return run != NULL && run[0] != '\0' && run[0] != '.' && strchr(run, '/') == NULL &&
           strlen(run) < JOURNAL_RUN_BYTES;
}

enum fs_status journal_begin(struct journal **out, const char *folder,
                             const struct journal_head *head, const struct plan_step *steps,
                             size_t step_count, struct err *err)
{
    char path[PATH_MAX];
    if (!is_file_name(head->run) || head->verb == NULL) {
        return err_set(err, ST_INVALID, "journal: the run id or the verb is missing or invalid");
    }
    int length = snprintf(path, sizeof(path), "%s/%s.jsonl", folder, head->run);
    if (length < 0 || (size_t)length >= sizeof(path)) {
        return err_set(err, ST_INVALID, "journal: the directory name is too long");
    }
    if (!dir_make_all(folder)) {
        return err_set_errno(err, ST_IO, errno, "journal directory %s", folder);
    }
    AUTO(journal_close_at) struct journal *journal = journal_new(path, err);
    if (journal == NULL) {
        return ST_NO_MEMORY;
    }
    journal->fd = file_create(path, O_WRONLY | O_EXCL | O_APPEND);
    if (journal->fd < 0 || flock(journal->fd, LOCK_EX | LOCK_NB) != 0) {
        return err_set_errno(err, ST_IO, errno, "journal %s", path);
    }
    journal->is_ours = true;
    line_begin(journal, "begin");
    json_int(&journal->json, "format", JOURNAL_FORMAT);
    put_members(&journal->json, head, journal_head_members, journal_head_member_count);
    put_steps(&journal->json, steps, step_count);
    enum fs_status status = line_end(journal, LINE_SYNCED_AND_RESERVED, err);
    if (status == ST_OK && !dir_sync(folder)) {
        status = fail(journal, errno, "sync of its directory", err);
    }
    if (status != ST_OK) {
        (void)unlink(path);
        return status;
    }
    *out = TAKE(journal);
    return ST_OK;
}

/* Position the journal after its last complete line, if its run can be resumed. */
static enum fs_status prepare_resume(struct journal *journal, const struct journal_state *logged,
                                     struct err *err)
{
    if (logged->broken_line > 0) {
        return err_set(err, ST_CORRUPT,
                       "journal %s: line %" PRIu64
                       " is damaged; start a new run, which skips what is already done",
                       journal->path, logged->broken_line);
    }
    if (logged->state != RUN_UNFINISHED) {
        return err_set(err, ST_INVALID, "the run has ended: journal %s", journal->path);
    }
    journal->bytes = (int64_t)logged->good_bytes;
    journal->lines = logged->lines;
    memcpy(journal->chain, logged->chain, sizeof(journal->chain));
    for (size_t i = 0; i < logged->step_count; i++) {
        journal->number += logged->steps[i].sent;
    }
    if (ftruncate(journal->fd, journal->bytes) != 0) {
        return err_set_errno(err, ST_IO, errno, "journal %s", journal->path);
    }
    journal->is_ours = true;
    return ST_OK;
}

static enum fs_status report_locked(int fd, const char *path, struct err *err)
{
    int holder = system_lock_holder(fd);
    return holder > 0 ? err_set(err, ST_REFUSED,
                                "process %d is executing this run: wait until it ends; if it is "
                                "suspended, `kill -CONT %d` (journal %s)",
                                holder, holder, path)
                      : err_set(err, ST_REFUSED,
                                "another process is executing this run: journal %s", path);
}

enum fs_status journal_resume(struct journal **out, const char *path,
                              const struct journal_head *who, struct err *err)
{
    AUTO(journal_close_at) struct journal *journal = journal_new(path, err);
    if (journal == NULL) {
        return ST_NO_MEMORY;
    }
    journal->fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (journal->fd < 0) {
        return err_set_errno(err, errno == ENOENT ? ST_NOT_FOUND : ST_IO, errno, "journal %s",
                             path);
    }
    if (flock(journal->fd, LOCK_EX | LOCK_NB) != 0) {
        return report_locked(journal->fd, path, err);
    }
    TRY(journal_read(path, &journal->logged, err));
    TRY(prepare_resume(journal, journal->logged, err));
    line_begin(journal, "resume");
    put_text(&journal->json, "operator", who->operator_);
    put_text(&journal->json, "host", who->host);
    put_text(&journal->json, "reason", who->reason);
    json_int(&journal->json, "torn_bytes", (int64_t)journal->logged->torn_bytes);
    TRY(line_end(journal, LINE_SYNCED_AND_RESERVED, err));
    *out = TAKE(journal);
    return ST_OK;
}

enum fs_status journal_intent(struct journal *journal, const struct journal_request *request,
                              uint64_t *number, struct err *err)
{
    line_begin(journal, "intent");
    *number = ++journal->number;
    json_int(&journal->json, "request", (int64_t)*number);
    put_text(&journal->json, "step", request->step);
    json_int(&journal->json, "epoch", (int64_t)request->epoch);
    put_text(&journal->json, "region", request->region);
    put_text(&journal->json, "subject", request->subject);
    put_text(&journal->json, "body", request->body);
    return line_end(journal, LINE_SYNCED_AND_RESERVED, err);
}

static void put_answer(struct json_out *json, const struct journal_answer *answer)
{
    put_text(json, "outcome", names_outcome.words[answer->outcome]);
    if (answer->code != 0) {
        json_int(json, "code", answer->code);
    }
    json_int(json, "ms", answer->took_ns / NS_PER_MS);
    put_text(json, "text", answer->text);
    put_text(json, "counts", answer->counts);
}

enum fs_status journal_answer(struct journal *journal, uint64_t number,
                              const struct journal_answer *answer, struct err *err)
{
    line_begin(journal, "answer");
    json_int(&journal->json, "request", (int64_t)number);
    put_answer(&journal->json, answer);
    return line_end(journal, LINE_WRITTEN, err);
}

/* Only a later request relies on a value, and that request's intent takes it to the disk. */
enum fs_status journal_value(struct journal *journal, const char *step, const char *name,
                             const char *json, struct err *err)
{
    line_begin(journal, "value");
    put_text(&journal->json, "step", step);
    put_text(&journal->json, "name", name);
    put_text(&journal->json, "value", json);
    return line_end(journal, LINE_WRITTEN, err);
}

enum fs_status journal_status(struct journal *journal, const char *step, enum fs_status status,
                              const struct err *err)
{
    struct journal_answer answer = {.outcome = OUTCOME_OK};
    if (status != ST_OK) {
        answer = (struct journal_answer){
            .outcome = status == ST_REFUSED ? OUTCOME_REFUSED : OUTCOME_UNKNOWN, .text = err->text};
    }
    (void)journal_outcome(journal, step, &answer, NULL);
    return status;
}

enum fs_status journal_outcome(struct journal *journal, const char *step,
                               const struct journal_answer *outcome, struct err *err)
{
    line_begin(journal, "outcome");
    put_text(&journal->json, "step", step);
    put_answer(&journal->json, outcome);
    return line_end(journal, LINE_WRITTEN, err);
}

enum fs_status journal_settle(struct journal *journal, size_t index, enum step_state state,
                              const char *text, struct err *err)
{
    struct journal_step *step = &journal->logged->steps[index];
    if (state == STEP_NOT_STARTED) {
        *step = (struct journal_step){.plan = step->plan};
        return journal_value(journal, step->plan.id, JOURNAL_UNDONE, "true", err);
    }
    const struct journal_answer outcome = {
        .outcome = state == STEP_DONE ? OUTCOME_OK : OUTCOME_UNKNOWN, .text = text};
    step->state = state;
    step->text = text;
    step->counts = NULL;
    return journal_outcome(journal, step->plan.id, &outcome, err);
}

enum fs_status journal_end(struct journal *journal, bool is_done, const char *text,
                           const char *counts, struct err *err)
{
    line_begin(journal, "end");
    put_text(&journal->json, "result", is_done ? "DONE" : "STOPPED");
    put_text(&journal->json, "text", text);
    put_text(&journal->json, "counts", counts);
    return line_end(journal, LINE_LAST, err);
}

const char *journal_error(struct journal *journal)
{
    LOCK_SCOPE(&journal->mutex);
    return journal->error.status == ST_OK ? NULL : journal->error.text;
}

const struct journal_state *journal_taken_up(const struct journal *journal)
{
    return journal->logged;
}

const char *journal_path(const struct journal *journal)
{
    return journal->path;
}

/*
 * run_copy.c - copy a run's journal and state to the servers, for other consoles.
 *
 * Why:   another machine must be able to see what was done, even if this one is lost.
 * How:   a thread tails the journal file. The pieces concatenate to the file, byte for byte, and
 *        end at a line boundary where possible. A piece's message id holds its first line number,
 *        so the server drops duplicates. Across domains, each region has its own copy and thread.
 * Rules: a piece is resent unchanged until it is acknowledged, so the copy has no gaps.
 * See:   include/farshore/actions/run_copy.h; docs/develop/stored-formats.md "The copy"
 */
#include "farshore/actions/run_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/own_regions.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"

#define PIECE_BYTES ((size_t)128 << 10)
#define ANSWER_NS NS_PER_S
#define POLL_NS (200 * NS_PER_MS) /* between checks of the file for new lines */
#define RETRY_NS (3 * NS_PER_S)   /* after a failed publish */
#define LAST_NS (5 * NS_PER_S)    /* extra time for the final state, in case of an election */
#define REQUIRED_NS (20 * NS_PER_S)
#define SUBJECT_BYTES (sizeof(JOURNAL_SUBJECT_PREFIX) + JOURNAL_RUN_BYTES)

struct run_copy {
    struct run_copy_options options;
    struct run_copy *next; /* another domain's */
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    int64_t end_ns;             /* deadline set by run_copy_end(); 0 before that */
    char *state;                /* queued for the thread; NULL if none */
    char error[ERR_TEXT_BYTES]; /* "" while copying works */
    off_t copied, wanted;       /* file bytes that the servers have, and that a step waits for */

    atomic_bool is_retry_due;
    /* Only the thread uses the members below. */
    bool was_ending, has_stored_state;
    char *unsent; /* a state that is not acknowledged yet; NULL if none */
    int64_t state_again_ns, state_sent_ns;
    int64_t locked_ns; /* boot clock, when the lock was last confirmed */
    int fd;
    char subject[SUBJECT_BYTES];
    char piece[PIECE_BYTES + 1];
    size_t piece_bytes; /* read, but not acknowledged yet */
    off_t at;           /* file offset of the piece */
    uint64_t line;      /* the number of the first line in the piece */
    size_t cut;         /* bytes of that line that earlier pieces held */
    int64_t begun_ns;   /* UTC */
    int64_t again_ns;   /* no piece is sent before this time */
};

/* A process that was frozen or cut off must not overwrite what its successor has published. */
static bool has_lock(struct run_copy *copy, struct err *err)
{
    int64_t now_ns = clock_boot_ns();
    if (now_ns - copy->locked_ns < LOCK_BEAT_NS) {
        return true;
    }
    enum fs_status status = lock_check(copy->options.lock, err);
    copy->locked_ns = status == ST_OK ? now_ns : copy->locked_ns;
    return status == ST_OK ||
           (status == ST_TIMEOUT && clock_boot_ns() - copy->locked_ns < LOCK_SILENCE_NS);
}

static bool publish(struct run_copy *copy, const char *subject, const char *body,
                    const struct nats_header *header, struct err *err)
{
    API_REPLY(reply);
    const char *region = api_route_to(copy->options.api, copy->options.region);
    if (own_regions_are_many(copy->options.api) &&
        !own_region_is_connected(copy->options.api, region)) {
        (void)err_set(err, ST_TIMEOUT, "not connected to %s", region != NULL ? region : "a region");
        return false;
    }
    if (!has_lock(copy, err)) {
        return false;
    }
    const struct api_request request = {.region = region,
                                        .subject = subject,
                                        .body = body,
                                        .headers = header,
                                        .header_count = header != NULL ? 1 : 0,
                                        .wait_ns = ANSWER_NS};
    enum fs_status status =
        api_publish(copy->options.api, copy->options.permit, &request, &reply, err);
    if (status == ST_OK && reply.outcome != OUTCOME_OK) {
        status = err_set(err, ST_TIMEOUT, "%s", reply.text);
    }
    return status == ST_OK;
}

/* ---- the journal ---- */

/* Read up to the last complete line that fits. A line that is longer than a piece is split. */
static void read_piece(struct run_copy *copy)
{
    ssize_t had = pread(copy->fd, copy->piece, PIECE_BYTES, copy->at);
    size_t bytes = had > 0 ? (size_t)had : 0;
    const char *feed = bytes > 0 ? memrchr(copy->piece, '\n', bytes) : NULL;
    copy->piece_bytes = feed != NULL           ? (size_t)(feed - copy->piece) + 1
                        : bytes == PIECE_BYTES ? bytes
                                               : 0;
    copy->piece[copy->piece_bytes] = '\0';
}

static void advance(struct run_copy *copy)
{
    const char *end = copy->piece + copy->piece_bytes;
    copy->at += (off_t)copy->piece_bytes;
    copy->cut += copy->piece_bytes;
    for (const char *at = copy->piece; (at = memchr(at, '\n', (size_t)(end - at))) != NULL; at++) {
        copy->line++;
        copy->cut = 0;
    }
    copy->piece_bytes = 0;
}

static void set_error(struct run_copy *copy, const char *text)
{
    LOCK_SCOPE(&copy->mutex);
    text_copy(copy->error, sizeof(copy->error), text);
    copy->copied = copy->at;
    pthread_cond_broadcast(&copy->changed);
}

/* False if there is nothing to copy now, or the publish failed. */
static bool copy_piece(struct run_copy *copy)
{
    char id[JOURNAL_RUN_BYTES + 96];
    struct err err = {0};
    if (atomic_exchange(&copy->is_retry_due, false)) {
        copy->again_ns = copy->state_again_ns = 0;
    }
    if (clock_mono_ns() < copy->again_ns) {
        return false;
    }
    if (copy->piece_bytes == 0) {
        read_piece(copy);
    }
    if (copy->piece_bytes == 0) {
        return false;
    }
    int length = snprintf(id, sizeof(id), "%s:%" PRIu64, copy->options.run, copy->line);
    if (copy->cut > 0) {
        length += snprintf(id + length, sizeof(id) - (size_t)length, "+%zu", copy->cut);
    }
    if (copy->options.is_resumed) { /* the previous process may still send the same line numbers */
        (void)snprintf(id + length, sizeof(id) - (size_t)length, "@%" PRId64, copy->begun_ns);
    }
    if (!publish(copy, copy->subject, copy->piece, &(struct nats_header){"Nats-Msg-Id", id},
                 &err)) {
        copy->again_ns = clock_mono_ns() + RETRY_NS;
        set_error(copy, err.text);
        return false;
    }
    advance(copy);
    set_error(copy, "");
    return true;
}

/* The number of the last line in a piece; 0 when it does not end with one. */
static uint64_t last_line_of(const char *text, size_t length, struct json_span *line)
{
    if (length == 0 || text[length - 1] != '\n') {
        return 0;
    }
    const char *feed = memrchr(text, '\n', length - 1);
    const char *begin = feed != NULL ? feed + 1 : text;
    *line = json_span(begin, (size_t)(text + length - begin));
    return json_u64(*line, "n");
}

/* True if the file has this line directly before offset copy->at. */
static bool follows_line(struct run_copy *copy, struct json_span line)
{
    return line.length <= PIECE_BYTES && (off_t)line.length <= copy->at &&
           pread(copy->fd, copy->piece, line.length, copy->at - (off_t)line.length) ==
               (ssize_t)line.length &&
           memcmp(copy->piece, line.text, line.length) == 0;
}

/* Skip what was copied before the interruption. If that is unknown, everything is sent again. */
static void skip_copied(struct run_copy *copy)
{
    API_REPLY(reply);
    struct json_span last = {0};
    uint64_t copied = 0;
    const char *region = api_route_to(copy->options.api, copy->options.region);
    const struct api_request request = {
        .region = region,
        .subject = JS_SUBJECT(JS_DIRECT_GET, "FARSHORE_JOURNAL", copy->subject),
        .wait_ns = ANSWER_NS};
    if (api_read(copy->options.api, &request, &reply, NULL) == ST_OK &&
        reply.outcome == OUTCOME_OK) {
        copied = last_line_of(reply.body.text, reply.body.length, &last);
    }
    while (copy->line <= copied) {
        read_piece(copy);
        const char *feed = memchr(copy->piece, '\n', copy->piece_bytes);
        copy->piece_bytes = feed != NULL ? (size_t)(feed - copy->piece) + 1 : copy->piece_bytes;
        if (copy->piece_bytes == 0) {
            break; /* the file is shorter than the copy: its torn end was cut off */
        }
        advance(copy);
    }
    if (copied > 0 && !follows_line(copy, last)) { /* sent by a process that lost the lock */
        copy->at = 0;
        copy->line = 1;
        copy->cut = 0;
    }
}

/* ---- the thread ---- */

/* Under the mutex. True if a step waits for a part of the journal, and copying works. */
static bool is_journal_awaited(const struct run_copy *copy)
{
    return copy->wanted > copy->copied && copy->error[0] == '\0';
}

/* Under the mutex, once the end is requested. */
static bool may_end(const struct run_copy *copy, bool is_idle)
{
    int64_t late_ns = clock_mono_ns() - copy->end_ns;
    /* If no state was ever stored, the bucket is probably missing, so do not wait for it. */
    bool is_state_left = copy->state != NULL || (copy->unsent != NULL && copy->has_stored_state);
    if (is_state_left) {
        return late_ns >= LAST_NS;
    }
    /* Read the file again after the end is requested: the last lines were written just before. */
    return late_ns >= 0 || (is_idle && copy->was_ending);
}

/* Wait for work. Returns false when the thread should end. */
static bool wait_for_work(struct run_copy *copy, bool is_idle)
{
    const struct timespec until = clock_after_ns(POLL_NS);
    LOCK_SCOPE(&copy->mutex);
    for (int done = 0; is_idle && done != ETIMEDOUT;) {
        if (copy->state != NULL || copy->end_ns != 0 || is_journal_awaited(copy)) {
            break;
        }
        done = pthread_cond_timedwait(&copy->changed, &copy->mutex, &until);
    }
    bool is_ending = copy->end_ns != 0;
    bool is_over = is_ending && may_end(copy, is_idle);
    copy->was_ending = is_ending;
    return !is_over;
}

/* The journal goes first while a step waits for it. */
static void publish_state(struct run_copy *copy)
{
    pthread_mutex_lock(&copy->mutex);
    bool is_awaited = is_journal_awaited(copy);
    if (copy->state != NULL) {
        free(copy->unsent);
        copy->unsent = copy->state;
        copy->state = NULL;
        copy->state_again_ns = 0;
    }
    pthread_mutex_unlock(&copy->mutex);
    int64_t now_ns = clock_mono_ns();
    if (copy->unsent == NULL || now_ns < copy->state_again_ns ||
        (is_awaited && now_ns - copy->state_sent_ns < ANSWER_NS)) {
        return;
    }
    copy->state_sent_ns = now_ns;
    if (publish(copy, shared_subject(SHARED_KEY_RUN), copy->unsent, NULL, NULL)) {
        free(copy->unsent);
        copy->unsent = NULL;
        copy->has_stored_state = true;
    } else {
        copy->state_again_ns =
            clock_mono_ns() + (copy->was_ending ? DELAY_LAST_STATE_NS : RETRY_NS);
    }
}

static void *work(void *context)
{
    struct run_copy *copy = context;
    bool is_idle = true;
    if (copy->options.is_resumed) {
        skip_copied(copy);
        set_error(copy, "");
    }
    /* Copy the first line before any state, so that a console that sees the run can resume it. */
    while (copy->line == 1 && copy_piece(copy)) {
    }
    while (wait_for_work(copy, is_idle)) {
        is_idle = !copy_piece(copy);
        publish_state(copy);
        if (copy->was_ending && copy->unsent != NULL) {
            wait_sleep(DELAY_LAST_STATE_NS);
        }
    }
    return NULL;
}

static void destroy(struct run_copy *copy)
{
    if (copy->fd >= 0) {
        close(copy->fd);
    }
    pthread_cond_destroy(&copy->changed);
    pthread_mutex_destroy(&copy->mutex);
    free(copy->state);
    free(copy->unsent);
    free(copy);
}
DEFINE_AUTO(destroy, struct run_copy *)

static enum fs_status begin_one(struct run_copy **out, const struct run_copy_options *options,
                                struct err *err)
{
    AUTO(destroy_at) struct run_copy *copy = calloc(1, sizeof(*copy));
    if (copy == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory for the journal's copy");
    }
    pthread_mutex_init(&copy->mutex, NULL);
    (void)system_condition_init(&copy->changed);
    copy->options = *options;
    copy->line = 1;
    copy->begun_ns = clock_wall_ns();
    copy->locked_ns = clock_boot_ns();
    (void)snprintf(copy->subject, sizeof(copy->subject), JOURNAL_SUBJECT_PREFIX "%s", options->run);
    copy->fd = open(options->path, O_RDONLY | O_CLOEXEC);
    if (copy->fd < 0) {
        return err_set_errno(err, ST_IO, errno, "journal %s", options->path);
    }
    TRY(thread_start(&copy->thread, work, copy, err));
    copy->next = *out;
    *out = TAKE(copy);
    return ST_OK;
}

enum fs_status run_copy_begin(struct run_copy **out, const struct run_copy_options *options,
                              struct err *err)
{
    const struct own_regions regions = own_regions_all(options->api, options->region);
    struct run_copy_options one = *options;
    struct run_copy *first = NULL;
    for (size_t i = 0; i < regions.count; i++) {
        one.region = regions.names[i];
        enum fs_status status = begin_one(&first, &one, err);
        if (status != ST_OK) {
            (void)run_copy_end(first, NULL);
            return status;
        }
    }
    *out = first;
    return ST_OK;
}

void run_copy_state(struct run_copy *copy, const char *text)
{
    for (char *state = NULL; copy != NULL && (state = strdup(text)) != NULL; copy = copy->next) {
        pthread_mutex_lock(&copy->mutex);
        free(copy->state);
        copy->state = state;
        pthread_cond_broadcast(&copy->changed);
        pthread_mutex_unlock(&copy->mutex);
    }
}

static enum fs_status await_one(struct run_copy *copy, bool is_required, struct err *err)
{
    struct stat file;
    if (fstat(copy->fd, &file) != 0) {
        return ST_OK;
    }
    const struct timespec until = clock_after_ns(is_required ? REQUIRED_NS : 2 * ANSWER_NS);
    LOCK_SCOPE(&copy->mutex);
    copy->wanted = file.st_size > copy->wanted ? file.st_size : copy->wanted;
    pthread_cond_broadcast(&copy->changed);
    /* No other machine can resume a run whose first line is not on the servers. */
    bool is_late = false;
    while (!is_late && copy->copied < file.st_size &&
           (copy->error[0] == '\0' || (is_required && copy->copied > 0))) {
        is_late = pthread_cond_timedwait(&copy->changed, &copy->mutex, &until) == ETIMEDOUT;
    }
    return is_required && is_late && copy->copied < file.st_size
               ? err_set(err, ST_TIMEOUT,
                         "the step was not started, because another machine could not know that it "
                         "has run: cannot copy the journal to FARSHORE_JOURNAL: %.200s",
                         copy->error[0] != '\0' ? copy->error : "timed out")
               : ST_OK;
}

static off_t copied_bytes(struct run_copy *copy)
{
    LOCK_SCOPE(&copy->mutex);
    return copy->copied;
}

/* Each region that responds gets its short wait. The long one is only for the most complete copy. */
enum fs_status run_copy_await(struct run_copy *copy, bool is_required, struct err *err)
{
    struct run_copy *best = copy;
    for (struct run_copy *one = copy; one != NULL && copy->next != NULL; one = one->next) {
        bool responds = own_region_responds(one->options.api, one->options.region);
        if (responds) {
            (void)await_one(one, false, NULL);
        }
        if (copied_bytes(one) > copied_bytes(best) ||
            (copied_bytes(one) == copied_bytes(best) && responds)) {
            best = one;
        }
    }
    return best != NULL ? await_one(best, is_required, err) : ST_OK;
}

void run_copy_retry(struct run_copy *copy)
{
    for (; copy != NULL; copy = copy->next) {
        atomic_store(&copy->is_retry_due, true);
    }
}

bool run_copy_error(struct run_copy *copy, char *out, size_t out_bytes)
{
    out[0] = '\0';
    for (; copy != NULL; copy = out[0] != '\0' ? copy->next : NULL) {
        pthread_mutex_lock(&copy->mutex);
        text_copy(out, out_bytes, copy->error);
        pthread_mutex_unlock(&copy->mutex);
    }
    return out[0] != '\0';
}

enum fs_status run_copy_end(struct run_copy *copy, struct err *err)
{
    char why[ERR_TEXT_BYTES] = "timed out";
    bool is_whole = copy == NULL;
    for (struct run_copy *one = copy; one != NULL; one = one->next) {
        pthread_mutex_lock(&one->mutex);
        one->end_ns = clock_mono_ns() + ANSWER_NS;
        pthread_cond_broadcast(&one->changed);
        pthread_mutex_unlock(&one->mutex);
    }
    while (copy != NULL) {
        struct run_copy *next = copy->next;
        pthread_join(copy->thread, NULL);
        is_whole = is_whole || lseek(copy->fd, 0, SEEK_END) <= copy->at;
        if (copy->error[0] != '\0') {
            text_copy(why, sizeof(why), copy->error);
        }
        destroy(copy);
        copy = next;
    }
    return is_whole ? ST_OK : err_set(err, ST_TIMEOUT, "%s", why);
}

/* ---- the final state of a run that is no longer running ---- */

struct final_state {
    const char *run, *text;
};

/* Write only if the key still holds this run's state. */
static bool put_final_state(void *context, const char *old, size_t old_bytes, struct strbuf *out)
{
    const struct final_state *state = context;
    if (memmem(old, old_bytes, state->run, strlen(state->run)) == NULL) {
        return false;
    }
    strbuf_put(out, state->text);
    return true;
}

enum fs_status run_copy_last_state(const struct run_copy_options *options, const char *text,
                                   struct err *err)
{
    struct final_state state = {options->run, text};
    const struct shared_value value = {.api = options->api,
                                       .permit = options->permit,
                                       .region = options->region,
                                       .key = SHARED_KEY_RUN,
                                       .make = put_final_state,
                                       .context = &state};
    return shared_value_change(&value, err);
}

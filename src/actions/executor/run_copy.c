/*
 * run_copy.c - copy a run's journal and its state to where others read them.
 *
 * Why:   who looks from another machine, or after this one was lost, must see what was done.
 * How:   a thread reads the journal's own file behind its writer. All pieces together are the file,
 *        byte for byte; each ends with a line where it can, and has the number of its first line in
 *        its message id, so that one that is sent twice is kept once.
 * Rules: a piece is sent again, unchanged, until it is taken: nothing is left out in between.
 * See:   include/farshore/actions/run_copy.h; docs/FORMATS.md "The copy"
 */
#include "farshore/actions/run_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/json_decode.h"

#define PIECE_BYTES ((size_t)128 << 10)
#define ANSWER_NS NS_PER_S
#define LOOK_NS (200 * NS_PER_MS) /* for lines that no state came with */
#define AGAIN_NS (3 * NS_PER_S)   /* after what was not taken */
#define LAST_NS (5 * NS_PER_S)    /* for the last state: a leader may be elected just now */
#define REQUIRED_NS (20 * NS_PER_S)
#define SUBJECT_BYTES (sizeof(JOURNAL_SUBJECT_PREFIX) + JOURNAL_RUN_BYTES)

struct run_copy {
    struct run_copy_options options;
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    int64_t end_ns;               /* give up then; 0: nobody waits for the end */
    char *state;                  /* that did not leave yet; NULL none */
    char trouble[ERR_TEXT_BYTES]; /* "" all is well */
    off_t copied, wanted; /* bytes of the file that the servers have; that a step waits for */

    /* the thread's */
    bool was_ending, was_taken;
    char *unsent; /* state that was not taken; NULL none */
    int64_t state_again_ns;
    int fd;
    char subject[SUBJECT_BYTES];
    char piece[PIECE_BYTES + 1];
    size_t piece_bytes; /* read, and not taken yet */
    off_t at;           /* of the piece in the file */
    uint64_t line;      /* the number of the first line in the piece */
    size_t cut;         /* how much of that line left before */
    int64_t begun_ns;   /* UTC */
    int64_t again_ns;   /* no piece is sent before */
};

static bool on_status(struct run_copy *copy, const char *subject, const char *body,
                      const struct nats_header *header, struct err *err)
{
    struct api_reply reply = {0};
    const char *region = api_route_to(copy->options.api, copy->options.region);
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
    api_reply_end(&reply);
    return status == ST_OK;
}

/* ---- the journal ---- */

/* Up to the last line that ends within it; what is longer than a piece is cut. */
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

static void go_on(struct run_copy *copy)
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

static void set_trouble(struct run_copy *copy, const char *text)
{
    pthread_mutex_lock(&copy->mutex);
    text_copy(copy->trouble, sizeof(copy->trouble), text);
    copy->copied = copy->at;
    pthread_cond_broadcast(&copy->changed);
    pthread_mutex_unlock(&copy->mutex);
}

/* False: there is nothing to copy now, or it is not taken. */
static bool copy_piece(struct run_copy *copy)
{
    char id[JOURNAL_RUN_BYTES + 96];
    struct err err = {0};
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
    if (copy->options
            .is_resumed) { /* the process before may still send other lines of these numbers */
        (void)snprintf(id + length, sizeof(id) - (size_t)length, "@%" PRId64, copy->begun_ns);
    }
    if (!on_status(copy, copy->subject, copy->piece, &(struct nats_header){"Nats-Msg-Id", id},
                   &err)) {
        copy->again_ns = clock_mono_ns() + AGAIN_NS;
        set_trouble(copy, err.text);
        return false;
    }
    go_on(copy);
    set_trouble(copy, "");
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

/* Does the file have this line right before the place that was reached? */
static bool follows_line(struct run_copy *copy, struct json_span line)
{
    return line.length <= PIECE_BYTES && (off_t)line.length <= copy->at &&
           pread(copy->fd, copy->piece, line.length, copy->at - (off_t)line.length) ==
               (ssize_t)line.length &&
           memcmp(copy->piece, line.text, line.length) == 0;
}

/* Behind what was copied before the interruption. Where nothing tells, all of it is sent again. */
static void find_place(struct run_copy *copy)
{
    char subject[SUBJECT_BYTES + 64];
    struct api_reply reply = {0};
    struct json_span last = {0};
    uint64_t copied = 0;
    (void)snprintf(subject, sizeof(subject), "$JS.API.DIRECT.GET.FARSHORE_JOURNAL.%s",
                   copy->subject);
    const char *region = api_route_to(copy->options.api, copy->options.region);
    const struct api_request request = {.region = region, .subject = subject, .wait_ns = ANSWER_NS};
    if (api_read(copy->options.api, &request, &reply, NULL) == ST_OK &&
        reply.outcome == OUTCOME_OK) {
        copied = last_line_of(reply.body.text, reply.body.length, &last);
    }
    while (copy->line <= copied) {
        read_piece(copy);
        const char *feed = memchr(copy->piece, '\n', copy->piece_bytes);
        copy->piece_bytes = feed != NULL ? (size_t)(feed - copy->piece) + 1 : copy->piece_bytes;
        if (copy->piece_bytes == 0) {
            break; /* the file has less than was copied of it: its torn end was cut off */
        }
        go_on(copy);
    }
    if (copied > 0 && !follows_line(copy, last)) { /* a process that had lost the lock sent it */
        copy->at = 0;
        copy->line = 1;
        copy->cut = 0;
    }
    api_reply_end(&reply);
}

/* ---- the thread ---- */

/* Wait for news; false when it is time to end. */
static bool wait_for_news(struct run_copy *copy, bool is_idle)
{
    const struct timespec until = clock_after_ns(LOOK_NS);
    pthread_mutex_lock(&copy->mutex);
    int done = 0;
    while (is_idle && copy->state == NULL && copy->end_ns == 0 && done != ETIMEDOUT &&
           (copy->wanted <= copy->copied || copy->trouble[0] != '\0')) {
        done = pthread_cond_timedwait(&copy->changed, &copy->mutex, &until);
    }
    bool is_ending = copy->end_ns != 0;
    /* Where no state was ever taken there is no bucket to wait for. */
    bool is_reported = copy->state == NULL && (copy->unsent == NULL || !copy->was_taken);
    int64_t late_ns = is_ending ? clock_mono_ns() - copy->end_ns : 0;
    /* One more look after the end was asked for: the last lines came right before. */
    bool is_over = is_ending && (late_ns >= (is_reported ? 0 : LAST_NS) ||
                                 (is_idle && copy->was_ending && is_reported));
    copy->was_ending = is_ending;
    pthread_mutex_unlock(&copy->mutex);
    return !is_over;
}

static void tell_state(struct run_copy *copy)
{
    pthread_mutex_lock(&copy->mutex);
    if (copy->state != NULL) {
        free(copy->unsent);
        copy->unsent = copy->state;
        copy->state = NULL;
        copy->state_again_ns = 0;
    }
    pthread_mutex_unlock(&copy->mutex);
    if (copy->unsent == NULL || clock_mono_ns() < copy->state_again_ns) {
        return;
    }
    if (on_status(copy, shared_subject(SHARED_KEY_RUN), copy->unsent, NULL, NULL)) {
        free(copy->unsent);
        copy->unsent = NULL;
        copy->was_taken = true;
    } else {
        copy->state_again_ns = clock_mono_ns() + (copy->was_ending ? LOOK_NS : AGAIN_NS);
    }
}

static void *work(void *context)
{
    const struct timespec pause = {0, LOOK_NS};
    struct run_copy *copy = context;
    bool is_idle = true;
    if (copy->options.is_resumed) {
        find_place(copy);
        set_trouble(copy, "");
    }
    /* Whoever sees the run's state must be able to resume it, so its first line goes first. */
    while (copy->line == 1 && copy_piece(copy)) {
    }
    while (wait_for_news(copy, is_idle)) {
        is_idle = !copy_piece(copy);
        tell_state(copy);
        if (copy->was_ending && copy->unsent != NULL) {
            (void)nanosleep(&pause, NULL);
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

enum fs_status run_copy_begin(struct run_copy **out, const struct run_copy_options *options,
                              struct err *err)
{
    pthread_condattr_t clock;
    struct run_copy *copy = calloc(1, sizeof(*copy));
    if (copy == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory for the journal's copy");
    }
    pthread_mutex_init(&copy->mutex, NULL);
    pthread_condattr_init(&clock);
    pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
    pthread_cond_init(&copy->changed, &clock);
    pthread_condattr_destroy(&clock);
    copy->options = *options;
    copy->line = 1;
    copy->begun_ns = clock_wall_ns();
    (void)snprintf(copy->subject, sizeof(copy->subject), JOURNAL_SUBJECT_PREFIX "%s", options->run);
    copy->fd = open(options->path, O_RDONLY | O_CLOEXEC);
    enum fs_status status = copy->fd < 0
                                ? err_set_errno(err, ST_IO, errno, "journal %s", options->path)
                                : thread_start(&copy->thread, work, copy, err);
    if (status != ST_OK) {
        destroy(copy);
        return status;
    }
    *out = copy;
    return ST_OK;
}

void run_copy_state(struct run_copy *copy, const char *text)
{
    char *state = copy != NULL ? strdup(text) : NULL;
    if (state != NULL) {
        pthread_mutex_lock(&copy->mutex);
        free(copy->state);
        copy->state = state;
        pthread_cond_broadcast(&copy->changed);
        pthread_mutex_unlock(&copy->mutex);
    }
}

enum fs_status run_copy_await(struct run_copy *copy, bool is_required, struct err *err)
{
    struct stat file;
    if (copy == NULL || fstat(copy->fd, &file) != 0) {
        return ST_OK;
    }
    const struct timespec until = clock_after_ns(is_required ? REQUIRED_NS : 2 * ANSWER_NS);
    pthread_mutex_lock(&copy->mutex);
    copy->wanted = file.st_size > copy->wanted ? file.st_size : copy->wanted;
    pthread_cond_broadcast(&copy->changed);
    /* No other machine can resume a run whose first line is not on the servers. */
    bool is_late = false;
    while (!is_late && copy->copied < file.st_size &&
           (copy->trouble[0] == '\0' || (is_required && copy->copied > 0))) {
        is_late = pthread_cond_timedwait(&copy->changed, &copy->mutex, &until) == ETIMEDOUT;
    }
    enum fs_status status =
        is_required && is_late && copy->copied < file.st_size
            ? err_set(err, ST_TIMEOUT,
                      "the step was not started, because another machine could not know that it "
                      "has run: cannot copy the journal to FARSHORE_JOURNAL: %.200s",
                      copy->trouble[0] != '\0' ? copy->trouble : "timed out")
            : ST_OK;
    pthread_mutex_unlock(&copy->mutex);
    return status;
}

bool run_copy_error(struct run_copy *copy, char *out, size_t out_bytes)
{
    out[0] = '\0';
    if (copy != NULL) {
        pthread_mutex_lock(&copy->mutex);
        text_copy(out, out_bytes, copy->trouble);
        pthread_mutex_unlock(&copy->mutex);
    }
    return out[0] != '\0';
}

enum fs_status run_copy_end(struct run_copy *copy, struct err *err)
{
    if (copy == NULL) {
        return ST_OK;
    }
    pthread_mutex_lock(&copy->mutex);
    copy->end_ns = clock_mono_ns() + ANSWER_NS;
    pthread_cond_broadcast(&copy->changed);
    pthread_mutex_unlock(&copy->mutex);
    pthread_join(copy->thread, NULL);
    bool is_whole = lseek(copy->fd, 0, SEEK_END) <= copy->at;
    enum fs_status status = is_whole
                                ? ST_OK
                                : err_set(err, ST_TIMEOUT, "%s",
                                          copy->trouble[0] != '\0' ? copy->trouble : "timed out");
    destroy(copy);
    return status;
}

/* ---- a run that nobody makes any more ---- */

struct last_word {
    const char *run, *text;
};

/* Another run may speak there by now. */
static bool put_last_word(void *context, const char *old, size_t old_bytes, struct strbuf *out)
{
    const struct last_word *word = context;
    if (memmem(old, old_bytes, word->run, strlen(word->run)) == NULL) {
        return false;
    }
    strbuf_put(out, word->text);
    return true;
}

enum fs_status run_copy_last_state(const struct run_copy_options *options, const char *text,
                                   struct err *err)
{
    struct last_word word = {options->run, text};
    const struct shared_value value = {.api = options->api,
                                       .permit = options->permit,
                                       .region = options->region,
                                       .key = SHARED_KEY_RUN,
                                       .make = put_last_word,
                                       .context = &word};
    return shared_value_change(&value, err);
}

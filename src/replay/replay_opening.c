/*
 * replay_opening.c - open a recording off the loop: its disk may be slow, or hang.
 *
 * How:   one thread calls replay_open(). It is joined, unlike a worker of net/worker.h, so that
 *        with a fast disk the result is there before the next key is read.
 * Rules: the thread owns the struct until it is joined. Its message is stored until then.
 * See:   console_replay.c
 */
#include "farshore/replay/replay_opening.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/replay/replay_state.h"

struct replay_opening {
    struct replay_open_options options;
    char path[REPLAY_PATH_BYTES];
    pthread_t thread;
    bool is_joined;
    enum fs_status status;
    struct err err;
    struct replay *replay;
    char message[256]; /* "" none */
    enum severity severity;
};

static void store_message(void *context, enum severity severity, const char *text)
{
    struct replay_opening *opening = context;
    text_copy(opening->message, sizeof(opening->message), text);
    opening->severity = severity;
}

static void *open_in_thread(void *context)
{
    struct replay_opening *opening = context;
    struct replay_open_options options = opening->options;
    options.path = opening->path;
    options.context = opening;
    options.say = store_message;
    opening->status = replay_open(&options, &opening->replay, &opening->err);
    return NULL;
}

enum fs_status replay_opening_start(const struct replay_open_options *options,
                                    struct replay_opening **out, struct err *err)
{
    AUTO_FREE struct replay_opening *opening = calloc(1, sizeof(*opening));
    if (opening == NULL) {
        return err_no_memory(err);
    }
    opening->options = *options;
    text_copy(opening->path, sizeof(opening->path), options->path);
    TRY(thread_start(&opening->thread, open_in_thread, opening, err));
    *out = TAKE(opening);
    return ST_OK;
}

bool replay_opening_is_done(struct replay_opening *opening, int wait_ms)
{
    if (!opening->is_joined) {
        opening->is_joined =
            thread_join_until(opening->thread, clock_mono_ns() + wait_ms * NS_PER_MS);
    }
    return opening->is_joined;
}

enum fs_status replay_opening_take(struct replay_opening *opening, struct replay **out,
                                   struct err *err)
{
    enum fs_status status = opening->status;
    *out = opening->replay;
    if (status != ST_OK) {
        (void)err_set(err, status, "cannot look back: %s", opening->err.text);
    } else {
        opening->replay->options.context = opening->options.context;
        opening->replay->options.say = opening->options.say;
        if (opening->message[0] != '\0') {
            replay_message(opening->replay, opening->severity, "%s", opening->message);
        }
    }
    free(opening);
    return status;
}

void replay_opening_end(struct replay_opening *opening, int wait_ms)
{
    if (opening != NULL && replay_opening_is_done(opening, wait_ms)) {
        replay_close(opening->replay);
        free(opening);
    }
}

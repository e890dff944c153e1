/*
 * replay_opening.c - open a recording off the loop: its disk may be slow, or hang.
 *
 * How:   a thread that does one replay_open(); who joins it has the result. No worker of net/worker.h: a
 *        fast disk answers before the next key is looked at, and then nothing may be left to come.
 * Rules: until it is joined all of it is the thread's. What replay_open() says is kept until then.
 * See:   console_replay.c
 */
#include "replay_opening.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "replay_impl.h"

struct replay_opening {
    struct replay_open_options options;
    char path[REPLAY_PATH_BYTES];
    pthread_t thread;
    bool is_joined;
    enum fs_status status;
    struct err err;
    struct replay *replay;
    char said[256]; /* "" nothing */
    enum severity severity;
};

static void keep(void *context, enum severity severity, const char *text)
{
    struct replay_opening *opening = context;
    text_copy(opening->said, sizeof(opening->said), text);
    opening->severity = severity;
}

static void *run(void *context)
{
    struct replay_opening *opening = context;
    struct replay_open_options options = opening->options;
    options.path = opening->path;
    options.context = opening;
    options.say = keep;
    opening->status = replay_open(&options, &opening->replay, &opening->err);
    return NULL;
}

enum fs_status replay_opening_start(const struct replay_open_options *options,
                                    struct replay_opening **out, struct err *err)
{
    struct replay_opening *opening = calloc(1, sizeof(*opening));
    if (opening == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    opening->options = *options;
    text_copy(opening->path, sizeof(opening->path), options->path);
    enum fs_status status = thread_start(&opening->thread, run, opening, err);
    if (status != ST_OK) {
        free(opening);
        return status;
    }
    *out = opening;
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
        if (opening->said[0] != '\0') {
            replay_message(opening->replay, opening->severity, "%s", opening->said);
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

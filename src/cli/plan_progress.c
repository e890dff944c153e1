/*
 * plan_progress.c - see plan_progress.h.
 *
 * How:   the command's thread blocks in its queries, so another thread prints. It prints whole lines,
 *        because a credential command may use the terminal meanwhile.
 */
#include "plan_progress.h"

#include <poll.h>
#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"

#define PAUSE_MS 2000
#define LONG_PAUSE_MS 10000
#define QUICK_LINES 10 /* after these, the pause is long */

static void print_line(const struct plan_progress *progress, long long seconds)
{
    char counts[128];
    switch (atomic_load(&progress->phase)) {
    case PHASE_OBSERVING:
        fprintf(stderr, "farshore: %lld s: observing the regions\n", seconds);
        break;
    case PHASE_WAITING:
        break;
    case PHASE_QUERYING:
        if (clock_mono_ns() - atomic_load(&progress->said_ns) < LONG_PAUSE_MS * NS_PER_MS) {
            break;
        }
        fprintf(stderr, "farshore: %lld s: querying the lock, the streams and their consumers\n",
                seconds);
        break;
    case PHASE_COUNTING:
        tail_progress_print(&progress->tails, counts, sizeof(counts));
        fprintf(stderr, "farshore: %lld s: counting the unreplicated messages: %s\n", seconds,
                counts);
        break;
    }
}

static void *print_lines(void *context)
{
    const struct plan_progress *progress = context;
    struct pollfd stop = {.fd = progress->stop_fd, .events = POLLIN};
    int64_t begin_ns = clock_mono_ns();
    for (int lines = 0; poll(&stop, 1, lines < QUICK_LINES ? PAUSE_MS : LONG_PAUSE_MS) == 0;
         lines++) {
        print_line(progress, (long long)((clock_mono_ns() - begin_ns) / NS_PER_S));
    }
    return NULL;
}

void plan_progress_start(struct plan_progress *progress)
{
    *progress = (struct plan_progress){.phase = PHASE_OBSERVING, .stop_fd = system_event_open()};
    progress->has_thread = progress->stop_fd >= 0 &&
                           thread_start(&progress->thread, print_lines, progress, NULL) == ST_OK;
}

void plan_progress_say(void *context, const char *text)
{
    struct plan_progress *progress = context;
    atomic_store(&progress->said_ns, clock_mono_ns());
    fprintf(stderr, "farshore: %s\n", text);
}

void plan_progress_stop(struct plan_progress *progress)
{
    if (progress->has_thread) {
        system_event_raise(progress->stop_fd);
        pthread_join(progress->thread, NULL);
    }
    file_close(progress->stop_fd);
    progress->has_thread = false;
    progress->stop_fd = -1;
}

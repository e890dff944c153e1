/*
 * stop_at.c - end or hold a process at one line of its journal, to the instruction.
 *
 * Why:   "killed anywhere, it goes on to the same end" is proven only where it was killed exactly there; a
 *        signal from outside lands anywhere.
 * How:   preloaded. The write that holds FS_STOP_TEXT is the place; FS_STOP_WHERE says before it, behind
 *        it, or "torn" in its middle. What the process did between two lines lies before the second.
 *        With FS_STOP_HOLD, a fifo, the thread waits there until somebody has opened and closed it; else
 *        the process is killed.
 *        FS_PAUSE_TEXT and the fifo FS_PAUSE_HOLD hold the thread before another line, or before the same.
 *        Each line with that text is held, for as long as the fifo exists.
 *        With FS_CLOCK_OFF_S, the process also reads a wall clock that is so many seconds ahead.
 * Rules: nothing of it is in the product. The first such write counts, or the one after FS_STOP_SKIP of them.
 *        With FS_STOP_AFTER, only the writes after the first one that has that text count.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

typedef ssize_t write_function(int fd, const void *bytes, size_t count);

typedef int clock_function(clockid_t clock, struct timespec *now);

/* The kernel compares the deadlines of libraries with the true time, so only the program is misled. */
int clock_gettime(clockid_t clock, struct timespec *now)
{
    static void *_Atomic found;
    clock_function *next = NULL;
    void *symbol = atomic_load(&found);
    const char *off_s = clock == CLOCK_REALTIME ? getenv("FS_CLOCK_OFF_S") : NULL;
    Dl_info caller;
    if (symbol == NULL) {
        symbol = dlsym(RTLD_NEXT, "clock_gettime");
        atomic_store(&found, symbol);
    }
    memcpy(&next, &symbol, sizeof(next));
    int result = next(clock, now);
    if (off_s != NULL && dladdr(__builtin_return_address(0), &caller) != 0 &&
        strstr(caller.dli_fname, ".so") == NULL) {
        now->tv_sec += strtol(off_s, NULL, 10);
    }
    return result;
}

static void hold(const char *fifo)
{
    char byte;
    int fd = open(fifo, O_RDONLY | O_CLOEXEC); /* waits for a writer */
    while (fd >= 0 && read(fd, &byte, 1) > 0) {
    }
    (void)close(fd);
}

static void pause_before(const void *bytes, size_t count)
{
    const char *text = getenv("FS_PAUSE_TEXT");
    const char *fifo = getenv("FS_PAUSE_HOLD");
    if (text != NULL && fifo != NULL && memmem(bytes, count, text, strlen(text)) != NULL) {
        hold(fifo);
    }
}

static void stop(void)
{
    const char *fifo = getenv("FS_STOP_HOLD");
    if (fifo == NULL) {
        (void)kill(getpid(), SIGKILL);
        for (;;) {
            (void)pause();
        }
    }
    hold(fifo);
}

static bool follows_first_line(const void *bytes, size_t count)
{
    static atomic_bool is_written;
    const char *first = getenv("FS_STOP_AFTER");
    if (first == NULL || atomic_load(&is_written)) {
        return true;
    }
    atomic_store(&is_written, memmem(bytes, count, first, strlen(first)) != NULL);
    return false;
}

ssize_t write(int fd, const void *bytes, size_t count)
{
    static atomic_long seen;
    const char *skip = getenv("FS_STOP_SKIP");
    write_function *next = NULL;
    void *symbol = dlsym(RTLD_NEXT, "write");
    const char *text = getenv("FS_STOP_TEXT");
    const char *where = getenv("FS_STOP_WHERE");
    memcpy(&next, &symbol, sizeof(next));
    if (count < 5 || memcmp(bytes, "{\"n\":", 5) != 0) {
        return next(fd, bytes, count);
    }
    pause_before(bytes, count);
    if (text == NULL || where == NULL || !follows_first_line(bytes, count) ||
        memmem(bytes, count, text, strlen(text)) == NULL ||
        atomic_fetch_add(&seen, 1) != (skip != NULL ? strtol(skip, NULL, 10) : 0)) {
        return next(fd, bytes, count);
    }
    if (strcmp(where, "torn") == 0) {
        (void)next(fd, bytes, count / 2);
    }
    if (strcmp(where, "behind") != 0) {
        stop();
        return next(fd, bytes, count);
    }
    ssize_t done = next(fd, bytes, count);
    stop();
    return done;
}

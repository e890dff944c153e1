/*
 * gate_linker.c - link each new file at once, and release what the server removed once that is safe.
 *
 * Rules: only a proof from well after a removal releases it, because an erase takes several steps.
 *        Removed streams are judged before anything is released: they need the linked Raft groups.
 * See:   gate_linker.h; tests/integration/keep_names/watcher.py
 */
#include "gate_linker.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"
#include "farshore/gate/gate_print.h"
#include "farshore/gate/gate_removed.h"

#define IDLE_TICK_NS (2 * NS_PER_S)
#define BUSY_TICK_NS (200 * NS_PER_MS) /* while something is held */
#define SETTLE_NS NS_PER_S
#define IDENTIFY_NS (10 * NS_PER_S) /* between judgements of unidentified folders */
#define REPAIR_NS (5 * NS_PER_S)    /* between full updates while something fails */
#define POLL_NS (NS_PER_S / 2)      /* between full updates without inotify */
#define DOUBT_NS (10 * NS_PER_S)    /* for the server to finish writing its meta state */
#define STALLED_NS (30 * NS_PER_S)

struct watched_folder {
    int id; /* from system_changes_add(); ascends */
    char *path;
};

struct gate_linker {
    const struct gate_options *options;
    pthread_t thread;
    int stop_fd;
    _Atomic int64_t proof_ns;

    struct gate_links links;
    bool is_open;   /* the links are */
    int changes_fd; /* -1 while they are not, or inotify cannot be used */
    struct watched_folder *folders;
    size_t folder_count;
    bool has_lost_root;
    struct gate_judging judging;
    char lock_account[WATCHER_NAME_BYTES];                /* this thread's copy of the report's */
    struct err open_problem, judge_problem;               /* the first: also why it polls */
    int64_t ticked_ns, repair_ns, judge_ns, consumers_ns; /* the last three: when each is due */

    pthread_mutex_t mutex; /* guards the rest */
    struct watcher_report report;
    int64_t report_ns;
};

/* ---- changes ---- */

static int compare_ids(const void *left, const void *right)
{
    const struct watched_folder *a = left, *b = right;
    return (a->id > b->id) - (a->id < b->id);
}

static struct watched_folder *find_folder(const struct gate_linker *linker, int id)
{
    return linker->folder_count == 0
               ? NULL
               : bsearch(&(struct watched_folder){.id = id}, linker->folders, linker->folder_count,
                         sizeof(*linker->folders), compare_ids);
}

static bool add_folder(struct gate_linker *linker, int id, const char *path)
{
    struct watched_folder *known = find_folder(linker, id);
    char *copy = strdup(path);
    if (copy != NULL && known != NULL) {
        free(known->path);
        known->path = copy;
        return true;
    }
    struct watched_folder *rows =
        copy != NULL ? reallocarray(linker->folders, linker->folder_count + 1, sizeof(*rows))
                     : NULL;
    if (rows == NULL) {
        free(copy);
        return false;
    }
    size_t at = linker->folder_count++;
    for (; at > 0 && rows[at - 1].id > id; at--) {
        rows[at] = rows[at - 1];
    }
    rows[at] = (struct watched_folder){id, copy};
    linker->folders = rows;
    return true;
}

static void watch_folder(void *context, const char *path)
{
    struct gate_linker *linker = context;
    char whole[FILE_PATH_BYTES] = "";
    (void)path_join(whole, sizeof(whole), linker->links.root, path, NULL);
    int id = system_changes_add(linker->changes_fd, whole);
    if ((id < 0 || !add_folder(linker, id, path)) && errno != ENOENT) {
        (void)err_set(&linker->links.problem, ST_IO, "cannot follow %.200s: %s", whole,
                      errno == ENOSPC ? "raise the sysctl fs.inotify.max_user_watches"
                                      : "inotify has failed");
    }
}

/* For when events may have been missed. */
static void update_all(struct gate_linker *linker)
{
    linker->links.is_attended = false;
    gate_links_update(&linker->links, "");
    linker->links.is_attended = linker->changes_fd >= 0;
}

static void take_change(void *context, int id, enum system_change change, const char *name)
{
    struct gate_linker *linker = context;
    char path[FILE_PATH_BYTES];
    struct watched_folder *folder = find_folder(linker, id);
    if (change == SYSTEM_CHANGE_MISSED) {
        update_all(linker);
    } else if (folder != NULL && change == SYSTEM_CHANGE_ENTRY) {
        (void)snprintf(path, sizeof(path), "%s%s%s", folder->path,
                       folder->path[0] != '\0' ? "/" : "", name);
        gate_links_update(&linker->links, path);
    } else if (folder != NULL && folder->path[0] == '\0') {
        linker->has_lost_root = true;
    } else if (folder != NULL && change == SYSTEM_CHANGE_DROPPED) {
        free(folder->path);
        size_t after = --linker->folder_count - (size_t)(folder - linker->folders);
        memmove(folder, folder + 1, after * sizeof(*folder));
    } else if (folder != NULL && change == SYSTEM_CHANGE_MOVED) {
        /* It was set aside or is being deleted. If it came back, the update follows it again. */
        text_copy(path, sizeof(path), folder->path);
        system_changes_remove(linker->changes_fd, id);
        gate_links_update(&linker->links, path);
    }
}

/* All that is queued now, because a removed stream's later events may show that it lacks a block. */
static void take_events(struct gate_linker *linker)
{
    system_changes_read(linker->changes_fd, take_change, linker);
}

/* ---- the links ---- */

static void close_links(struct gate_linker *linker)
{
    while (linker->folder_count > 0) {
        free(linker->folders[--linker->folder_count].path);
    }
    gate_links_close(&linker->links);
    file_close(linker->changes_fd);
    linker->changes_fd = -1;
    linker->is_open = linker->has_lost_root = false;
}

/* An update of everything must follow, which adds the folders. */
static void open_changes(struct gate_linker *linker)
{
    linker->open_problem = (struct err){0};
    linker->changes_fd = system_changes_open();
    if (linker->changes_fd >= 0) {
        linker->links.on_folder = watch_folder;
        linker->links.context = linker;
    } else if (errno == EMFILE) {
        (void)err_set(&linker->open_problem, ST_IO,
                      "cannot use inotify, so the watcher polls, and may miss the newest block; "
                      "raise the sysctl fs.inotify.max_user_instances");
    } else {
        (void)err_set_errno(&linker->open_problem, ST_IO, errno,
                            "the watcher polls, and may miss the newest block, because it cannot "
                            "use inotify");
    }
}

static void open_links(struct gate_linker *linker)
{
    struct gate_store store;
    struct err *err = &linker->open_problem;
    *err = (struct err){0};
    enum fs_status status = gate_store_locate(&store, linker->options->store, err);
    if (status == ST_OK && access(store.root, F_OK) != 0) {
        status = err_set(err, ST_NOT_FOUND,
                         "%.300s does not exist; unless the server is about to create it, correct "
                         "--store",
                         store.root);
    }
    if (status == ST_OK) {
        status = gate_links_open(&linker->links, &store, err);
    }
    gate_store_end(&store);
    if (status != ST_OK) {
        close_links(linker);
        return;
    }
    linker->is_open = true;
    open_changes(linker);
    update_all(linker);
    linker->links.has_removed = true; /* perhaps by an earlier process */
}

/* When a task is due again that began at that CPU time. It takes at most a tenth of a core. */
static int64_t next_turn(int64_t began_cpu_ns, int64_t pause_ns)
{
    return clock_mono_ns() + pause_ns + 9 * (clock_cpu_ns() - began_cpu_ns);
}

static void judge(struct gate_linker *linker, int64_t before_ns)
{
    int64_t began_ns = clock_mono_ns(), cpu_ns = clock_cpu_ns();
    struct gate_judging *judging = &linker->judging;
    uint64_t held = linker->links.held_bytes + judging->left_bytes;
    /* These have been judged once, and not found to be failed over. */
    bool is_early =
        judging->left_bytes > gate_links_bound(&linker->links, held) && !linker->links.has_removed;
    uint64_t bytes = judging->left_bytes;
    judging->before_ns = is_early ? began_ns : before_ns;
    judging->doubt_ns = began_ns - DOUBT_NS;
    linker->links.has_removed = false;
    linker->judge_problem = (struct err){0};
    pthread_mutex_lock(&linker->mutex);
    text_copy(linker->lock_account, WATCHER_NAME_BYTES, linker->report.lock_account);
    pthread_mutex_unlock(&linker->mutex);
    judging->lock_account = text_unless_empty(linker->lock_account);
    (void)gate_judge_removed(judging, &linker->judge_problem);
    if (is_early && bytes > judging->left_bytes) {
        linker->links.released_early_bytes += bytes - judging->left_bytes;
    }
    linker->judge_ns = next_turn(cpu_ns, SETTLE_NS / 2);
}

static void tend_links(struct gate_linker *linker, int64_t now_ns, bool was_proven)
{
    struct gate_links *links = &linker->links;
    int64_t before_ns = atomic_load(&linker->proof_ns) - SETTLE_NS, cpu_ns = clock_cpu_ns();
    if ((links->problem.status != ST_OK || linker->changes_fd < 0) && now_ns >= linker->repair_ns) {
        if (linker->changes_fd < 0) {
            open_changes(linker);
        }
        update_all(linker);
        linker->repair_ns = next_turn(cpu_ns, linker->changes_fd < 0 ? POLL_NS : REPAIR_NS);
    }
    if (links->is_proven ? !was_proven : now_ns >= linker->consumers_ns) {
        gate_links_update_consumers(links);
        linker->consumers_ns = next_turn(cpu_ns, NS_PER_S / 2);
    }
    bool has_pending = links->has_removed || linker->judging.left > 0 ||
                       dir_has(links->folder, "../" GATE_FENCED_ORIGINS);
    if ((has_pending && now_ns >= linker->judge_ns) ||
        (linker->judging.unidentified > 0 && now_ns >= linker->judge_ns + IDENTIFY_NS)) {
        judge(linker, before_ns);
    }
    /* A removed stream that is not judged yet may need the links of its Raft group. */
    if (links->change_count == 0 || links->has_removed) {
        return;
    }
    gate_links_release(links, before_ns);
    uint64_t others = linker->judging.left_bytes;
    uint64_t most = gate_links_bound(links, links->held_bytes + others);
    gate_links_trim(links, most > others ? most - others : 0, linker->ticked_ns);
}

static void publish_report(struct gate_linker *linker)
{
    const struct gate_links *links = &linker->links;
    const struct err *problem = links->problem.status != ST_OK ? &links->problem
                                : linker->changes_fd < 0       ? &linker->open_problem
                                                               : &linker->judge_problem;
    uint64_t held = links->held_bytes + linker->judging.left_bytes;
    uint64_t most = linker->is_open ? gate_links_bound(links, held) : 0;
    LOCK_SCOPE(&linker->mutex);
    if (links->released_early_bytes > 0 && linker->report.released_early_bytes == 0) {
        gate_print(linker->options->out,
                   "WARNING: the disk is short, so the oldest files that the server has removed "
                   "are released without proof that no failover happened");
    }
    linker->report_ns = clock_mono_ns();
    linker->report.streams = links->streams;
    linker->report.held_bytes = held;
    linker->report.held_bytes_most = most;
    linker->report.released_early_bytes = links->released_early_bytes;
    (void)text_clean(linker->report.store_problem, WATCHER_PROBLEM_BYTES, problem->text,
                     strlen(problem->text));
}

static bool is_proven(struct gate_linker *linker, int64_t now_ns)
{
    return now_ns - atomic_load(&linker->proof_ns) < GATE_PROOF_NS;
}

static void *follow_store(void *context)
{
    struct gate_linker *linker = context;
    struct gate_links *links = &linker->links;
    for (bool was_proven = false;;) {
        bool is_busy = linker->changes_fd < 0 || links->change_count > 0 || links->has_removed ||
                       linker->judging.left > 0 || !was_proven;
        int64_t due_ns = linker->ticked_ns + (is_busy ? BUSY_TICK_NS : IDLE_TICK_NS);
        int64_t wait_ms = (due_ns - clock_mono_ns() + NS_PER_MS - 1) / NS_PER_MS;
        struct pollfd fds[] = {{.fd = linker->stop_fd, .events = POLLIN},
                               {.fd = linker->changes_fd, .events = POLLIN}};
        if (poll(fds, 2, wait_ms > 0 ? (int)wait_ms : 0) > 0 && fds[0].revents != 0) {
            return NULL;
        }
        int64_t now_ns = clock_mono_ns();
        links->is_proven = is_proven(linker, now_ns);
        if (fds[1].revents != 0) {
            take_events(linker);
        }
        if (now_ns < due_ns) {
            continue;
        }
        if (!linker->is_open || linker->has_lost_root || !gate_links_exist(links)) {
            close_links(linker);
            open_links(linker);
        }
        if (linker->is_open) {
            tend_links(linker, now_ns, was_proven);
        }
        publish_report(linker);
        was_proven = links->is_proven;
        linker->ticked_ns = now_ns;
    }
}

/* ---- on the main thread ---- */

struct gate_linker *gate_linker_start(const struct gate_options *options)
{
    struct gate_linker *linker = calloc(1, sizeof(*linker));
    if (linker == NULL) {
        return NULL;
    }
    linker->options = options;
    linker->links.lock = linker->changes_fd = -1;
    linker->report_ns = clock_mono_ns();
    linker->judging = (struct gate_judging){.store = options->store,
                                            .region = options->region,
                                            .key = options->key,
                                            .out = options->out};
    atomic_init(&linker->proof_ns, -GATE_PROOF_NS);
    linker->stop_fd = system_event_open();
    pthread_mutex_init(&linker->mutex, NULL);
    gate_linker_set_lock_account(linker, options->config->gate.lock_account);
    if (linker->stop_fd < 0 || thread_start(&linker->thread, follow_store, linker, NULL) != ST_OK) {
        file_close(linker->stop_fd);
        free(linker);
        return NULL;
    }
    return linker;
}

void gate_linker_stop(struct gate_linker *linker)
{
    if (linker != NULL) {
        system_event_raise(linker->stop_fd);
        pthread_join(linker->thread, NULL);
        if (linker->is_open) {
            linker->links.is_proven =
                is_proven(linker, clock_mono_ns()) && !linker->links.has_removed;
            gate_links_leave(&linker->links);
        }
        close_links(linker);
        free(linker->folders);
        file_close(linker->stop_fd);
        pthread_mutex_destroy(&linker->mutex);
        free(linker);
    }
}

void gate_linker_prove(struct gate_linker *linker, int64_t at_ns)
{
    atomic_store(&linker->proof_ns, at_ns);
}

void gate_linker_set_lock_account(struct gate_linker *linker, const char *account)
{
    LOCK_SCOPE(&linker->mutex);
    text_copy(linker->report.lock_account, WATCHER_NAME_BYTES, account);
}

void gate_note_stall(struct watcher_report *report, int64_t ran_ns, const char *work)
{
    if (clock_mono_ns() - ran_ns >= STALLED_NS) {
        report->is_stalled = true;
        (void)snprintf(report->store_problem, sizeof(report->store_problem),
                       "the watcher's thread that %s has stalled; check the disk, and restart the "
                       "watcher",
                       work);
    }
}

void gate_linker_report(struct gate_linker *linker, struct watcher_report *report)
{
    LOCK_SCOPE(&linker->mutex);
    report->streams = linker->report.streams;
    report->held_bytes = linker->report.held_bytes;
    report->held_bytes_most = linker->report.held_bytes_most;
    report->released_early_bytes = linker->report.released_early_bytes;
    text_copy(report->store_problem, WATCHER_PROBLEM_BYTES, linker->report.store_problem);
    report->is_stalled = false;
    gate_note_stall(report, linker->report_ns, "releases the links");
}

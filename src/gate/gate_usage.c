/*
 * gate_usage.c - walk the set-aside folders, and measure the disk space that they take.
 *
 * See: gate_folders.h; tests/unit/gate/test_gate_folders.c
 */
#include <ftw.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/store/store_bytes.h"
#include "gate_aside.h"
#include "gate_folders_impl.h"

#define COUNT_PAUSE_NS (3 * NS_PER_S)
#define NAMES_MOST 3

/* NOLINTNEXTLINE(misc-no-recursion): the tree has three levels */
static bool walk_below(struct gate_folder_walk *walk, const char *parent, const char *name,
                       size_t depth, struct err *err)
{
    char path[FILE_PATH_BYTES];
    struct store_list list = {0};
    bool goes_on = true;
    if (path_join(path, sizeof(path), parent, name, err) != ST_OK) {
        return true;
    }
    if (depth == STORE_FOLDER_NAMES) {
        return walk->visit(walk, path);
    }
    (void)store_list_open(&list, path, err);
    for (size_t i = 0; i < list.count && goes_on; i++) {
        walk->names[depth] = list.entries[i]->d_name;
        goes_on = walk_below(walk, path, walk->names[depth], depth + 1, err);
    }
    store_list_close(&list);
    return goes_on;
}

void gate_walk_folders(struct gate_folder_walk *walk, struct err *err)
{
    walk->is_unidentified = false;
    if (walk_below(walk, walk->aside, "streams", 0, err) && walk->includes_unidentified) {
        walk->is_unidentified = true;
        (void)walk_below(walk, walk->aside, GATE_UNIDENTIFIED, 0, err);
    }
}

static thread_local uint64_t unshared_bytes;

static int add_unshared(const char *, const struct stat *info, int kind, struct FTW *)
{
    unshared_bytes += kind == FTW_F && info->st_nlink == 1 ? (uint64_t)info->st_blocks * 512 : 0;
    return 0;
}

uint64_t gate_unshared_bytes(const char *path)
{
    unshared_bytes = 0;
    (void)nftw(path, add_unshared, 8, FTW_PHYS); /* NOLINT(concurrency-mt-unsafe) */
    return unshared_bytes;
}

struct usage {
    struct watcher_disk disk;
    struct strbuf streams;
    size_t stream_count;
    char last[WATCHER_NAME_BYTES];
};

static bool count_folder(struct gate_folder_walk *walk, const char *path)
{
    struct usage *usage = walk->context;
    usage->disk.folders++;
    usage->disk.folder_bytes += gate_unshared_bytes(path);
    if (strcmp(usage->last, walk->names[1]) != 0 && usage->stream_count++ < NAMES_MOST) {
        strbuf_printf(&usage->streams, "%s%.100s", usage->stream_count > 1 ? ", " : "",
                      walk->names[1]);
    }
    text_copy(usage->last, sizeof(usage->last), walk->names[1]);
    return true;
}

/* The counting takes at most a hundredth of the time. */
void gate_usage_work(struct gate_job *job)
{
    struct gate_folders *folders = job->folders;
    int64_t began_ns = clock_mono_ns();
    struct gate_store store;
    struct usage usage = {0};
    strbuf_init(&usage.streams, alloc_heap());
    pthread_mutex_lock(&folders->listing_mutex);
    if (gate_store_locate(&store, folders->options.store, NULL) == ST_OK) {
        usage.disk.is_known = true;
        gate_deletion_resume(store.aside);
        gate_walk_folders(&(struct gate_folder_walk){.aside = store.aside,
                                                     .includes_unidentified = true,
                                                     .visit = count_folder,
                                                     .context = &usage},
                          NULL);
    }
    if (usage.stream_count > NAMES_MOST) {
        strbuf_printf(&usage.streams, " and %zu more", usage.stream_count - NAMES_MOST);
    }
    (void)text_clean(usage.disk.streams, sizeof(usage.disk.streams), usage.streams.text,
                     usage.streams.length);
    int64_t now_ns = clock_mono_ns(), pause_ns = 100 * (now_ns - began_ns);
    pthread_mutex_lock(&folders->mutex);
    folders->disk = usage.disk;
    folders->count_ns =
        now_ns + COUNT_PAUSE_NS + (pause_ns < NS_PER_MINUTE ? pause_ns : NS_PER_MINUTE);
    pthread_mutex_unlock(&folders->mutex);
    pthread_mutex_unlock(&folders->listing_mutex);
    gate_store_end(&store);
    strbuf_destroy(&usage.streams);
}

/*
 * gate_removed.c - judge the links of removed streams by the server's own meta state.
 *
 * Rules: only a folder that is proved to be a replaced origin's is offered to reconcile. One that may be
 *        is kept apart, with its Raft logs, until a tail record identifies it or a person deletes it.
 * See:   gate_removed.h; tests/unit/gate/test_gate_links.c
 */
#include "farshore/gate/gate_removed.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/gate/gate_print.h"
#include "farshore/store/store.h"
#include "farshore/store/store_bytes.h"
#include "farshore/store/store_export.h"
#include "gate_aside.h"
#include "gate_identity.h"

static int is_block(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');
    return dot != NULL && strcmp(dot, ".blk") == 0;
}

/* Has the gate set this very folder aside, up to its newest block? The gate's links are then known to
 * be whole if these are. A folder without a block is useless. */
static bool is_needless(const struct gate_store *tree, const struct gate_stream *stream)
{
    char folder[2 * FILE_PATH_BYTES], path[3 * FILE_PATH_BYTES];
    AUTO_FREE struct dirent **blocks = NULL;
    struct stat own, other;
    (void)snprintf(folder, sizeof(folder), "%s/%s/streams/%s/msgs", tree->root, stream->account,
                   stream->name);
    int count = scandir(folder, &blocks, is_block, versionsort);
    bool is_found = count == 0 || (count < 0 && errno == ENOENT);
    (void)snprintf(path, sizeof(path), "%s/../" STORE_UNATTENDED, folder);
    bool is_attended = access(path, F_OK) != 0;
    if (count > 0) {
        const char *newest = blocks[count - 1]->d_name;
        (void)snprintf(path, sizeof(path), "%s/%s", folder, newest);
        (void)snprintf(folder, sizeof(folder), "%s/streams/%s/%s", tree->aside, stream->account,
                       stream->name);
        AUTO(closedir_at) DIR *dir = stat(path, &own) == 0 ? opendir(folder) : NULL;
        for (const struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
            (void)snprintf(path, sizeof(path), "%s/stream/msgs/%s", entry->d_name, newest);
            if (fstatat(dirfd(dir), path, &other, 0) == 0 && other.st_ino == own.st_ino) {
                is_found = true;
                (void)snprintf(path, sizeof(path), "%s/stream/" STORE_UNATTENDED, entry->d_name);
                (void)(is_attended && unlinkat(dirfd(dir), path, 0));
            }
        }
    }
    for (int i = 0; i < count; i++) {
        free(blocks[i]);
    }
    return is_found;
}

static thread_local uint64_t counted_bytes;

static int count_bytes(const char *, const struct stat *info, int kind, struct FTW *)
{
    counted_bytes += kind == FTW_F ? (uint64_t)info->st_blocks * 512 : 0;
    return 0;
}

static void report_origin(const struct gate_judging *judging, const struct gate_stream *stream,
                          const char *aside)
{
    gate_print(judging->out,
               "the server has erased %s/%s after a failover; its messages are kept in %s",
               stream->account, stream->name, aside);
}

static enum fs_status set_aside(const struct gate_judging *judging, struct gate_store *tree,
                                const struct gate_store *live, bool is_origin, struct err *err)
{
    /* The linked meta state still knows the stream's Raft groups, whose links are beside it. */
    if (live->meta[0] != '\0' &&
        snprintf(tree->meta, sizeof(tree->meta), "%s/" GATE_LINKS "/" GATE_CURRENT_TREE "%s",
                 live->aside, live->meta + strlen(live->root)) < (int)sizeof(tree->meta)) {
        tree->meta_ns = 1;
    }
    tree->streams[0].fate = GATE_REPLACED;
    TRY(gate_move_aside(tree, judging->key, !is_origin, err));
    if (is_origin) {
        report_origin(judging, tree->streams, tree->aside);
    } else {
        gate_print(
            judging->out,
            "the server has erased %s/%s, and its meta state does not show whether a failover did "
            "that; the messages are kept in %s/" GATE_UNIDENTIFIED
            ", which reconcile does not read",
            tree->streams[0].account, tree->streams[0].name, tree->aside);
    }
    return ST_OK;
}

static enum fs_status judge_tree(struct gate_judging *judging, const struct gate_store *live,
                                 const char *folder, const char *name, struct err *err)
{
    AUTO(gate_store_end) struct gate_store tree = {0};
    struct gate_mirror mirror = {0};
    char *end = NULL;
    int64_t removed_ns = strtoll(name, &end, 10);
    gate_store_begin(&tree);
    text_copy(tree.aside, sizeof(tree.aside), live->aside);
    enum fs_status status = path_join(tree.root, sizeof(tree.root), folder, name, err);
    if (status == ST_OK) {
        status = gate_store_read(&tree, judging->key, err);
    }
    bool is_over = status == ST_OK && (tree.stream_count == 0 || is_needless(&tree, tree.streams));
    enum gate_identity identity =
        status == ST_OK && !is_over
            ? gate_identify(live, judging->region, tree.streams, *end != GATE_UNPROVEN, &mirror)
            : GATE_IS_PENDING;
    /* A log that the server is writing, or a snapshot that it replaces, may look damaged. */
    if (identity == GATE_IS_UNKNOWN && live->is_meta_unreadable && judging->doubt_ns > 0 &&
        (judging->unreadable_ns >= judging->doubt_ns ||
         (removed_ns > judging->doubt_ns && removed_ns <= clock_mono_ns()))) {
        identity = GATE_IS_PENDING;
    }
    if (identity == GATE_IS_ORIGIN || identity == GATE_IS_UNKNOWN) {
        tree.streams[0].mirror = identity == GATE_IS_ORIGIN ? &mirror : NULL;
        status = set_aside(judging, &tree, live, identity == GATE_IS_ORIGIN, err);
        is_over = status == ST_OK;
    } else if (identity == GATE_IS_OTHER) {
        /* A time in the future is from before the machine's restart. */
        is_over = judging->before_ns > 0 &&
                  (removed_ns < judging->before_ns || removed_ns > clock_mono_ns()) &&
                  (live->assigned_count > 0 || live->is_meta_unreadable || !live->has_raft_folder);
    }
    /* These may be the last links to the messages. They go only if those are set aside or there are
     * none, or if the stream was no replaced origin and was removed before before_ns. What a
     * kill leaves is judged again. An empty tree waits, because another process may be about to
     * rename a stream into it. */
    if (is_over && (tree.stream_count > 0 || removed_ns < judging->before_ns)) {
        status = dir_remove_tree(folder, name, err);
    } else {
        counted_bytes = 0;
        (void)nftw(tree.root, count_bytes, 8, FTW_PHYS); /* NOLINT(concurrency-mt-unsafe) */
        judging->left_bytes += counted_bytes;
        judging->left++;
    }
    return status;
}

static enum fs_status judge_unidentified(struct gate_judging *judging,
                                         const struct gate_store *live, const char *const *names,
                                         const char *folder, struct err *err)
{
    char path[FILE_PATH_BYTES];
    struct gate_mirror mirror;
    struct gate_stream stream = {.account = names[0], .name = names[1], .mirror = &mirror};
    TEXT_BUF(config);
    TRY(path_join(path, sizeof(path), folder, "stream", err));
    enum fs_status status = ST_OK;
    if (store_read_config(path, names[0], names[1], judging->key, &config, NULL) == ST_OK) {
        stream.config = config.text;
        if (!gate_identify_by_tail(live, judging->region, &stream, &mirror)) {
            judging->unidentified++;
        } else if ((status = gate_move_folder(live, &stream, folder, false, err)) == ST_OK) {
            report_origin(judging, &stream, live->aside);
        }
    }
    return status;
}

/* A server stores the origin's assignment before it applies that, and may learn of the delete first. */
static bool is_closed(const struct gate_store *live, const struct gate_stream *stream)
{
    char folder[2 * FILE_PATH_BYTES];
    (void)snprintf(folder, sizeof(folder), "%s/%s/streams/%s", live->root, stream->account,
                   stream->name);
    return dir_has(folder, "msgs") && !dir_has(folder, "meta.inf");
}

/* The server's meta state is newer than these links, because the gate has set the old one aside. */
static enum fs_status judge_fenced_origin(struct gate_judging *judging,
                                          const struct gate_store *live, const char *const *names,
                                          const char *folder, struct err *err)
{
    char path[FILE_PATH_BYTES];
    struct gate_mirror mirror;
    struct gate_stream stream = {.account = names[0], .name = names[1]};
    TEXT_BUF(config);
    TRY(path_join(path, sizeof(path), folder, "stream", err));
    enum gate_identity identity = GATE_IS_OTHER; /* of links that were never finished */
    if (dir_has(path, "meta.inf")) {
        TRY(store_read_config(path, names[0], names[1], judging->key, &config, err));
        stream.config = config.text;
        identity = gate_identify(live, judging->region, &stream, false, &mirror);
    }
    if (identity == GATE_IS_ORIGIN) {
        /* The server never opens or erases a closed folder, but a failback's new replica would use
         * it. It goes first, so that a kill leaves the links here to be judged again. */
        stream.mirror = &mirror;
        TRY(gate_move_closed(live, &stream, folder, err));
        TRY(gate_move_folder(live, &stream, folder, false, err));
        report_origin(judging, &stream, live->aside);
    } else if (identity == GATE_IS_UNKNOWN) {
        TRY(gate_move_folder(live, &stream, folder, true, err));
    } else if (identity == GATE_IS_OTHER && judging->before_ns > 0 && !is_closed(live, &stream)) {
        /* The server has opened the origin, so the watcher's own links or the next gate protect it. */
        path_parent(path, folder);
        TRY(dir_remove_tree(path, path_name(folder), err));
    }
    return ST_OK;
}

typedef enum fs_status judge_folder_fn(struct gate_judging *judging, const struct gate_store *live,
                                       const char *const *names, const char *folder,
                                       struct err *err);

/* NOLINTNEXTLINE(misc-no-recursion): the tree has three levels */
static enum fs_status walk_folders(struct gate_judging *judging, const struct gate_store *live,
                                   judge_folder_fn *judge, const char *folder, const char **names,
                                   size_t depth, struct err *err)
{
    char path[FILE_PATH_BYTES];
    struct store_list list = {0};
    if (depth == STORE_FOLDER_NAMES) {
        return judge(judging, live, names, folder, err);
    }
    enum fs_status status = store_list_open(&list, folder, err);
    for (size_t i = 0; i < list.count && status == ST_OK; i++) {
        names[depth] = list.entries[i]->d_name;
        status = path_join(path, sizeof(path), folder, names[depth], err);
        if (status == ST_OK) {
            status = walk_folders(judging, live, judge, path, names, depth + 1, err);
        }
    }
    store_list_close(&list);
    (void)rmdir(folder); /* only if it is empty */
    return status;
}

static enum fs_status judge_fenced_origins(struct gate_judging *judging, struct err *err)
{
    AUTO(gate_store_end) struct gate_store live = {0};
    char folder[FILE_PATH_BYTES];
    TRY(gate_store_locate(&live, judging->store, err));
    if (!dir_has(live.aside, GATE_FENCED_ORIGINS)) {
        return ST_OK;
    }
    AUTO(file_close_at) int lock = gate_lock_aside(live.aside);
    live.lock_account = judging->lock_account;
    TRY(gate_store_read(&live, judging->key, err));
    if (live.assigned_count == 0 || live.is_meta_unreadable) {
        return ST_OK; /* the server has not caught up yet */
    }
    TRY(path_join(folder, sizeof(folder), live.aside, GATE_FENCED_ORIGINS, err));
    return walk_folders(judging, &live, judge_fenced_origin, folder,
                        (const char *[STORE_FOLDER_NAMES]){0}, 0, err);
}

static enum fs_status judge_removed_trees(struct gate_judging *judging, struct err *err)
{
    AUTO(gate_store_end) struct gate_store live = {0};
    char folder[FILE_PATH_BYTES];
    judging->left = 0;
    judging->left_bytes = 0;
    judging->unidentified = 0;
    enum fs_status status = gate_store_locate(&live, judging->store, err);
    live.lock_account = judging->lock_account;
    if (status == ST_OK) {
        status =
            path_join(folder, sizeof(folder), live.aside, GATE_LINKS "/" GATE_REMOVED_TREES, err);
    }
    /* A tree is listed first, so that the meta state is at least as new as its removal. */
    AUTO_FREE struct dirent **trees = NULL;
    AUTO(file_close_at) int lock =
        status == ST_OK ? open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    int count = lock >= 0 && flock(lock, LOCK_EX) == 0 ? scandir(folder, &trees, NULL, NULL) : 0;
    bool is_read = (count > 2 || (count > 0 && dir_has(live.aside, GATE_UNIDENTIFIED))) &&
                   (status = gate_store_read(&live, judging->key, err)) == ST_OK;
    if (!is_read || !live.is_meta_unreadable) {
        judging->unreadable_ns = 0;
    } else if (judging->unreadable_ns == 0) {
        judging->unreadable_ns = clock_mono_ns();
    }
    for (int i = 0; i < count; i++) {
        if (is_read && trees[i]->d_name[0] != '.') {
            enum fs_status result = judge_tree(judging, &live, folder, trees[i]->d_name, err);
            status = status_first(status, result);
        }
        free(trees[i]);
    }
    TRY(status);
    if (!is_read) {
        return ST_OK;
    }
    TRY(path_join(folder, sizeof(folder), live.aside, GATE_UNIDENTIFIED, err));
    return walk_folders(judging, &live, judge_unidentified, folder,
                        (const char *[STORE_FOLDER_NAMES]){0}, 0, err);
}

/* The gate's links come first, because they have the Raft logs, and make the watcher's needless. */
enum fs_status gate_judge_removed(struct gate_judging *judging, struct err *err)
{
    enum fs_status status = judge_fenced_origins(judging, err);
    return status_first(status, judge_removed_trees(judging, err));
}

enum fs_status gate_tend_links(struct gate_judging *judging, bool is_proven, bool is_wanted,
                               struct err *err)
{
    AUTO(gate_store_end) struct gate_store store = {0};
    AUTO(gate_links_close) struct gate_links links = {.lock = -1};
    enum fs_status status = gate_store_locate(&store, judging->store, err);
    bool is_needed = status == ST_OK && (is_wanted || dir_has(store.aside, GATE_LINKS));
    status = is_needed ? gate_links_open(&links, &store, err) : status;
    bool is_own = is_needed && status == ST_OK;
    if (is_own) {
        gate_links_update(&links, "");
    }
    if (is_own || status == ST_REFUSED) {
        judging->before_ns = is_own && is_proven ? clock_mono_ns() : 0;
        status = gate_judge_removed(judging, err);
    } else if (status == ST_OK) {
        judging->before_ns = is_proven ? clock_mono_ns() : 0;
        status = judge_fenced_origins(judging, err);
    }
    TRY(status);
    if (is_own) {
        links.is_proven = is_proven;
        gate_links_leave(&links);
        if (links.problem.status != ST_OK) {
            TRY(err_set(err, links.problem.status, "%s", links.problem.text));
        }
    }
    return ST_OK;
}

/*
 * gate_aside.c - rename what a returning server must not start.
 *
 * How:   the Raft groups go first, then the meta state, and the streams last. place_all() says why.
 * Rules: the meta group's peer list and term stay. Without them, servers that return together would
 *        take themselves for a new, smaller meta group, and could elect a leader with no streams.
 *        Every fenced origin is linked, because a run may delete it before the server has started.
 *        If a run has recorded that it will, the links are offered at once, and the origin stays
 *        whole. Without the meta state it serves nothing, and the server erases it.
 *        Any other is closed: its meta.inf goes, so the server never lists the old subjects, and
 *        opens the messages when the meta leader assigns the fenced config. Its links wait in
 *        GATE_FENCED_ORIGINS until the server's new meta state shows its fate (gate_removed.c).
 * See:   gate_aside.h; tests/unit/gate/test_gate.c
 */
#include "gate_aside.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/core/util/json_out.h"
#include "farshore/gate/gate_links.h"
#include "farshore/gate/gate_print.h"
#include "farshore/gate/gate_removed.h"
#include "farshore/store/store.h"

#define PATH(out, ...) make_path((out), TEXT_PARTS(__VA_ARGS__))

struct mover {
    const struct gate_store *store;
    bool (*place)(const char *from, const char *to);
    bool (*is_wanted)(const struct gate_stream *stream);
    const char *parent; /* of the wanted streams' folders, in the set-aside folder */
    bool closes_fenced;
    int64_t at_ns;  /* names the folder of a stream without a known successor */
    char **folders; /* of each wanted stream: where it goes; else NULL */
    enum fs_status status;
    struct err *err;
};

static bool is_replaced(const struct gate_stream *stream)
{
    return stream->fate == GATE_REPLACED;
}

static bool is_being_replaced(const struct gate_stream *stream)
{
    return stream->may_be_deleted;
}

static bool is_only_fenced(const struct gate_stream *stream)
{
    return stream->fate == GATE_FENCED && !stream->may_be_deleted;
}

static const char *choose_parent(bool is_unidentified)
{
    return is_unidentified ? GATE_UNIDENTIFIED : "streams";
}

/* Join the parts with slashes; "" if they do not fit, on which every file operation fails. */
static char *make_path(char out[FILE_PATH_BYTES], const char *const *parts)
{
    size_t length = 0;
    for (size_t i = 0; parts[i] != NULL && length < FILE_PATH_BYTES; i++) {
        length += (size_t)snprintf(out + length, FILE_PATH_BYTES - length, "%s%s", i > 0 ? "/" : "",
                                   parts[i]);
    }
    out[length < FILE_PATH_BYTES ? length : 0] = '\0';
    return out;
}

static bool exists(const char *path)
{
    struct stat info;
    return lstat(path, &info) == 0;
}

/* A symbolic link that leads nowhere is from a move that ended halfway. */
static bool is_taken(const char *path)
{
    return exists(path) && (access(path, F_OK) == 0 || errno != ENOENT);
}

/* A folder that a symbolic link puts on another file system stays there: beside the folder that the
 * server lists, under a hidden name. */
static bool hide_and_point(const char *from, const char *to, const char *entered)
{
    char parent[FILE_PATH_BYTES], real[PATH_MAX], name[64], hidden[FILE_PATH_BYTES];
    path_parent(parent, from);
    (void)snprintf(name, sizeof(name), ".set-aside-%lld", (long long)clock_wall_ns());
    /* The link is on disk first, because nothing would find a hidden folder without it. After a
     * kill in between, the folder is still in the store, and the next gate replaces the link. */
    return realpath(parent, real) != NULL && path_sibling(hidden, sizeof(hidden), real, name) &&
           symlink(hidden, to) == 0 && dir_sync(entered) && rename(from, hidden) == 0;
}

/* Each rename is on disk before the next, so that a power loss keeps their order. */
static bool rename_synced(const char *from, const char *to)
{
    char left[FILE_PATH_BYTES], entered[FILE_PATH_BYTES];
    path_parent(left, from);
    path_parent(entered, to);
    return (rename(from, to) == 0 || (errno == EXDEV && hide_and_point(from, to, entered))) &&
           dir_sync(entered) && dir_sync(left);
}

static bool link_tree(const char *from, const char *to) /* NOLINT(misc-no-recursion) */
{
    char inner_from[FILE_PATH_BYTES], inner_to[FILE_PATH_BYTES];
    AUTO(closedir_at) DIR *dir = opendir(from);
    if (dir == NULL) {
        return errno == ENOTDIR && link(from, to) == 0;
    }
    bool is_done = dir_make(to);
    for (const struct dirent *entry; is_done && (entry = readdir(dir)) != NULL;) {
        is_done = entry->d_name[0] == '.' || link_tree(PATH(inner_from, from, entry->d_name),
                                                       PATH(inner_to, to, entry->d_name));
    }
    int cause = errno;
    errno = cause;
    return is_done;
}

/* Does nothing after a failure, if the source is missing, or if the target exists. */
static void place(struct mover *mover, const char *from, const char *to)
{
    char parent[FILE_PATH_BYTES];
    path_parent(parent, to);
    if (mover->status == ST_OK && exists(from) && !is_taken(to) &&
        (!dir_make_all(parent) || (exists(to) && unlink(to) != 0) || !mover->place(from, to))) {
        mover->status =
            err_set_errno(mover->err, ST_IO, errno, "cannot move %.200s to %.200s", from, to);
    }
}

/* A time as the name of a folder: 20261123T031244.123Z. */
static void print_stamp(char out[DURATION_TEXT_BYTES], int64_t at_ns)
{
    char iso[DURATION_TEXT_BYTES];
    size_t length = time_print_iso(iso, at_ns), kept = 0;
    for (size_t i = 0; i <= length; i++) {
        out[kept] = iso[i];
        kept += iso[i] != '-' && iso[i] != ':' ? 1 : 0;
    }
}

/*
 * A replaced stream's folder is named after the creation of its successor, so that a gate that was
 * killed continues in it. If it is complete, the same stream has come back, as from a backup.
 */
static void choose_folder(const struct gate_store *store, const struct gate_stream *stream,
                          const char *parent, int64_t at_ns, char out[FILE_PATH_BYTES])
{
    char stamp[DURATION_TEXT_BYTES], name[2 * DURATION_TEXT_BYTES], last[FILE_PATH_BYTES];
    print_stamp(stamp, stream->fate == GATE_REPLACED && stream->successor != NULL
                           ? stream->successor->created_ns
                           : at_ns);
    unsigned number = 0;
    do {
        (void)snprintf(name, sizeof(name), "%s-%u", stamp, ++number);
        (void)PATH(out, store->aside, parent, stream->account, stream->name, name);
    } while (is_taken(PATH(last, out, "stream")));
}

static enum fs_status write_record(const struct gate_stream *stream, const char *folder,
                                   struct err *err)
{
    char path[FILE_PATH_BYTES];
    struct file_draft draft;
    TEXT_BUF(text);
    struct json_out out = json_out_object(&text);
    json_int(&out, "version", 1);
    if (stream->mirror != NULL && stream->mirror->has_after_seq) {
        json_uint(&out, "after_seq", stream->mirror->after_seq);
    }
    json_close(&out, '}');
    bool is_open = !text.has_failed && dir_make_all(folder) &&
                   file_draft_open(&draft, PATH(path, folder, "replaced.json"), ".part");
    bool is_written = is_open && file_write_all(draft.fd, text.text, text.length) &&
                      file_draft_commit(&draft, FILE_SYNC_NAME);
    enum fs_status status =
        is_written ? ST_OK : err_set_errno(err, ST_IO, errno, "cannot write to %.400s", folder);
    if (is_open) {
        file_draft_discard(&draft);
    }
    return status;
}

static void prepare_folders(struct mover *mover)
{
    const struct gate_store *store = mover->store;
    char folder[FILE_PATH_BYTES];
    for (size_t i = 0; i < store->stream_count && mover->status == ST_OK; i++) {
        if (mover->is_wanted(&store->streams[i])) {
            choose_folder(store, &store->streams[i], mover->parent, mover->at_ns, folder);
            mover->folders[i] = strdup(folder);
            mover->status = mover->folders[i] != NULL
                                ? write_record(&store->streams[i], folder, mover->err)
                                : err_no_memory(mover->err);
        }
    }
}

static void place_group(void *context, const char *account, const char *name, const char *group)
{
    struct mover *mover = context;
    const struct gate_store *store = mover->store;
    char groups[FILE_PATH_BYTES], from[FILE_PATH_BYTES], to[FILE_PATH_BYTES];
    bool is_name = (group[0] == 'S' || group[0] == 'C') && strchr(group, '/') == NULL;
    path_parent(groups, store->meta);
    for (size_t i = 0; i < store->stream_count && is_name; i++) {
        if (mover->folders[i] != NULL && strcmp(store->streams[i].name, name) == 0 &&
            strcmp(store->streams[i].account, account) == 0) {
            place(mover, PATH(from, groups, group), PATH(to, mover->folders[i], "raft", group));
        }
    }
}

/* A snapshot without the log after it is a valid older state; the reverse is not. */
static void place_meta_state(struct mover *mover, const char *stamp)
{
    static const char *const parts[] = {"msgs", "snapshots"};
    const struct gate_store *store = mover->store;
    char from[FILE_PATH_BYTES], to[FILE_PATH_BYTES];
    for (size_t i = 0; i < 2 && store->meta[0] != '\0'; i++) {
        place(mover, PATH(from, store->meta, parts[i]),
              PATH(to, store->aside, "meta", stamp, parts[i]));
    }
}

/* An export needs the config, which an earlier pass took away if it found the origin only fenced. */
static void link_fenced_config(const struct gate_store *store, const struct gate_stream *stream,
                               const char *folder)
{
    char passes[FILE_PATH_BYTES], path[FILE_PATH_BYTES], newest[FILE_PATH_BYTES] = "";
    DIR *dir = dir_has(folder, "meta.inf") ? NULL : opendir(PATH(passes, store->aside, "meta"));
    if (dir == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        (void)PATH(path, passes, entry->d_name, "fenced", stream->account, stream->name,
                   "meta.inf");
        if (strcmp(path, newest) > 0 && exists(path)) {
            text_copy(newest, sizeof(newest), path);
        }
    }
    closedir(dir);
    if (link(newest, PATH(path, folder, "meta.inf")) == 0) {
        (void)dir_sync(folder);
    }
}

/* stamp: of the folder for the configs of fenced origins; NULL when links are made or moved. */
static void place_streams(struct mover *mover, const char *stamp)
{
    const struct gate_store *store = mover->store;
    char from[FILE_PATH_BYTES], to[FILE_PATH_BYTES];
    for (size_t i = 0; i < store->stream_count; i++) {
        const char *account = store->streams[i].account, *name = store->streams[i].name;
        if (mover->folders[i] != NULL) {
            (void)PATH(from, store->root, account, "streams", name);
            if (stamp != NULL && mover->status == ST_OK) { /* first, so that a kill loses nothing */
                link_fenced_config(store, &store->streams[i], from);
            }
            place(mover, from, PATH(to, mover->folders[i], "stream"));
            link_fenced_config(store, &store->streams[i], to);
        } else if (mover->closes_fenced && is_only_fenced(&store->streams[i])) {
            place(mover, PATH(from, store->root, account, "streams", name, "meta.inf"),
                  PATH(to, store->aside, "meta", stamp, "fenced", account, name, "meta.inf"));
        }
    }
}

static enum fs_status place_all(struct mover *mover, const char *key, const char *stamp,
                                bool *are_groups_known)
{
    const struct gate_store *store = mover->store;
    mover->folders = calloc(store->stream_count + 1, sizeof(*mover->folders));
    if (mover->folders == NULL) {
        return err_no_memory(mover->err);
    }
    /* replaced.json is on disk before the messages arrive, so that every export of them knows
     * which ones the successor lacks. */
    prepare_folders(mover);
    /* Only the meta state names each Raft group's stream, so the groups move while it exists. After
     * a kill, the next gate reads it again and moves the rest into the same folder. */
    *are_groups_known = store->meta_ns == 0 || mover->status != ST_OK ||
                        store_read_groups(store->meta, key, place_group, mover, NULL) == ST_OK;
    if (stamp != NULL) {
        place_meta_state(mover, stamp);
    }
    /* The streams go last. After a kill, any that is left makes the next gate act again, even
     * without the meta state. */
    place_streams(mover, stamp);
    for (size_t i = 0; i < store->stream_count; i++) {
        free(mover->folders[i]);
    }
    free((void *)mover->folders);
    return mover->status;
}

int gate_lock_aside(const char *aside)
{
    int lock = open(aside, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    while (lock >= 0 && flock(lock, LOCK_EX) != 0 && errno == EINTR) {
    }
    return lock;
}

enum fs_status gate_set_aside(const struct gate_store *store, const char *key,
                              bool *are_groups_known, struct err *err)
{
    char stamp[DURATION_TEXT_BYTES];
    int64_t now_ns = clock_wall_ns();
    struct err ignored = {0};
    struct mover linker = {.store = store,
                           .place = link_tree,
                           .is_wanted = is_being_replaced,
                           .parent = "streams",
                           .at_ns = now_ns,
                           .err = err};
    struct mover fenced = {.store = store,
                           .place = link_tree,
                           .is_wanted = is_only_fenced,
                           .parent = GATE_FENCED_ORIGINS,
                           .at_ns = now_ns,
                           .err = &ignored};
    struct mover mover = {.store = store,
                          .place = rename_synced,
                          .is_wanted = is_replaced,
                          .parent = "streams",
                          .at_ns = now_ns,
                          .err = err};
    print_stamp(stamp, now_ns);
    /* A watcher must not judge the new links by the old meta state. */
    (void)dir_make_all(store->aside);
    AUTO(file_close_at) int lock = gate_lock_aside(store->aside);
    /* The server may erase an unsure origin, so nothing moves until its files are linked. A kill
     * during that leaves the store as it was, and the next gate links them again. */
    TRY(place_all(&linker, key, NULL, are_groups_known));
    /* Without links, as on another file system, a fenced origin stays whole. If it is deleted, a
     * closed folder would stay, and a failback would find the old messages in it. */
    mover.closes_fenced = place_all(&fenced, key, NULL, are_groups_known) == ST_OK;
    return place_all(&mover, key, stamp, are_groups_known);
}

enum fs_status gate_move_aside(const struct gate_store *store, const char *key,
                               bool is_unidentified, struct err *err)
{
    bool are_groups_known = false;
    struct stat tree;
    if (stat(store->root, &tree) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot read %.400s", store->root);
    }
    /* The tree's time is that of the stream's removal, and does not change. So after a kill, the
     * stream follows its Raft groups into the same folder. */
    struct mover mover = {.store = store,
                          .place = rename_synced,
                          .is_wanted = is_replaced,
                          .parent = choose_parent(is_unidentified),
                          .at_ns = tree.st_mtim.tv_sec * NS_PER_S + tree.st_mtim.tv_nsec,
                          .err = err};
    return place_all(&mover, key, NULL, &are_groups_known);
}

enum fs_status gate_move_folder(const struct gate_store *store, const struct gate_stream *stream,
                                const char *folder, bool is_unidentified, struct err *err)
{
    char to[FILE_PATH_BYTES], parent[FILE_PATH_BYTES];
    choose_folder(store, stream, choose_parent(is_unidentified), clock_wall_ns(), to);
    path_parent(parent, to);
    /* The rename offers the folder to reconcile, so its position is written first. After a kill in
     * between, it is still kept apart, and is judged again. */
    TRY(write_record(stream, folder, err));
    return (dir_make_all(parent) && rename_synced(folder, to))
               ? ST_OK
               : err_set_errno(err, ST_IO, errno, "cannot move %.200s to %.200s", folder, to);
}

enum fs_status gate_move_closed(const struct gate_store *store, const struct gate_stream *stream,
                                const char *folder, struct err *err)
{
    char from[FILE_PATH_BYTES], to[FILE_PATH_BYTES];
    struct mover mover = {.store = store, .place = rename_synced, .err = err};
    if (!dir_has(PATH(from, store->root, stream->account, "streams", stream->name), "meta.inf")) {
        place(&mover, from, PATH(to, folder, "closed"));
    }
    return mover.status;
}

void gate_report_streams(const struct gate_store *store, const struct gate_replies *replies,
                         FILE *out)
{
    for (size_t i = 0; i < store->stream_count; i++) {
        const struct gate_stream *stream = &store->streams[i];
        const char *account = ready_find_account_name(&replies->others, stream->account);
        account = account != NULL ? account : stream->account;
        if (stream->fate == GATE_REPLACED) {
            gate_print(out, "%s/%s was replaced by a failover to %s", account, stream->name,
                       stream->successor->region);
        } else if (stream->may_be_deleted) {
            gate_print(
                out,
                "%s/%s is being replaced by an unfinished failover; its messages are linked for "
                "an export",
                account, stream->name);
        } else if (stream->fate == GATE_FENCED) {
            gate_print(out, "%s/%s has lost its subjects to %s in %s; its messages stay in place",
                       account, stream->name, stream->successor->name, stream->successor->region);
        }
    }
}

static const char *const mark_names[] = {[GATE_MARK_FENCED] = GATE_LINKS "/fenced",
                                         [GATE_MARK_STOPPING] = "stopping",
                                         [GATE_MARK_RELEASED] = "released"};

bool gate_is_marked(const struct gate_store *store, enum gate_mark mark)
{
    return dir_has(store->aside, mark_names[mark]);
}

bool gate_set_mark(const struct gate_store *store, enum gate_mark mark, bool is_set)
{
    char path[FILE_PATH_BYTES];
    (void)PATH(path, store->aside, mark_names[mark]);
    if (!is_set) {
        return unlink(path) == 0;
    }
    AUTO(file_close_at) int fd = dir_make_all(store->aside) ? file_create(path, O_WRONLY) : -1;
    return fd >= 0;
}

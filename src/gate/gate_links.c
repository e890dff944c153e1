/*
 * gate_links.c - keep a tree of hard links to the folders of a store's streams and Raft groups.
 *
 * How:   a unit is such a folder: ACCOUNT/streams/NAME or ACCOUNT/_js_/GROUP. The server reuses paths,
 *        but no inode that is linked here. So a unit is still the same one while it shares a file with
 *        its links. That is checked, and the links are made, through one descriptor of the folder.
 * Rules: a block that the server has rewritten replaces its link at once, because later messages are
 *        appended to it. A new config or index waits: it may be the first step of an erase.
 * Facts: a server deletes a stream by renaming its folder. It changes linked data in place only to
 *        truncate unacknowledged writes, and before 2.11 for a purge to a sequence. A purge moves the
 *        newest block out of its folder and back, and later messages are appended to that block.
 * See:   gate_links.h; tests/unit/gate/test_gate_links.c
 */
#include "farshore/gate/gate_links.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/store/store_export.h"

#define UNIT_DEPTH 3
#define DEEPEST 6        /* ACCOUNT/streams/NAME/obs/CONSUMER/o.dat */
#define FREE_SHARE 4     /* the links hold at most a quarter of what would be free without them */
#define NEW_LINK "/.new" /* in a unit's links */

/* The link at `path` is no longer the store's file. */
struct gate_change {
    char *path;
    ino_t inode; /* of the link */
    uint64_t bytes;
    int64_t written_s, noted_ns;
    bool is_removed; /* else the store has another file there */
};

struct unit {
    struct gate_links *links;
    int fd; /* of the store's folder; -1 if that is gone */
    size_t length;
    char path[FILE_PATH_BYTES]; /* its first `length` bytes are the unit's */
};

static bool matches(const char *pattern, const char *path)
{
    return fnmatch(pattern, path, FNM_PATHNAME | FNM_LEADING_DIR) == 0;
}

static size_t depth_of(const char *path)
{
    size_t depth = path[0] != '\0';
    for (; *path != '\0'; path++) {
        depth += *path == '/';
    }
    return depth;
}

/* Leaves out hidden and temporary files, purged blocks, and the Raft groups of consumers. */
static bool is_wanted(const char *path)
{
    size_t depth = depth_of(path);
    const char *name = path_name(path);
    if (name[0] == '.' || depth > DEEPEST || strncmp(path, "lost+found", 10) == 0) {
        return false;
    }
    if (depth > UNIT_DEPTH &&
        (matches("*/*/*/__*", path) || matches("*.tmp", name) || matches("*.new", name))) {
        return false;
    }
    return depth < 2 || matches("*/streams", path) ||
           (matches("*/_js_", path) && !matches("*/_js_/C-*", path));
}

/* "" if it does not fit, on which every file operation fails. */
static const char *link_path(const struct gate_links *links, const char *path,
                             char out[FILE_PATH_BYTES])
{
    int length = snprintf(out, FILE_PATH_BYTES, "%s/" GATE_CURRENT_TREE "/%s", links->folder, path);
    if (length >= FILE_PATH_BYTES) {
        out[0] = '\0';
    }
    return out;
}

/* A file that has just been removed is no failure: its own event follows. */
static void note_failure(struct gate_links *links, const char *what, const char *path)
{
    if (errno != ENOENT && links->problem.status == ST_OK) {
        (void)err_set_errno(&links->problem, ST_IO, errno, "cannot %s %.150s/%.150s", what,
                            links->root, path);
    }
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_dev == b->st_dev;
}

/* ---- a unit ---- */

static const char *inside(const struct unit *unit)
{
    return unit->path[unit->length] != '\0' ? unit->path + unit->length + 1 : ".";
}

/* Count the files in one folder of a unit's links, until one of them is in the store too. */
static bool shares_file(const struct unit *unit, const char *part, size_t *count)
{
    char path[FILE_PATH_BYTES], own[FILE_PATH_BYTES];
    struct stat linked, live;
    bool is_shared = false;
    AUTO(closedir_at) DIR *dir = path_join(path, sizeof(path), unit->path, part, NULL) == ST_OK
                                     ? opendir(link_path(unit->links, path, own))
                                     : NULL;
    for (const struct dirent *entry; dir != NULL && !is_shared && (entry = readdir(dir)) != NULL;) {
        if (fstatat(dirfd(dir), entry->d_name, &linked, 0) == 0 && S_ISREG(linked.st_mode)) {
            ++*count;
            is_shared = path_join(path, sizeof(path), part, entry->d_name, NULL) == ST_OK &&
                        fstatat(unit->fd, path, &live, 0) == 0 && is_same_file(&linked, &live);
        }
    }
    return is_shared;
}

static bool is_same_unit(const struct unit *unit)
{
    size_t count = 0;
    return shares_file(unit, ".", &count) || shares_file(unit, "msgs", &count) || count == 0;
}

static void forget_changes(struct gate_links *links, const char *below)
{
    size_t kept = 0, length = strlen(below);
    uint64_t held_bytes = 0;
    for (size_t i = 0; i < links->change_count; i++) {
        char *path = links->changes[i].path;
        if (length == 0 || (strncmp(path, below, length) == 0 && path[length] == '/')) {
            free(path);
        } else {
            held_bytes += links->changes[i].bytes;
            links->changes[kept++] = links->changes[i];
        }
    }
    links->change_count = kept;
    links->held_bytes = held_bytes;
}

/* Note in a stream's folder of links that the server may have added blocks that it lacks. */
static void mark_unattended(const char *folder)
{
    char mark[FILE_PATH_BYTES];
    if (path_join(mark, sizeof(mark), folder, STORE_UNATTENDED, NULL) == ST_OK) {
        file_close(file_create(mark, O_WRONLY));
    }
}

/* A block was reported that is neither in the store nor linked. Was it of a stream that is gone? */
static void note_missed_block(const struct unit *unit)
{
    char path[3 * FILE_PATH_BYTES];
    (void)snprintf(path, sizeof(path), "%s/" GATE_REMOVED_TREES, unit->links->folder);
    size_t length = strlen(path);
    AUTO(closedir_at) DIR *dir = opendir(path);
    for (const struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
        (void)snprintf(path + length, sizeof(path) - length, "/%s/%s", entry->d_name, unit->path);
        if (entry->d_name[0] != '.' && access(path, F_OK) != 0) {
            path[strlen(path) - strlen(unit->path) + unit->length] = '\0';
            mark_unattended(path);
        }
    }
}

/* Move the links of a stream that is gone into a tree of their own, where they await a judgement. */
static bool retire_stream(const struct unit *unit)
{
    struct gate_links *links = unit->links;
    char own[FILE_PATH_BYTES], to[2 * FILE_PATH_BYTES + 64], parent[FILE_PATH_BYTES];
    if (access(link_path(links, unit->path, own), F_OK) != 0) {
        return true;
    }
    (void)snprintf(to, sizeof(to), "%s/" GATE_REMOVED_TREES "/%" PRId64 "%.*s/%s", links->folder,
                   clock_mono_ns(), links->is_proven ? 0 : 1, (const char[]){GATE_UNPROVEN},
                   unit->path);
    path_parent(parent, to);
    if (!links->is_attended || links->problem.status != ST_OK) {
        mark_unattended(own);
    }
    /* One rename takes all the links out of reach of the pending releases and of a new stream with
     * this name. After a kill before it, the next full update finds the stream gone. The mark moves
     * with the links, so that no kill leaves a tree that passes for complete. */
    if (!dir_make_all(parent) || rename(own, to) != 0) {
        note_failure(links, "keep the links of", unit->path);
        return false;
    }
    forget_changes(links, unit->path);
    links->has_removed = true;
    links->streams -= links->streams > 0;
    return true;
}

/* False if its links must not be changed now. */
static bool open_unit(struct unit *unit, struct gate_links *links, const char *path)
{
    char live[FILE_PATH_BYTES], own[FILE_PATH_BYTES];
    *unit = (struct unit){.links = links, .fd = -1};
    for (size_t slashes = 0; path[unit->length] != '\0'; unit->length++) {
        if (path[unit->length] == '/' && ++slashes == UNIT_DEPTH) {
            break;
        }
    }
    (void)snprintf(unit->path, sizeof(unit->path), "%.*s", (int)unit->length, path);
    if (path_join(live, sizeof(live), links->root, unit->path, NULL) == ST_OK) {
        unit->fd = open(live, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    if (unit->fd < 0 && errno != ENOENT && errno != ENOTDIR) {
        note_failure(links, "open", unit->path);
        return false;
    }
    if (unit->fd >= 0 && is_same_unit(unit)) {
        return true;
    }
    if (matches("*/streams", path)) {
        return retire_stream(unit);
    }
    /* The links of a removed Raft group await their release, because its stream's export may need
     * them. Only a new group at the same path removes them sooner. */
    (void)link_path(links, "", own);
    return unit->fd < 0 || dir_remove_tree(own, unit->path, NULL) == ST_OK;
}

static void link_file(const struct unit *unit, const char *own)
{
    char fresh[2 * FILE_PATH_BYTES + 16];
    (void)snprintf(fresh, sizeof(fresh), "%.*s" NEW_LINK, (int)(path_name(own) - own - 1), own);
    /* The new link is renamed over the old one, so a kill never leaves the path without a link. */
    (void)unlink(fresh);
    if (linkat(unit->fd, inside(unit), AT_FDCWD, fresh, AT_SYMLINK_FOLLOW) != 0 ||
        rename(fresh, own) != 0) {
        note_failure(unit->links, "link", unit->path);
    }
}

static void note_change(const struct unit *unit, const struct stat *linked, bool is_removed)
{
    struct gate_links *links = unit->links;
    struct gate_change *rows = reallocarray(links->changes, links->change_count + 1, sizeof(*rows));
    char *path = rows != NULL ? strdup(unit->path) : NULL;
    links->changes = rows != NULL ? rows : links->changes;
    if (path == NULL) {
        note_failure(links, "note the change of", unit->path);
        return;
    }
    rows[links->change_count++] = (struct gate_change){.path = path,
                                                       .inode = linked->st_ino,
                                                       .bytes = (uint64_t)linked->st_blocks * 512,
                                                       .written_s = linked->st_mtim.tv_sec,
                                                       .noted_ns = clock_mono_ns(),
                                                       .is_removed = is_removed};
}

/* The store has a file at this path again, so no release may take its link. */
static void cancel_removal(const struct unit *unit, const struct stat *linked)
{
    struct gate_links *links = unit->links;
    for (size_t i = links->change_count; i-- > 0;) {
        const struct gate_change change = links->changes[i];
        if (change.is_removed && change.inode == linked->st_ino &&
            strcmp(change.path, unit->path) == 0) {
            links->changes[i] = links->changes[--links->change_count];
            free(change.path);
        }
    }
    if (links->change_count == 0) { /* otherwise the next release counts them */
        links->held_bytes = 0;
    }
}

/* Append each entry of the folder to path, and visit it. Entries that also_fd has are skipped. */
static void visit_entries(int fd, int also_fd, char path[FILE_PATH_BYTES],
                          void (*visit)(void *context), void *context)
{
    size_t length = strlen(path);
    AUTO(closedir_at) DIR *dir =
        fd >= 0 ? fdopendir(openat(fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)) : NULL;
    for (const struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
        int added = snprintf(path + length, FILE_PATH_BYTES - length, "%s%s", length > 0 ? "/" : "",
                             entry->d_name);
        if (length + (size_t)added < FILE_PATH_BYTES && is_wanted(path) &&
            (also_fd < 0 || faccessat(also_fd, entry->d_name, F_OK, 0) != 0)) {
            visit(context);
        }
    }
    path[length] = '\0';
}

/* Visit what the store has in a folder, and what only the links have. Closes live_fd. */
static void visit_folder(struct gate_links *links, int live_fd, char path[FILE_PATH_BYTES],
                         void (*visit)(void *context), void *context)
{
    char own[FILE_PATH_BYTES];
    (void)link_path(links, path, own);
    if (live_fd >= 0 && !dir_make(own) && !dir_make_all(own)) {
        note_failure(links, "make a folder for the links of", path);
    }
    if (live_fd >= 0 && links->on_folder != NULL && !matches("*/streams/*/obs", path)) {
        links->on_folder(links->context, path);
    }
    visit_entries(live_fd, -1, path, visit, context);
    int own_fd = open(own, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    visit_entries(own_fd, live_fd, path, visit, context);
    file_close(own_fd);
    file_close(live_fd);
    if (live_fd < 0) {
        (void)rmdir(own);
    }
}

static void update_entry(void *context)
{
    struct unit *unit = context;
    char own[FILE_PATH_BYTES];
    struct stat live, linked;
    bool is_consumer = matches("*/streams/*/obs", unit->path);
    bool is_live = unit->fd >= 0 && !(is_consumer && unit->links->is_proven) &&
                   fstatat(unit->fd, inside(unit), &live, 0) == 0;
    bool is_linked = lstat(link_path(unit->links, unit->path, own), &linked) == 0;
    if (is_live && is_linked && !unit->links->is_leaving) {
        cancel_removal(unit, &linked);
    }
    if (is_live ? S_ISDIR(live.st_mode) : is_linked && S_ISDIR(linked.st_mode)) {
        int fd = is_live ? openat(unit->fd, inside(unit), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
        if (is_live && fd < 0) {
            note_failure(unit->links, "open", unit->path);
        } else {
            visit_folder(unit->links, fd, unit->path, update_entry, unit);
        }
    } else if (is_live && (!is_linked || !is_same_file(&live, &linked))) {
        if (!is_linked || is_consumer || matches("*/*/*/msgs/[0-9]*", unit->path)) {
            link_file(unit, own);
        } else {
            note_change(unit, &linked, false);
        }
    } else if (is_linked && (!is_live || unit->links->is_leaving)) {
        note_change(unit, &linked, true);
    } else if (!is_live && matches("*/streams/*/msgs/*.blk", unit->path)) {
        note_missed_block(unit);
    }
}

/* part: below the unit; NULL takes that from the path. */
static void update_unit(struct gate_links *links, const char *path, const char *part)
{
    struct unit unit;
    char own[FILE_PATH_BYTES];
    if (open_unit(&unit, links, path)) {
        bool is_new = unit.fd >= 0 && access(link_path(links, unit.path, own), F_OK) != 0;
        links->streams += is_new && matches("*/streams", path);
        if (!is_new) {
            (void)snprintf(unit.path, sizeof(unit.path), "%s%s", path, part != NULL ? part : "");
        }
        update_entry(&unit);
    }
    file_close(unit.fd);
}

/* ---- all units ---- */

struct walk {
    struct gate_links *links;
    const char *part;
    uint64_t streams;
    char path[FILE_PATH_BYTES];
};

static void update_path(void *context)
{
    struct walk *walk = context;
    char path[FILE_PATH_BYTES];
    if (depth_of(walk->path) >= UNIT_DEPTH) {
        update_unit(walk->links, walk->path, walk->part);
        walk->streams += matches("*/streams", walk->path) &&
                         access(link_path(walk->links, walk->path, path), F_OK) == 0;
        return;
    }
    int fd = path_join(path, sizeof(path), walk->links->root, walk->path, NULL) == ST_OK
                 ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                 : -1;
    if (fd < 0 && errno != ENOENT && errno != ENOTDIR) {
        note_failure(walk->links, "open", walk->path);
    } else {
        visit_folder(walk->links, fd, walk->path, update_path, walk);
    }
}

void gate_links_update(struct gate_links *links, const char *path)
{
    struct walk walk = {.links = links};
    text_copy(walk.path, sizeof(walk.path), path);
    if (path[0] == '\0') {
        links->problem = (struct err){0};
        update_path(&walk);
        links->streams = walk.streams;
    } else if (is_wanted(path)) {
        update_path(&walk);
    }
}

void gate_links_update_consumers(struct gate_links *links)
{
    update_path(&(struct walk){.links = links, .part = "/obs"});
}

/* ---- releasing ---- */

/* Returns whether that may have lost the file. */
static bool carry_out(struct gate_links *links, const char *path, ino_t inode, bool is_removed)
{
    struct unit unit;
    struct stat linked;
    char own[FILE_PATH_BYTES];
    /* If the stream has been erased since the change was noted, open_unit() moves its links away,
     * and nothing is due. Changes are noted only in memory. After a kill, the next watcher notes
     * them again, so they wait for a later proof. */
    bool is_due = open_unit(&unit, links, path) &&
                  lstat(link_path(links, path, own), &linked) == 0 && linked.st_ino == inode;
    text_copy(unit.path, sizeof(unit.path), path);
    if (is_due && !is_removed && unit.fd >= 0) {
        link_file(&unit, own);
    } else if (is_due && unlink(own) == 0) {
        /* A folder stays while the store has it, because links are added to it. */
        size_t least = unit.fd >= 0 && !matches("*/streams/*/obs", path) ? DEEPEST : UNIT_DEPTH;
        for (size_t depth = depth_of(path) - 1; depth >= least; depth--) {
            path_parent(own, own);
            (void)rmdir(own);
        }
    }
    file_close(unit.fd);
    return is_due && (linked.st_nlink == 1 || links->is_leaving);
}

/* The oldest file first; of equal entries, the one that was noted first. */
static int compare_changes(const void *left, const void *right)
{
    const struct gate_change *a = left, *b = right;
    int order = (a->written_s > b->written_s) - (a->written_s < b->written_s);
    order = order != 0 ? order : strverscmp(a->path, b->path);
    order = order != 0 ? order : (int)a->is_removed - (int)b->is_removed;
    return order != 0 ? order : (a->noted_ns > b->noted_ns) - (a->noted_ns < b->noted_ns);
}

static void settle_changes(struct gate_links *links)
{
    size_t kept = 0;
    if (links->change_count > 0) {
        qsort(links->changes, links->change_count, sizeof(*links->changes), compare_changes);
    }
    links->held_bytes = 0;
    for (size_t i = 0; i < links->change_count; i++) {
        const struct gate_change *change = &links->changes[i];
        const struct gate_change *last = kept > 0 ? &links->changes[kept - 1] : NULL;
        if (last != NULL && last->inode == change->inode &&
            last->is_removed == change->is_removed && strcmp(last->path, change->path) == 0) {
            free(change->path);
        } else {
            links->held_bytes += change->bytes;
            links->changes[kept++] = *change;
        }
    }
    links->change_count = kept;
}

/* The export then knows that the folder's first blocks are not the stream's. */
static void mark_released_early(struct gate_links *links, const struct gate_change *change)
{
    char own[FILE_PATH_BYTES], mark[FILE_PATH_BYTES];
    links->released_early_bytes += change->bytes;
    path_parent(own, link_path(links, change->path, own));
    if (matches("*/streams/*/msgs", change->path) &&
        path_sibling(mark, sizeof(mark), own, STORE_RELEASED_EARLY)) {
        file_close(file_create(mark, O_WRONLY));
    }
}

/* Only blocks are worth releasing early, and a block's key must outlast it. */
static bool is_large(const struct gate_change *change)
{
    return change->is_removed && matches("*/*/*/*/*", change->path) &&
           !matches("*.key", path_name(change->path));
}

/* The list is empty meanwhile, because carrying out a change may find that its stream is gone. */
static void release(struct gate_links *links, int64_t before_ns, bool is_early, uint64_t most_bytes)
{
    settle_changes(links);
    struct gate_change *changes = links->changes;
    size_t count = links->change_count, kept = 0;
    uint64_t held_bytes = links->held_bytes;
    links->change_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct gate_change change = changes[i];
        if (change.noted_ns >= before_ns ||
            (is_early && (held_bytes <= most_bytes || !is_large(&change)))) {
            changes[kept++] = change;
            continue;
        }
        if (carry_out(links, change.path, change.inode, change.is_removed) && is_early) {
            mark_released_early(links, &change);
        }
        held_bytes -= change.bytes;
        free(change.path);
    }
    links->held_bytes = held_bytes;
    links->change_count = kept;
}

void gate_links_release(struct gate_links *links, int64_t before_ns)
{
    release(links, before_ns, false, 0);
}

void gate_links_trim(struct gate_links *links, uint64_t most_bytes, int64_t before_ns)
{
    release(links, before_ns, true, most_bytes);
}

uint64_t gate_links_bound(const struct gate_links *links, uint64_t held_bytes)
{
    int64_t free_bytes = dir_free_bytes(links->folder);
    return ((uint64_t)(free_bytes > 0 ? free_bytes : 0) + held_bytes) / FREE_SHARE;
}

void gate_links_leave(struct gate_links *links)
{
    if (links->is_proven) {
        /* Without a failover, the store has all that counts. The removed streams' trees stay. */
        (void)dir_remove_tree(links->folder, GATE_CURRENT_TREE, &links->problem);
        return;
    }
    gate_links_update(links, "");
    settle_changes(links);
    uint64_t most_bytes = gate_links_bound(links, links->held_bytes);
    links->is_leaving = true;
    gate_links_update(links, "");
    gate_links_trim(links, most_bytes, INT64_MAX);
}

/* ---- the folder ---- */

enum fs_status gate_links_open(struct gate_links *links, const struct gate_store *store,
                               struct err *err)
{
    *links = (struct gate_links){.lock = -1};
    text_copy(links->root, sizeof(links->root), store->root);
    TRY(path_join(links->folder, sizeof(links->folder), store->aside, GATE_LINKS, err));
    if (dir_make_all(links->folder)) {
        links->lock = open(links->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    if (links->lock < 0) {
        return err_set_errno(err, ST_IO, errno, "cannot write to %.300s", store->aside);
    }
    if (flock(links->lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        return err_set(err, ST_REFUSED, "another process keeps the links in %.300s", links->folder);
    }
    return ST_OK;
}

void gate_links_close(struct gate_links *links)
{
    forget_changes(links, "");
    free(links->changes);
    file_close(links->lock);
    *links = (struct gate_links){.lock = -1};
}

bool gate_links_exist(const struct gate_links *links)
{
    struct stat held, named;
    return fstat(links->lock, &held) == 0 && stat(links->folder, &named) == 0 &&
           is_same_file(&held, &named);
}

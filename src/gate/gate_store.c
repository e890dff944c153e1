/*
 * gate_store.c - list the streams on a server's disk, and those in its meta state.
 *
 * Source: nats-server jetstream.go: STORE/jetstream/ACCOUNT/streams/STREAM, and the Raft groups in
 *         STORE/jetstream/SYSTEM_ACCOUNT/_js_/GROUP.
 * See:    gate_store.h; tests/unit/gate/test_gate.c
 */
#include "farshore/gate/gate_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/store/store.h"

#define PEERS_BYTES_MOST 65536

static bool is_folder(const char *path, struct stat *info)
{
    return stat(path, info) == 0 && S_ISDIR(info->st_mode);
}

void gate_store_begin(struct gate_store *store)
{
    *store = (struct gate_store){0};
    ready_facts_begin(&store->texts, alloc_heap());
    strbuf_init(&store->peers, alloc_heap());
}

/* A rename or a link cannot leave its mount, and the server needs to write only the root. */
static bool is_aside_inside(const char *base, const char *root)
{
    struct stat outer, inner;
    if (!is_folder(root, &inner) || !is_folder(base, &outer)) {
        return false;
    }
    bool is_mounted = inner.st_dev != outer.st_dev || system_mounts_differ(root, base);
    return is_mounted || (!dir_has(base, "set-aside") &&
                          (dir_has(root, ".set-aside") || access(base, W_OK) != 0));
}

enum fs_status gate_store_locate(struct gate_store *store, const char *dir, struct err *err)
{
    char base[PATH_MAX];
    struct stat outer, inner;
    gate_store_begin(store);
    if (!is_folder(dir, &outer)) {
        return err_set(err, ST_NOT_FOUND,
                       "--store %.300s is not a folder; give the store_dir of the server's "
                       "configuration, and create it if the server has never run",
                       dir);
    }
    /* Resolving /proc/PID/root/... leaves that process's mount namespace, and finds another folder. */
    if (realpath(dir, base) == NULL || !is_folder(base, &inner) || inner.st_dev != outer.st_dev ||
        inner.st_ino != outer.st_ino) {
        text_copy(base, sizeof(base), dir);
    }
    enum fs_status status = path_join(store->root, sizeof(store->root), base, "jetstream", err);
    if (status == ST_OK && !is_folder(store->root, &inner) &&
        strcmp(path_name(base), "jetstream") == 0) {
        text_copy(store->root, sizeof(store->root), base);
        path_parent(base, base);
    }
    store->has_other_files =
        !is_folder(store->root, &inner) && !dir_is_empty_but(base, "lost+found");
    bool is_inside = is_aside_inside(base, store->root);
    TRY(status);
    return path_join(store->aside, sizeof(store->aside), is_inside ? store->root : base,
                     is_inside ? ".set-aside" : "set-aside", err);
}

struct listing {
    struct gate_store *store;
    const char *key, *account;
    size_t damaged_count; /* of the streams' configs */
    bool has_layout, has_other_entries;

    struct err *err;
};

/* Call take for each entry without a leading dot. A missing folder is empty. */
static enum fs_status list(struct listing *listing, const char *folder,
                           enum fs_status (*take)(struct listing *listing, const char *path))
{
    char path[FILE_PATH_BYTES];
    AUTO(closedir_at) DIR *dir = opendir(folder);
    if (dir == NULL) {
        return errno == ENOENT || errno == ENOTDIR
                   ? ST_OK
                   : err_set_errno(listing->err, ST_IO, errno, "cannot read %.400s", folder);
    }
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        if (entry->d_name[0] != '.') {
            TRY(path_join(path, sizeof(path), folder, entry->d_name, listing->err));
            TRY(take(listing, path));
        }
    }
    return ST_OK;
}

/* 0 if there is no such file. */
static int64_t modified_ns(const char *folder, const char *name)
{
    char path[FILE_PATH_BYTES];
    struct stat info;
    return path_join(path, sizeof(path), folder, name, NULL) == ST_OK && stat(path, &info) == 0
               ? info.st_mtim.tv_sec * NS_PER_S + info.st_mtim.tv_nsec
               : 0;
}

static enum fs_status take_stream(struct listing *listing, const char *folder)
{
    struct gate_store *store = listing->store;
    struct err why = {0};
    struct gate_stream *rows = reallocarray(store->streams, store->stream_count + 1, sizeof(*rows));
    if (rows == NULL) {
        return err_no_memory(listing->err);
    }
    store->streams = rows;
    TEXT_BUF(config);
    enum fs_status status =
        store_read_config(folder, listing->account, path_name(folder), listing->key, &config, &why);
    rows[store->stream_count++] = (struct gate_stream){
        .account = listing->account,
        .name = ready_text(&store->texts, path_name(folder)),
        .config = status == ST_OK ? ready_text(&store->texts, config.text) : NULL};
    store->encrypted_count += status == ST_REFUSED ? 1 : 0;
    listing->damaged_count += status == ST_CORRUPT ? 1 : 0;
    if (status == ST_CORRUPT) {
        store->damage = why;
    }
    if (status == ST_IO) {
        return err_set(listing->err, status, "%s", why.text);
    }
    return store->texts.has_failed ? err_no_memory(listing->err) : ST_OK;
}

static enum fs_status take_meta_file(struct listing *listing, const char *path)
{
    char folder[FILE_PATH_BYTES];
    path_parent(folder, path);
    int64_t at_ns = modified_ns(folder, path_name(path));
    listing->store->meta_ns = at_ns > listing->store->meta_ns ? at_ns : listing->store->meta_ns;
    return ST_OK;
}

static enum fs_status list_below(struct listing *listing, const char *folder, const char *name,
                                 enum fs_status (*take)(struct listing *listing, const char *path))
{
    char path[FILE_PATH_BYTES];
    TRY(path_join(path, sizeof(path), folder, name, listing->err));
    return list(listing, path, take);
}

static enum fs_status take_account(struct listing *listing, const char *folder)
{
    struct gate_store *store = listing->store;
    if (strcmp(path_name(folder), "lost+found") == 0) {
        return ST_OK; /* the root may be a file system of its own */
    }
    listing->has_layout = listing->has_layout || modified_ns(folder, "streams") != 0 ||
                          modified_ns(folder, "_js_") != 0;
    listing->has_other_entries = listing->has_other_entries || !dir_is_empty_but(folder, NULL);
    listing->account = ready_text(&store->texts, path_name(folder));
    if (listing->account == NULL) {
        return err_no_memory(listing->err);
    }
    enum fs_status status = list_below(listing, folder, "streams", take_stream);
    store->has_raft_folder = store->has_raft_folder || modified_ns(folder, "_js_") != 0;
    TRY(status);
    if (modified_ns(folder, "_js_/_meta_") != 0) {
        (void)path_join(store->meta, sizeof(store->meta), folder, "_js_/_meta_", NULL);
        TRY(list_below(listing, store->meta, "msgs", take_meta_file));
        TRY(list_below(listing, store->meta, "snapshots", take_meta_file));
    }
    return ST_OK;
}

static const char *keep_clean(struct gate_store *store, const char *text)
{
    char clean[JSZ_NAME_BYTES];
    (void)text_clean(clean, sizeof(clean), text, strlen(text));
    const char *copy = ready_text(&store->texts, clean);
    return copy != NULL ? copy : "";
}

static void add_host(struct gate_store *store, const char *id, const char *region)
{
    for (size_t i = 0; i < store->host_count; i++) {
        if (strcmp(store->hosts[i].id, id) == 0) {
            return;
        }
    }
    struct gate_peer *rows = reallocarray(store->hosts, store->host_count + 1, sizeof(*rows));
    if (rows == NULL) {
        store->texts.has_failed = true;
        return;
    }
    store->hosts = rows;
    rows[store->host_count++] = (struct gate_peer){keep_clean(store, id), region};
}

/* A stream that is moving has peers in two regions, and more of them than replicas. */
static void take_hosts(struct gate_store *store, struct json_span assignment, const char *region)
{
    char id[JSZ_NAME_BYTES];
    int64_t replicas = 1, count = 0;
    (void)json_get_i64(assignment, "stream.num_replicas", &replicas);
    for (struct json_list peers = json_list(assignment, "group.peers"); json_list_string(&peers);) {
        count++;
    }
    for (struct json_list peers = json_list(assignment, "group.peers");
         count <= replicas && json_list_string(&peers);) {
        if (json_get_text(peers.item, "", id, sizeof(id))) {
            add_host(store, id, region);
        }
    }
}

static void take_assignment(void *context, const char *account, const char *stream,
                            struct json_span assignment)
{
    struct gate_store *store = context;
    char group[JSZ_NAME_BYTES] = "", origin[JSZ_NAME_BYTES] = "", region[JSZ_NAME_BYTES] = "";
    struct tail_record tail;
    struct gate_replica **list = assignment.length > 0 ? &store->assigned : &store->deleted;
    size_t *count = assignment.length > 0 ? &store->assigned_count : &store->deleted_count;
    struct gate_replica *rows = reallocarray(*list, *count + 1, sizeof(*rows));
    if (rows == NULL) {
        store->texts.has_failed = true;
        return;
    }
    *list = rows;
    struct gate_replica *row = &rows[(*count)++];
    *row = (struct gate_replica){.name = {keep_clean(store, account), keep_clean(store, stream)},
                                 .order = store->assigned_count + store->deleted_count};
    bool is_journal = strcmp(stream, REPLACED_STREAM) == 0;
    if (is_journal) {
        gate_records_drop(&store->records, row->name.account);
    }
    if (assignment.length == 0) {
        return;
    }
    (void)json_get_text(assignment, "group.name", group, sizeof(group));
    (void)json_get_text(assignment, "stream.mirror.name", origin, sizeof(origin));
    (void)json_get_text(assignment, "group.cluster", region, sizeof(region));
    row->group = keep_clean(store, group);
    row->origin = keep_clean(store, origin);
    row->region = keep_clean(store, region);
    take_hosts(store, assignment, row->region);
    row->has_tail = tail_record_read_any(json_get(assignment, "stream"), &tail);
    row->is_tail_late = tail.is_late;
    row->after_seq = tail_record_needed_after(&tail);
    row->origin_created_ns = tail.origin_created_ns;
    (void)json_get_time(assignment, "created", &row->created_ns);
    if (is_journal) {
        gate_records_add(&store->records, row->name.account,
                         replaced_read(json_get(assignment, "stream")));
    }
}

static void read_meta_state(struct gate_store *store, const char *key)
{
    struct err why = {0};
    enum fs_status status = store_read_streams(store->meta, key, take_assignment, store, &why);
    store->is_meta_unreadable = status != ST_OK;
    store->is_unknown = store->is_unknown || (status == ST_CORRUPT && store->assigned_count == 0 &&
                                              store->stream_count == 0);
    if (status != ST_OK) {
        store->damage = why;
    } else if (store->assigned_count == 0 && store->stream_count > 0) {
        (void)err_set(&store->damage, ST_UNSUPPORTED, "its meta state lists none of its streams");
    }
    gate_sort(store->assigned, store->assigned_count, sizeof(*store->assigned));
    gate_sort(store->deleted, store->deleted_count, sizeof(*store->deleted));
}

enum fs_status gate_store_read(struct gate_store *store, const char *key, struct err *err)
{
    struct listing listing = {.store = store, .key = key, .err = err};
    char path[FILE_PATH_BYTES];
    enum fs_status status = list(&listing, store->root, take_account);
    store->are_peers_known =
        store->meta[0] == '\0'
            ? !store->has_raft_folder
            : path_join(path, sizeof(path), store->meta, "peers.idx", NULL) == ST_OK &&
                  file_read(path, FILE_ANY, PEERS_BYTES_MOST, &store->peers, NULL) == ST_OK &&
                  store->peers.length > 0;
    store->is_unknown = (listing.has_other_entries && !listing.has_layout) ||
                        (store->stream_count > 0 && listing.damaged_count == store->stream_count);
    if (status == ST_OK && store->meta_ns != 0) {
        read_meta_state(store, key);
    }
    store->record_account = gate_record_account(store->lock_account, &store->records, NULL);
    TRY(status);
    return (store->texts.has_failed || store->records.has_failed) ? err_no_memory(err) : ST_OK;
}

void gate_store_end(struct gate_store *store)
{
    free(store->streams);
    free(store->assigned);
    free(store->deleted);
    free(store->hosts);
    gate_records_end(&store->records);
    strbuf_destroy(&store->peers);
    ready_facts_end(&store->texts);
    *store = (struct gate_store){0};
}

enum tri gate_store_lists_replaced(const struct gate_store *store, struct gate_name name,
                                   const char *region)
{
    if (!gate_records_list(&store->records, store->record_account,
                           replaced_entry_of(name.account, name.stream, region))) {
        return TRI_NO;
    }
    return store->record_account != NULL ? TRI_YES : TRI_UNKNOWN;
}

int64_t gate_store_count_servers(const struct gate_store *store, const char *region)
{
    int64_t count = 0;
    for (size_t i = 0; i < store->host_count; i++) {
        count += strcmp(store->hosts[i].region, region) == 0 ? 1 : 0;
    }
    return count;
}

bool gate_store_is_placed_in(const struct gate_store *store, const char *region)
{
    bool is_named = false;
    for (size_t i = 0; i < store->stream_count; i++) {
        struct json_span cluster =
            json_get(json_span_text(store->streams[i].config), "placement.cluster");
        if (cluster.length > 0 && !json_is_text(cluster, "", region)) {
            return false;
        }
        is_named = is_named || cluster.length > 0;
    }
    return is_named;
}

static bool was_placed_in(const struct gate_store *store, struct gate_name name, const char *region)
{
    size_t count = 0;
    const struct gate_replica *rows =
        gate_find(store->assigned, store->assigned_count, sizeof(*rows), name, &count);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(rows[i].region, region) == 0 || rows[i].region[0] == '\0') {
            return true;
        }
    }
    return false;
}

/* Does the last version of this stream's assignment name the region? */
static bool is_placed_in(const struct gate_store *store, struct gate_name name, const char *region)
{
    size_t count = 0;
    const struct gate_replica *last = NULL;
    const struct gate_replica *rows =
        gate_find(store->assigned, store->assigned_count, sizeof(*rows), name, &count);
    for (size_t i = 0; i < count; i++) {
        if (last == NULL || rows[i].order > last->order) {
            last = &rows[i];
        }
    }
    return last != NULL && strcmp(last->region, region) == 0;
}

static bool is_mirror_elsewhere(const struct gate_replica *row, const char *region)
{
    return strcmp(row->region, region) != 0 && row->origin[0] != '\0' &&
           !own_is_copy(row->name.stream);
}

bool gate_store_is_mirrored_elsewhere(const struct gate_store *store, const char *region)
{
    for (size_t i = 0; i < store->assigned_count; i++) {
        const struct gate_replica *row = &store->assigned[i];
        if (is_mirror_elsewhere(row, region) &&
            is_placed_in(store, (struct gate_name){row->name.account, row->origin}, region)) {
            return true;
        }
    }
    return false;
}

/* Earlier versions of an assignment count too, which can only make the answer true. */
bool gate_store_may_be_failed_over(const struct gate_store *store, const char *region)
{
    bool knows_region = false;
    for (size_t i = 0; i < store->assigned_count; i++) {
        const struct gate_replica *row = &store->assigned[i];
        bool is_here = strcmp(row->region, region) == 0;
        if (is_mirror_elsewhere(row, region) &&
            was_placed_in(store, (struct gate_name){row->name.account, row->origin}, region)) {
            return true;
        }
        knows_region = knows_region || is_here;
    }
    return !knows_region || store->is_meta_unreadable;
}

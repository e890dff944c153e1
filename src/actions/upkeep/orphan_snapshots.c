/*
 * orphan_snapshots.c - see include/farshore/actions/orphan_snapshots.h.
 *
 * Rules: backup.json is written last, so a folder without it is no snapshot. Only folders with a
 *        snapshot's name and files are counted and deleted.
 * See:   tests/unit/actions/upkeep/test_orphan_snapshots.c
 */
#include "farshore/actions/orphan_snapshots.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/steps/promotion/step_snapshot.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/orphan.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define ARCHIVE "stream.tar.s2"
#define CHECKSUM ARCHIVE ".sha256"
#define DESCRIPTION "backup.json"
#define REPLY_NS (15 * NS_PER_S) /* a server reads its disk first */

/* ---- saving ---- */

static enum fs_status make_folder(const char *folder, const char *account_key, const char *stream,
                                  int64_t created_ns, char out[FILE_PATH_BYTES], struct err *err)
{
    char account[SNAPSHOT_FILE_BYTES], name[SNAPSHOT_FILE_BYTES];
    snapshot_name_file(account_key, "", account);
    snapshot_name_file(stream, "", name);
    int length = snprintf(out, FILE_PATH_BYTES, "%s/%s/%s.%" PRId64, folder, account, name,
                          created_ns / NS_PER_MS);
    if (length < 0 || length >= FILE_PATH_BYTES) {
        return err_set(err, ST_INVALID, "%.200s: the path is too long", folder);
    }
    return dir_make_all(out) ? ST_OK : err_set_errno(err, ST_IO, errno, "%.400s", out);
}

static enum fs_status write_file(const char *folder, const char *name, const struct strbuf *text,
                                 struct err *err)
{
    char path[FILE_PATH_BYTES];
    struct file_draft draft = {.fd = -1, .dir_fd = -1};
    enum fs_status status =
        text->has_failed ? err_no_memory(err) : path_join(path, sizeof(path), folder, name, err);
    if (status == ST_OK && !(file_draft_open(&draft, path, ".part") &&
                             file_write_all(draft.fd, text->text, text->length) &&
                             file_draft_commit(&draft, FILE_SYNC_NAME))) {
        status = err_set_errno(err, ST_IO, errno, "%.400s", path);
    }
    file_draft_discard(&draft);
    return status;
}

static enum fs_status describe(const char *folder, const char *hash, struct json_span reply,
                               struct err *err)
{
    TEXT_BUF(text);
    STRBUF_PUT(&text, hash, "  " ARCHIVE "\n");
    TRY(write_file(folder, CHECKSUM, &text, err));
    strbuf_reset(&text);
    struct json_out json = json_out_object(&text);
    TRY(orphan_put_saved(json_get(reply, "config"), json_out_key(&json, "config"), err));
    json_raw_span(&json, "state", json_get(reply, "state"));
    json_close(&json, '}');
    return write_file(folder, DESCRIPTION, &text, err);
}

/* ST_OK if the servers are sending at least the messages up to last_seq. */
static enum fs_status request(struct bulk *bulk, const char *region, const char *stream,
                              uint64_t last_seq, struct api_reply *reply, struct err *err)
{
    const char *body =
        JSON_BODY(JSON_TEXT("deliver_subject", bulk_inbox(bulk)), JSON_BOOL("no_consumers", true),
                  JSON_UINT("chunk_size", bulk_most(bulk)));
    const struct api_request asked = {.region = region,
                                      .subject = JS_SUBJECT(JS_STREAM_SNAPSHOT, stream),
                                      .body = body,
                                      .wait_ns = REPLY_NS};
    TRY(bulk_request(bulk, &asked, reply, err));
    if (reply->outcome != OUTCOME_OK) {
        return err_set(err, ST_REFUSED, "%s", reply->text);
    }
    return stream_info_of(json_span_buf(&reply->body)).state.last_seq < last_seq
               ? err_set(err, ST_TIMEOUT, "the stream's leader lacks its newest messages")
               : ST_OK;
}

static enum fs_status receive(struct api *api, const char *region, const char *stream,
                              uint64_t last_seq, struct snapshot_file *file,
                              struct api_reply *reply, struct err *err)
{
    struct bulk *bulk = NULL;
    uint64_t parts = 0;
    TRY(bulk_open(api, region, &bulk, err));
    enum fs_status status = request(bulk, region, stream, last_seq, reply, err);
    if (status == ST_OK) {
        status = snapshot_receive(bulk, file, &parts, err);
    }
    if (status != ST_OK && reply->outcome != OUTCOME_REFUSED) {
        bulk_retire_inbox(bulk);
    }
    bulk_close(bulk);
    return status;
}

static enum fs_status save_archive(struct api *api, const char *region, char path[FILE_PATH_BYTES],
                                   char stream[STREAM_NAME_BYTES], struct copy_state *state,
                                   int64_t needed_bytes, struct api_reply *reply, struct err *err)
{
    struct snapshot_note note = {0};
    TRY(path_join(note.path, sizeof(note.path), path, ARCHIVE, err));
    AUTO(snapshot_file_close_at) struct snapshot_file *file = NULL;
    TRY(snapshot_file_make(&file, note.path, needed_bytes, err));
    TRY(receive(api, region, stream, state->last_seq, file, reply, err));
    TRY(snapshot_file_keep(file, note.hash, &note.bytes, err));
    TRY(snapshot_verify(&note, err));
    return describe(path, note.hash, json_span_buf(&reply->body), err);
}

enum fs_status orphan_snapshots_save(struct api *api, const char *region, const char *folder,
                                     const char *account_key, struct json_span info,
                                     char path[FILE_PATH_BYTES], struct err *err)
{
    char stream[STREAM_NAME_BYTES];
    API_REPLY(reply);
    struct copy_state state;
    const struct stream_info found = stream_info_of(info);
    if (!copy_state_read(info, &state) ||
        !json_get_text(found.config.name, "", stream, sizeof(stream))) {
        return err_set(err, ST_CORRUPT, "STREAM.INFO returned no state");
    }
    TRY(make_folder(folder, account_key, stream, state.created_ns, path, err));
    int64_t needed_bytes = wide_scale(wide_signed(found.state.bytes), 2, 1);
    enum fs_status status =
        save_archive(api, region, path, stream, &state, needed_bytes, &reply, err);
    if (status != ST_OK) {
        (void)rmdir(path); /* unless an earlier snapshot is in it */
    }
    return status;
}

/* ---- counting and deleting ---- */

struct walk {
    int64_t before_ns; /* older snapshots are deleted */
    int64_t bytes;     /* of the others */
    size_t deleted;
    enum fs_status status;
    struct err *err;
};

/* -1 if the folder is not a snapshot's. */
static int64_t measure(const char *account_path, const char *name)
{
    static const char *const files[] = {ARCHIVE, ARCHIVE ".part", DESCRIPTION};
    const char *created = strrchr(name, '.');
    int64_t bytes = -1;
    if (created == NULL || created[1] == '\0' ||
        created[1 + strspn(created + 1, "0123456789")] != '\0') {
        return -1;
    }
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        char path[FILE_PATH_BYTES + 2 * SNAPSHOT_FILE_BYTES];
        struct stat info;
        (void)snprintf(path, sizeof(path), "%s/%.255s/%s", account_path, name, files[i]);
        bytes = lstat(path, &info) == 0 ? wide_add(wide_count(bytes), info.st_size) : bytes;
    }
    return bytes;
}

static void walk_account(const char *folder, const char *account, struct walk *walk)
{
    char path[FILE_PATH_BYTES];
    AUTO(closedir_at) DIR *dir =
        path_join(path, sizeof(path), folder, account, NULL) == ST_OK ? opendir(path) : NULL;
    for (const struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
        struct stat info;
        int64_t bytes = measure(path, entry->d_name);
        if (bytes < 0 || fstatat(dirfd(dir), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0 ||
            !S_ISDIR(info.st_mode)) {
            continue;
        }
        if (wide_scale(wide_count(info.st_mtim.tv_sec) + 1, NS_PER_S, 1) > walk->before_ns) {
            walk->bytes = wide_add(walk->bytes, bytes);
            continue;
        }
        enum fs_status status =
            dir_remove_tree(path, entry->d_name, walk->status == ST_OK ? walk->err : NULL);
        walk->deleted += status == ST_OK ? 1 : 0;
        walk->status = status_first(walk->status, status);
    }
}

static void walk_all(const char *folder, struct walk *walk)
{
    AUTO(closedir_at) DIR *dir = opendir(folder);
    for (const struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
        if (entry->d_name[0] != '.') {
            walk_account(folder, entry->d_name, walk);
        }
    }
}

int64_t orphan_snapshots_bytes(const char *folder, const char *account_key)
{
    char account[SNAPSHOT_FILE_BYTES];
    struct walk walk = {0};
    if (account_key == NULL) {
        walk_all(folder, &walk);
    } else {
        snapshot_name_file(account_key, "", account);
        walk_account(folder, account, &walk);
    }
    return walk.bytes;
}

enum fs_status orphan_snapshots_expire(const char *folder, int64_t before_ns, size_t *count,
                                       struct err *err)
{
    struct walk walk = {.before_ns = before_ns, .err = err};
    walk_all(folder, &walk);
    *count = walk.deleted;
    return walk.status;
}

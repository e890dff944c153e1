/*
 * gate_deletion.c - delete set-aside folders, on a request that the operator has confirmed.
 *
 * Why:   a login that may respond to requests can publish to any subject, by naming it as a reply
 *        subject. So the request's subject proves nothing about its sender.
 * Rules: the server's own meta state must show the request's SHA-256 in the metadata of the journal, in
 *        the account that holds the lock. A folder is renamed first, so that no part of one is ever listed.
 * See:   gate_folders.h; src/actions/steps/recovery/step_clear.c; tests/unit/gate/test_gate_folders.c
 */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/gate/gate_print.h"
#include "farshore/net/digest.h"
#include "farshore/store/store.h"
#include "farshore/store/store_bytes.h"
#include "gate_aside.h"
#include "gate_folders_impl.h"

#define DELETING "deleting"         /* in the set-aside folder */
#define HIDDEN_PREFIX ".set-aside-" /* of a folder that stayed on another file system */

struct grant {
    const char *account;
    char digest[DIGEST_HEX_BYTES];
    bool is_given; /* by the journal's latest config */
};

static void take_assignment(void *context, const char *account, const char *stream,
                            struct json_span assignment)
{
    struct grant *grant = context;
    if (strcmp(stream, REPLACED_STREAM) == 0 && strcmp(account, grant->account) == 0) {
        grant->is_given =
            json_is_text(json_member(json_get(assignment, "stream.metadata"), WATCHER_DELETE_KEY),
                         "", grant->digest);
    }
}

/* ST_AGAIN if the grant is not there, which the server may not have stored yet. */
static enum fs_status check_grant(struct gate_store *store,
                                  const struct gate_folders_options *options, const char *request,
                                  struct err *err)
{
    store->lock_account = options->lock_account;
    (void)gate_store_read(store, options->key, NULL);
    struct grant grant = {.account = store->record_account};
    if (grant.account == NULL) {
        return err_set(err, ST_AGAIN,
                       "the account of the lock is unknown to it; set gate.lock_account in its "
                       "configuration, and give it the key of an encrypted store");
    }
    if (store->meta[0] != '\0' && digest_hex(request, strlen(request), grant.digest)) {
        (void)store_read_streams(store->meta, options->key, take_assignment, &grant, NULL);
    }
    return grant.is_given
               ? ST_OK
               : err_set(err, ST_AGAIN,
                         "its server has not stored the run's confirmation, and may be down");
}

/* A symbolic link of the gate's leads to a hidden folder, which goes with it. */
static enum fs_status remove_hidden(const char *parent, const char *name, struct err *err)
{
    char path[FILE_PATH_BYTES], target[PATH_MAX], folder[FILE_PATH_BYTES];
    ssize_t length = path_join(path, sizeof(path), parent, name, NULL) == ST_OK
                         ? readlink(path, target, sizeof(target) - 1)
                         : -1;
    target[length > 0 ? length : 0] = '\0';
    if (target[0] != '/' || strncmp(path_name(target), HIDDEN_PREFIX, strlen(HIDDEN_PREFIX)) != 0) {
        return ST_OK;
    }
    path_parent(folder, target);
    return dir_remove_tree(folder, path_name(target), err);
}

static enum fs_status remove_renamed(const char *aside, struct err *err)
{
    char folder[FILE_PATH_BYTES], groups[FILE_PATH_BYTES];
    AUTO(store_list_close) struct store_list list = {0};
    TRY(path_join(folder, sizeof(folder), aside, DELETING, err));
    /* Only the links in DELETING lead to the hidden folders. They go last, so that the next
     * watcher can continue after a kill. */
    TRY(remove_hidden(folder, "stream", err));
    TRY(path_join(groups, sizeof(groups), folder, "raft", err));
    TRY(store_list_open(&list, groups, err));
    for (size_t i = 0; i < list.count; i++) {
        TRY(remove_hidden(groups, list.entries[i]->d_name, err));
    }
    return dir_remove_tree(aside, DELETING, err);
}

static enum fs_status delete_folder(const struct gate_folders_options *options, const char *aside,
                                    const struct watcher_folder *folder, struct err *err)
{
    char path[FILE_PATH_BYTES], renamed[FILE_PATH_BYTES];
    if (snprintf(path, sizeof(path), "%s/%s/%s/%s/%s", aside,
                 folder->is_unidentified ? GATE_UNIDENTIFIED : "streams", folder->account_key,
                 folder->stream, folder->stamp) >= (int)sizeof(path) ||
        path_join(renamed, sizeof(renamed), aside, DELETING, NULL) != ST_OK) {
        return err_set(err, ST_INVALID, "a folder's path is too long");
    }
    /* This rename is the deletion. A kill before it leaves the folder whole and listed. After it,
     * gate_deletion_resume() removes the rest, and a repeated request finds nothing to do. */
    if (rename(path, renamed) != 0) {
        return errno == ENOENT ? ST_OK
                               : err_set_errno(err, ST_IO, errno, "cannot delete %.300s", path);
    }
    if (options->out != NULL) {
        gate_print(options->out, "a run of farshore deletes %s", path);
    }
    for (size_t level = 1; level < STORE_FOLDER_NAMES; level++) {
        path_parent(path, path);
        (void)rmdir(path); /* only if it is empty */
    }
    return remove_renamed(aside, err);
}

static enum fs_status delete_all(struct gate_folders *folders, const char *aside,
                                 struct json_span request, struct err *err)
{
    struct watcher_folder folder;
    LOCK_SCOPE(&folders->listing_mutex);
    /* A second watcher of the store gets the same request, and uses the same name DELETING. */
    AUTO(file_close_at) int lock = gate_lock_aside(aside);
    TRY(remove_renamed(aside, err));
    for (struct json_list list = json_list(request, "folders"); json_list_object(&list);) {
        if (!watcher_folder_parse(list.item, &folder)) {
            return err_set(err, ST_INVALID, "the request is malformed");
        }
        TRY(delete_folder(&folders->options, aside, &folder, err));
    }
    return ST_OK;
}

void gate_deletion_resume(const char *aside)
{
    if (dir_has(aside, DELETING)) {
        AUTO(file_close_at) int lock = gate_lock_aside(aside);
        (void)remove_renamed(aside, NULL);
    }
}

void gate_deletion_work(struct gate_job *job)
{
    const struct gate_folders_options *options = &job->folders->options;
    struct json_span request = json_span_text(job->body);
    struct gate_store store;
    struct err err = {0};
    enum fs_status status = gate_store_locate(&store, options->store, &err);
    if (status == ST_OK && !json_is_text(request, "server", options->server)) {
        status = err_set(&err, ST_INVALID, "the request is malformed, or for another server");
    }
    if (status == ST_OK) {
        status = check_grant(&store, options, job->body, &err);
    }
    if (status == ST_OK) {
        status = delete_all(job->folders, store.aside, request, &err);
        gate_usage_work(job);
    }
    gate_store_end(&store);
    if (status != ST_OK) {
        gate_job_refuse(job, err.text, status == ST_AGAIN ? "key" : NULL);
        return;
    }
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "server", options->server);
    json_bool(&out, "deleted", true);
    json_close(&out, '}');
    gate_job_reply(job, &body);
}

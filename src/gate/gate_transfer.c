/*
 * gate_transfer.c - send one folder's export in encrypted chunks, one for each request.
 *
 * Why:   any user of the system account may be able to send the requests and to read the replies.
 * Rules: the export is encrypted only to a key that the server's own meta state shows in the metadata
 *        of that stream's mirror or home marker. A login that may put it there can mirror the stream,
 *        and so read it anyway.
 * See:   gate_folders.h; tests/unit/gate/test_gate_folders.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/gate/gate_store.h"
#include "farshore/net/sealing.h"
#include "farshore/store/store.h"
#include "farshore/store/store_export.h"
#include "gate_folders_impl.h"

static_assert(WATCHER_KEY_BYTES == SEALING_KEY_BYTES, "the request has an X25519 key");

struct grant {
    const struct watcher_fetch *fetch;
    char mirror[WATCHER_NAME_BYTES]; /* whose latest config names the key; "" if none does */
};

static void take_assignment(void *context, const char *account, const char *stream,
                            struct json_span assignment)
{
    struct grant *grant = context;
    const struct watcher_fetch *fetch = grant->fetch;
    if (strcmp(account, fetch->account_key) != 0) {
        return;
    }
    if (watcher_key_is_granted(json_get(assignment, "stream"), fetch->stream, fetch->key)) {
        text_copy(grant->mirror, sizeof(grant->mirror), stream);
    } else if (strcmp(stream, grant->mirror) == 0) {
        grant->mirror[0] = '\0';
    }
}

/* ST_AGAIN if the key is not there. The server is writing its log, so the end may look damaged. */
static enum fs_status check_key(struct gate_store *store, const char *store_key,
                                const struct watcher_fetch *fetch, struct err *err)
{
    struct grant grant = {.fetch = fetch};
    struct err why = {0};
    enum fs_status status = gate_store_read(store, store_key, &why);
    if (store->meta[0] != '\0') {
        status = store_read_streams(store->meta, store_key, take_assignment, &grant, &why);
    }
    return grant.mirror[0] != '\0'
               ? ST_OK
               : err_set(err, ST_AGAIN,
                         "its server has not stored the run's key, and may be down%s%.300s",
                         status != ST_OK ? ": " : "", status != ST_OK ? why.text : "");
}

struct transfer {
    struct gate_job *job;
    struct sealing sealing;
    struct strbuf plain, sealed;
    bool is_abandoned;
};

static void send_chunk(struct transfer *transfer, bool is_last)
{
    transfer->is_abandoned =
        transfer->is_abandoned ||
        !(!transfer->plain.has_failed &&
          sealing_seal(&transfer->sealing, &transfer->plain, is_last, &transfer->sealed) &&
          gate_job_await_request(transfer->job));
    if (!transfer->is_abandoned) {
        gate_job_reply(transfer->job, &transfer->sealed);
    }
    strbuf_reset(&transfer->plain);
}

static ssize_t take_bytes(void *context, const char *bytes, size_t count)
{
    struct transfer *transfer = context;
    size_t most = transfer->job->reply_bytes_most - SEALING_ADDED_BYTES;
    for (size_t at = 0; at < count && !transfer->is_abandoned;) {
        size_t room = most - transfer->plain.length;
        size_t length = count - at < room ? count - at : room;
        strbuf_put_bytes(&transfer->plain, bytes + at, length);
        at += length;
        if (length == room) {
            send_chunk(transfer, false);
        }
    }
    return transfer->is_abandoned ? 0 : (ssize_t)count;
}

/* What cannot be read is left out. The export's end line says so, and the run checks that. */
static enum fs_status send_export(struct gate_job *job, const struct watcher_fetch *fetch,
                                  const char *aside, struct err *err)
{
    const struct gate_folders_options *options = &job->folders->options;
    const char *const names[] = {fetch->account_key, fetch->stream, fetch->stamp};
    struct transfer transfer = {.job = job};
    TEXT_BUF(label);
    strbuf_init(&transfer.plain, alloc_heap());
    strbuf_init(&transfer.sealed, alloc_heap());
    watcher_fetch_put_label(fetch, options->server, &label);
    FILE *file = !label.has_failed && sealing_begin(&transfer.sealing, fetch->key, label.text)
                     ? fopencookie(&transfer, "w", (cookie_io_functions_t){.write = take_bytes})
                     : NULL;
    bool is_begun = file != NULL;
    if (is_begun) {
        (void)store_export_folder(aside, names, options->key, file, &(struct err){0});
        (void)fclose(file);
        send_chunk(&transfer, true);
    }
    explicit_bzero(&transfer.sealing, sizeof(transfer.sealing));
    strbuf_destroy(&transfer.sealed);
    strbuf_destroy(&transfer.plain);
    return is_begun ? ST_OK : err_set(err, ST_INVALID, "it cannot encrypt to the run's key");
}

void gate_transfer_work(struct gate_job *job)
{
    const struct gate_folders_options *options = &job->folders->options;
    const struct watcher_fetch fetch = job->fetch; /* only this thread changes it */
    char aside[FILE_PATH_BYTES];
    struct gate_store store;
    struct err err = {0};
    enum fs_status status = gate_store_locate(&store, options->store, &err);
    if (status == ST_OK) {
        status = check_key(&store, options->key, &fetch, &err);
    }
    text_copy(aside, sizeof(aside), store.aside);
    gate_store_end(&store);
    if (status == ST_OK) {
        status = send_export(job, &fetch, aside, &err);
    }
    if (status != ST_OK) {
        gate_job_refuse(job, err.text, status == ST_AGAIN ? "key" : NULL);
    }
}

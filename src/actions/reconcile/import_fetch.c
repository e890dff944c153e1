/*
 * import_fetch.c - fetch set-aside folders from the watchers, encrypted to a one-time key.
 *
 * Why:   the system account's users may read its subjects, but not the accounts' messages. So the
 *        key is stored where only a login that may change the stream's mirror can put it.
 * Rules: nothing of a transfer outlives the process. A resumed run fetches again, with a new key.
 * See:   import_fetch.h; src/gate/gate_transfer.c; tests/integration/keep_names/gate_fetch.py
 */
#include "import_fetch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/core/plan/plan_recovery.h"
#include "farshore/core/util/edit.h"
#include "farshore/net/sealing.h"
#include "import_file.h"

#define CHUNK_WAIT_NS (30 * NS_PER_S) /* the first follows a survey of the whole folder */

struct import_spool {
    struct plan_step step;
    struct strbuf folders;
    size_t count;
    struct system_scratch files[];
};

struct fetcher {
    const struct import_fetch_options *options;
    struct sealing_keys keys;
    struct api_reply reply;
    /* Of one folder: */
    char server[WATCHER_NAME_BYTES];
    struct watcher_fetch fetch;
    int64_t bytes, reported_ns;
};

/* ---- the key ---- */

/* key is a JSON string, or NULL to remove it. */
static enum fs_status store_key(struct fetcher *fetcher, const char *key, struct err *err)
{
    const struct import_fetch_options *options = fetcher->options;
    const struct edit edits[] = {
        {"_nats.ver", NULL}, {"_nats.level", NULL}, {WATCHER_FETCH_KEY, key}};
    char mirror[STREAM_NAME_BYTES] = "";
    struct api_reply *reply = &fetcher->reply;
    TEXT_BUF(body);
    (void)json_get_text(json_span_text(plan_step_value(options->step, PLAN_RECORDED_IN)), "",
                        mirror, sizeof(mirror));
    const char *region = options->step->region;
    const struct api_request query = {.region = region,
                                      .subject = JS_SUBJECT(JS_STREAM_INFO, mirror)};
    TRY(api_read(options->api, &query, reply, err));
    if (reply->outcome == OUTCOME_OK) {
        struct json_span config = json_get(json_span_buf(&reply->body), "config");
        TRY(edit_metadata(config.text, config.length, edits, ARRAY_COUNT(edits), &body, err));
        const struct api_request update = {
            .region = region, .subject = JS_SUBJECT(JS_STREAM_UPDATE, mirror), .body = body.text};
        TRY(api_change(options->api, options->right, &update, reply, err));
    }
    if (reply->outcome != OUTCOME_OK) {
        bool is_lasting = reply->outcome == OUTCOME_REFUSED && reply->status < 500 &&
                          (!reply->is_unsent || reply->is_denied);
        TRY(err_set(err, is_lasting ? ST_REFUSED : ST_TIMEOUT,
                    "cannot store the key for the watchers in the metadata of %.100s: %.300s",
                    mirror, reply->text));
    }
    return ST_OK;
}

/* ---- one folder ---- */

static bool is_stopping(void *context)
{
    const struct import_fetch_options *options = ((const struct fetcher *)context)->options;
    return options->is_stopping != NULL && atomic_load(options->is_stopping);
}

static enum fs_status fail(const struct fetcher *fetcher, enum fs_status status, const char *why,
                           struct err *err)
{
    return err_set(err, status,
                   "cannot fetch the messages of %.60s from the watcher of %.60s: %.200s. Check "
                   "that watcher and resume the run, or plan a new one with its `gate export`",
                   fetcher->fetch.stream, fetcher->server, why);
}

/* ST_OK with the chunk in fetcher->reply. A watcher that is busy with other streams is waited for. */
static enum fs_status request_chunk(struct fetcher *fetcher, const char *body, struct err *err)
{
    char subject[WATCHER_SUBJECT_BYTES], problem[WATCHER_PROBLEM_BYTES];
    const struct api_reply *reply = &fetcher->reply;
    const struct api_request request = {
        .region = fetcher->options->step->region,
        .is_system = true,
        .subject = watcher_subject(WATCHER_FETCH_SUBJECT, fetcher->server, subject),
        .body = body,
        .wait_ns = CHUNK_WAIT_NS,
        .is_seen = is_stopping,
        .context = fetcher};
    for (struct wait wait = wait_begin(WAIT_WATCHER_KEY);; wait_pause(&wait)) {
        TRY(api_read(fetcher->options->api, &request, &fetcher->reply, err));
        struct json_span refusal = json_span_buf(&reply->body);
        if (is_stopping(fetcher)) {
            return err_set(err, ST_REFUSED, "stopped during the fetch");
        }
        if (reply->outcome != OUTCOME_OK) {
            return fail(fetcher, reply->is_denied ? ST_REFUSED : ST_TIMEOUT,
                        reply->status == NATS_STATUS_NO_RESPONDERS ? "it is not connected"
                                                                   : reply->text,
                        err);
        }
        if (!json_get_text(refusal, "problem", problem, sizeof(problem))) {
            return ST_OK;
        }
        if (json_is_text(refusal, "retry", "busy")) {
            wait_restart(&wait);
        } else if (!json_has(refusal, "retry") || wait_is_over(&wait)) {
            return fail(fetcher, ST_TIMEOUT, problem, err);
        }
    }
}

static void report_progress(struct fetcher *fetcher)
{
    char text[ERR_TEXT_BYTES], bytes[NUMBER_TEXT_BYTES];
    if (fetcher->options->on_status != NULL && clock_mono_ns() - fetcher->reported_ns >= NS_PER_S) {
        fetcher->reported_ns = clock_mono_ns();
        number_print_bytes(bytes, fetcher->bytes);
        (void)snprintf(text, sizeof(text), "%s fetched from the watcher of %s", bytes,
                       fetcher->server);
        fetcher->options->on_status(fetcher->options->context, text);
    }
}

static enum fs_status receive(struct fetcher *fetcher, int fd, struct err *err)
{
    struct sealing sealing = {0};
    enum fs_status status = ST_OK;
    TEXT_BUF(label);
    TEXT_BUF(body);
    TEXT_BUF(plain);
    watcher_fetch_put_label(&fetcher->fetch, fetcher->server, &label);
    for (fetcher->bytes = 0; status == ST_OK && !sealing.has_ended;) {
        fetcher->fetch.chunk = sealing.number;
        strbuf_reset(&body);
        watcher_fetch_put(&fetcher->fetch, &body);
        status = request_chunk(fetcher, body.text, err);
        if (status == ST_OK &&
            !sealing_open(&sealing, &fetcher->keys, label.text, &fetcher->reply.body, &plain)) {
            status = fail(fetcher, ST_TIMEOUT, "a reply cannot be decrypted", err);
        }
        if (status == ST_OK && !file_write_all(fd, plain.text, plain.length)) {
            status = err_set_errno(err, ST_IO, errno, "cannot write the fetched messages in %.300s",
                                   fetcher->options->dir);
        }
        fetcher->bytes += (int64_t)plain.length;
        report_progress(fetcher);
    }
    explicit_bzero(&sealing, sizeof(sealing));
    return status;
}

/* Append the folder's element of PLAN_IMPORTS, with the path of its file. */
static enum fs_status fetch_folder(struct fetcher *fetcher, struct json_span folder,
                                   struct system_scratch *file, struct strbuf *out, struct err *err)
{
    struct watcher_fetch *fetch = &fetcher->fetch;
    struct err why = {0};
    (void)json_get_text(folder, "server", fetcher->server, sizeof(fetcher->server));
    (void)json_get_text(folder, "account_key", fetch->account_key, sizeof(fetch->account_key));
    (void)json_get_text(folder, "stamp", fetch->stamp, sizeof(fetch->stamp));
    TRY(system_scratch_open(file, fetcher->options->dir, err));
    TRY(receive(fetcher, file->fd, err));
    if (import_file_check(file->path, folder, &why) != ST_OK) {
        return err_set(err, ST_REFUSED,
                       "the folder of %.60s on %.60s is not as it was when the run was planned "
                       "(%.200s). Plan a new run",
                       fetch->stream, fetcher->server, why.text);
    }
    TEXT_BUF(quoted);
    struct json_out value = json_out(&quoted);
    json_text(&value, NULL, file->path);
    TRY(strbuf_check(&quoted, err));
    return edit_object(folder.text, folder.length, &(struct edit){"path", quoted.text}, 1, out,
                       err);
}

/* ---- all folders ---- */

static enum fs_status fetch_all(struct fetcher *fetcher, struct json_span folders,
                                struct import_spool *spool, struct err *err)
{
    enum fs_status status = ST_OK;
    struct json_out out = json_out(&spool->folders);
    json_open(&out, NULL, '[');
    for (struct json_list list = json_list(folders, "");
         status == ST_OK && json_list_object(&list);) {
        if (plan_import_needs_fetch(folders, list.item)) {
            status = fetch_folder(fetcher, list.item, &spool->files[spool->count++],
                                  json_out_key(&out, NULL), err);
        } else {
            json_raw_span(&out, NULL, list.item);
        }
    }
    json_close(&out, ']');
    for (size_t i = 0; i < spool->step.value_count; i++) {
        struct plan_value *value = &spool->step.values[i];
        value->json = text_equal(value->name, PLAN_IMPORTS) ? spool->folders.text : value->json;
    }
    TRY(status);
    return spool->folders.has_failed ? err_no_memory(err) : ST_OK;
}

enum fs_status import_fetch(struct import_spool **out, const struct import_fetch_options *options,
                            struct err *err)
{
    struct json_span folders = json_span_text(plan_step_value(options->step, PLAN_IMPORTS));
    struct fetcher fetcher = {.options = options, .reported_ns = clock_mono_ns()};
    char key[2 * WATCHER_KEY_BYTES + 1], quoted[sizeof(key) + 2];
    size_t count = 0;
    for (struct json_list list = json_list(folders, ""); json_list_object(&list);) {
        count++;
    }
    struct import_spool *spool = calloc(1, sizeof(*spool) + count * sizeof(spool->files[0]));
    if (spool == NULL || !sealing_make_keys(&fetcher.keys)) {
        free(spool);
        return err_set(err, ST_NO_MEMORY, "cannot make a key for the watchers");
    }
    spool->step = *options->step;
    strbuf_init(&spool->folders, alloc_heap());
    text_copy(fetcher.fetch.stream, sizeof(fetcher.fetch.stream), options->step->expect);
    memcpy(fetcher.fetch.key, fetcher.keys.public_key, sizeof(fetcher.fetch.key));
    watcher_key_print(fetcher.fetch.key, key);
    (void)snprintf(quoted, sizeof(quoted), "\"%s\"", key);
    enum fs_status status = store_key(&fetcher, quoted, err);
    if (status == ST_OK) {
        *options->was_sent = true;
        status = fetch_all(&fetcher, folders, spool, err);
        (void)store_key(&fetcher, NULL,
                        NULL); /* if it stays, it opens nothing without the private key */
    }
    explicit_bzero(&fetcher.keys, sizeof(fetcher.keys));
    api_reply_end(&fetcher.reply);
    *out = status == ST_OK ? spool : NULL;
    import_spool_free(status == ST_OK ? NULL : spool);
    return status;
}

const struct plan_step *import_spool_step(const struct import_spool *spool)
{
    return &spool->step;
}

void import_spool_free(struct import_spool *spool)
{
    if (spool != NULL) {
        for (size_t i = 0; i < spool->count; i++) {
            system_scratch_close(&spool->files[i]);
        }
        strbuf_destroy(&spool->folders);
        free(spool);
    }
}

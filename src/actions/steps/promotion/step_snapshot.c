/*
 * step_snapshot.c - SNAPSHOT: save a stream to this disk, and verify that the file is complete.
 *
 * How:   the server sends chunks, each with its size and number in its ack subject, and an empty
 *        one at the end. Afterwards the stream's state must still match the snapshot's. A server
 *        that fails midway reports that only inside the archive (snapshot_content.h).
 * Rules: the hash is journaled only after the whole file is on disk. Nothing here removes a
 *        snapshot.
 * See:   bulk.h; snapshot_file.h; docs/variants/older-servers.md "Snapshots"
 */
#include "step_snapshot.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/client/bulk.h"
#include "actions/steps/step.h"
#include "actions/streams/snapshot_content.h"
#include "actions/streams/snapshot_file.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"

#define PART_WAIT_NS (15 * INT64_C(1000000000)) /* a server reads its disk first */
#define STATUS_END 204
#define FREE_SPACE_FACTOR 2
#define NAME_END_BYTES 28 /* one more "%XX", a hash, ".tar.s2" and the NUL */

/* ---- the journal's record ---- */

static void find_host(char out[SNAPSHOT_WORD_BYTES])
{
    char host[SNAPSHOT_WORD_BYTES] = "";
    (void)gethostname(host, sizeof(host) - 1);
    (void)text_clean(out, SNAPSHOT_WORD_BYTES, host, strlen(host));
}

/* The journal RUN.jsonl has the folder RUN/. */
void snapshot_place(const struct step_ctx *ctx, const char *file, char out[PATH_MAX])
{
    const char *journal = journal_path(ctx->right.journal);
    const char *end = strrchr(journal, '.');
    int length = end != NULL ? (int)(end - journal) : (int)strlen(journal);
    (void)snprintf(out, PATH_MAX, "%.*s/%s", length, journal, file);
}

/* A leading dot would hide the file. */
static bool is_plain(char c, bool is_first)
{
    bool is_letter = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
    bool is_digit = c >= '0' && c <= '9';
    bool is_separator = c == '-' || c == '_' || (c == '.' && !is_first);
    return is_letter || is_digit || is_separator;
}

void snapshot_name_file(const char *id, const char *suffix, char out[SNAPSHOT_FILE_BYTES])
{
    const char *next = id;
    size_t at = 0;
    for (; *next != '\0' && at + NAME_END_BYTES < SNAPSHOT_FILE_BYTES; next++) {
        at += (size_t)snprintf(out + at, 4, is_plain(*next, at == 0) ? "%c" : "%%%02X",
                               (unsigned char)*next);
    }
    if (*next != '\0') { /* two long ids may differ only in what was cut off */
        at += (size_t)snprintf(out + at, SNAPSHOT_FILE_BYTES - at, "~%016" PRIx64,
                               hash_text(HASH_SEED, id));
    }
    (void)snprintf(out + at, SNAPSHOT_FILE_BYTES - at, "%s", suffix);
}

enum fs_status snapshot_find(const struct step_ctx *ctx, struct snapshot_note *out, struct err *err)
{
    struct json_span json = json_span_text(step_value(ctx, "snapshot"));
    char host[SNAPSHOT_WORD_BYTES];
    char file[SNAPSHOT_FILE_BYTES];
    if (!json_get_text(json, "file", file, sizeof(file)) || strchr(file, '/') != NULL ||
        !json_get_text(json, "host", out->host, sizeof(out->host)) ||
        !json_get_text(json, "sha256", out->hash, sizeof(out->hash)) ||
        !json_get_i64(json, "bytes", &out->bytes)) {
        return err_set(err, ST_NOT_FOUND, "the journal records no snapshot of %s",
                       ctx->step->stream);
    }
    find_host(host);
    if (strcmp(host, out->host) != 0) {
        return err_set(err, ST_REFUSED, "the snapshot of %s is on %s: resume the run on that host",
                       ctx->step->stream, out->host);
    }
    snapshot_place(ctx, file, out->path);
    return ST_OK;
}

enum fs_status snapshot_verify(const struct snapshot_note *note, struct err *err)
{
    AUTO(snapshot_file_close_at) struct snapshot_file *file = NULL;
    size_t count = 1;
    AUTO_FREE char *room = malloc(SNAPSHOT_READ_BYTES);
    if (room == NULL) {
        return err_no_memory(err);
    }
    TRY(snapshot_file_open(&file, note->path, err));
    while (count > 0) {
        TRY(snapshot_file_get(file, room, SNAPSHOT_READ_BYTES, &count, err));
    }
    return snapshot_file_check(file, note->hash, err);
}

static enum step_check check_snapshot(struct step_ctx *ctx)
{
    struct snapshot_note note = {0};
    struct err err = {0};
    /* A stream may be saved twice by one run: first as the old origin, then as a mirror. */
    if (step_own_value(ctx, "snapshot") == NULL || snapshot_find(ctx, &note, &err) != ST_OK ||
        snapshot_verify(&note, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO, "%s", err.text);
    }
    return step_report(ctx, STEP_CHECK_YES, "%.1f MB in %.400s", (double)note.bytes / 1e6,
                       note.path);
}

/* ---- taking it ---- */

/* Check a chunk's size and number against its ack subject,
 * "$JS.SNAPSHOT.ACK.STREAM.ID.SIZE.NUMBER". The last chunk may have no ack subject. */
static bool is_next(const struct nats_event *part, uint64_t number)
{
    const char *last = strrchr(part->reply, '.');
    const char *size = last;
    uint64_t length = 0, reported = 0;
    if (part->reply[0] == '\0') {
        return true;
    }
    while (size != NULL && size > part->reply && size[-1] != '.') {
        size--;
    }
    return last != NULL && number_parse_u64(last + 1, strlen(last + 1), &reported) &&
           number_parse_u64(size, (size_t)(last - size), &length) && reported == number &&
           length == part->length;
}

static enum fs_status store_part(struct bulk *bulk, struct snapshot_file *file,
                                 struct snapshot_content *content, struct nats_event *part,
                                 struct err *err)
{
    TRY(snapshot_file_put(file, part->bytes, part->length, err));
    TRY(snapshot_content_put(content, part->bytes, part->length, err));
    return bulk_acknowledge(bulk, part, err);
}

enum fs_status snapshot_receive(struct bulk *bulk, struct snapshot_file *file, uint64_t *parts,
                                struct err *err)
{
    struct snapshot_content *content = snapshot_content_new();
    enum fs_status status = content == NULL ? err_no_memory(err) : ST_OK;
    for (bool is_over = false; status == ST_OK && !is_over;) {
        struct nats_event *part = NULL;
        status = bulk_take(bulk, PART_WAIT_NS, &part, err);
        if (status != ST_OK) {
            break;
        }
        if (part->length == 0) {
            is_over = true;
            status = part->status == 0 || part->status == STATUS_END
                         ? ST_OK
                         : err_set(err, ST_CORRUPT, "the server aborted the snapshot (status %d)",
                                   part->status);
        } else if (!is_next(part, ++*parts)) {
            status =
                err_set(err, ST_CORRUPT, "chunk %" PRIu64 " of the snapshot is missing", *parts);
        } else {
            status = store_part(bulk, file, content, part, err);
        }
        free(part);
    }
    if (status == ST_OK) {
        status = snapshot_content_end(content, err);
    }
    snapshot_content_free(content);
    return status;
}

/* Request the snapshot. The reply has the stream's state. */
static enum fs_status request_snapshot(const struct step_ctx *ctx, struct bulk *bulk,
                                       struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    char most[NUMBER_TEXT_BYTES];
    TEXT_BUF(inbox);
    TEXT_BUF(body);
    strbuf_put_json(&inbox, bulk_inbox(bulk));
    number_print_u64(most, bulk_most(bulk));
    const struct plan_value values[] = {{"inbox", inbox.text}, {"chunk", most}};
    TRY(plan_fill(ctx->body, values, 2, NULL, 0, &body, err));
    const struct api_request request = {.region = step->region,
                                        .subject = step->subject,
                                        .body = body.text,
                                        .wait_ns = PART_WAIT_NS};
    return bulk_request(bulk, &request, reply, err);
}

/* Copy the reply's state without its lists, which may be long and are never used. */
static enum fs_status short_state(const struct api_reply *reply, struct strbuf *out,
                                  struct err *err)
{
    const struct edit edits[] = {{"deleted", NULL}, {"lost", NULL}, {"subjects", NULL}};
    struct json_span state = json_get(json_span_buf(&reply->body), "state");
    return state.length > 0 ? edit_object(state.text, state.length, edits, 3, out, err)
                            : err_set(err, ST_CORRUPT, "the snapshot response has no stream state");
}

static enum fs_status record_snapshot(struct step_ctx *ctx, struct snapshot_file *file,
                                      const char *name, const char *state, uint64_t parts,
                                      struct err *err)
{
    char hash[SNAPSHOT_HASH_BYTES];
    char host[SNAPSHOT_WORD_BYTES];
    int64_t bytes = 0;
    TRY(snapshot_file_keep(file, hash, &bytes, err));
    find_host(host);
    TEXT_BUF(note);
    JSON_PUT(&note, JSON_TEXT("file", name), JSON_TEXT("host", host), JSON_INT("bytes", bytes),
             JSON_UINT("parts", parts), JSON_TEXT("sha256", hash));
    TRY(strbuf_check(&note, err));
    TRY(step_keep(ctx, "state", state, err));
    return step_keep(ctx, "snapshot", note.text, err);
}

/* After the reply: receive the chunks, recheck the stream's state, and journal the snapshot. */
static enum fs_status receive_snapshot(struct step_ctx *ctx, struct bulk *bulk,
                                       const struct api_reply *reply, struct err *err)
{
    char name[SNAPSHOT_FILE_BYTES];
    char path[PATH_MAX];
    AUTO(snapshot_file_close_at) struct snapshot_file *file = NULL;
    struct stream_state held = {0};
    uint64_t parts = 0;
    snapshot_name_file(ctx->step->id, ".tar.s2", name);
    snapshot_place(ctx, name, path);
    TEXT_BUF(state);
    TRY(short_state(reply, &state, err));
    if (!stream_state_read(json_span_buf(&state), &held)) {
        return err_set(err, ST_CORRUPT, "the snapshot response has no stream state");
    }
    TRY(snapshot_file_make(&file, path, (int64_t)(FREE_SPACE_FACTOR * held.bytes), err));
    TRY(snapshot_receive(bulk, file, &parts, err));
    TRY(snapshot_compare(ctx, state.text, err));
    return record_snapshot(ctx, file, name, state.text, parts, err);
}

/* True if the snapshot has everything that the stream holds now. Messages may have expired since:
 * the oldest by age, or any by TTL. New server-generated messages are fine after a fence; without
 * one, any new message shows that the supposedly dead origin is alive. */
static bool is_saved(struct step_ctx *ctx, const struct stream_info *info,
                     const struct stream_state *then)
{
    const struct stream_state *now = &info->state;
    uint64_t by_server = 0;
    if (now->last_seq > then->last_seq) {
        bool is_fenced = info->config.is_fenced || step_value(ctx, STEP_DRAINED) != NULL;
        if (!is_fenced ||
            step_is_untouched(ctx, then->last_seq, now->last_seq, &by_server) != STEP_CHECK_YES) {
            return false;
        }
    }
    if (now->last_seq < then->last_seq || now->first_seq < then->first_seq) {
        return false;
    }
    uint64_t expected = then->messages + by_server;
    bool may_have_expired = now->first_seq > then->first_seq || info->config.allow_msg_ttl;
    return may_have_expired ? now->messages <= expected : now->messages == expected;
}

enum fs_status snapshot_compare(struct step_ctx *ctx, const char *state, struct err *err)
{
    API_REPLY(reply);
    struct stream_state then = {0};
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    const struct stream_info info = step_info_of(&reply);
    if (checked != STEP_CHECK_YES) {
        TRY(err_set(err, step_check_status(checked), "%s: %s", ctx->step->stream, ctx->text));
    } else if (!info.config.is_mirror && !info.config.is_fenced) {
        return err_set(err, ST_REFUSED, "%s is neither a mirror nor fenced: it accepts writes",
                       ctx->step->stream);
    } else if (!info.has_state || !stream_state_read(json_span_text(state), &then)) {
        return err_set(err, ST_CORRUPT, "STREAM.INFO returned no state for %s", ctx->step->stream);
    } else if (!is_saved(ctx, &info, &then)) {
        return err_set(err, ST_REFUSED,
                       "%s has changed since its snapshot (%" PRIu64 " messages up to %" PRIu64
                       ", then %" PRIu64 " up to %" PRIu64 "): its origin is not dead",
                       ctx->step->stream, then.messages, then.last_seq, info.state.messages,
                       info.state.last_seq);
    }
    return ST_OK;
}

static enum fs_status take_snapshot(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    AUTO(bulk_close_at) struct bulk *bulk = NULL;
    enum fs_status status = bulk_open(ctx->api, ctx->step->region, &bulk, err);
    if (status == ST_OK) {
        status = request_snapshot(ctx, bulk, reply, err);
    }
    bool may_follow = status == ST_OK && reply->outcome != OUTCOME_REFUSED;
    if (status == ST_OK && reply->outcome == OUTCOME_OK) {
        status = receive_snapshot(ctx, bulk, reply, err);
        may_follow = status != ST_OK;
    } else if (status == ST_OK) {
        reply->outcome = OUTCOME_REFUSED; /* a snapshot changes nothing, so it is never UNKNOWN */
    }
    if (may_follow) {
        bulk_retire_inbox(bulk);
    }
    return status;
}

const struct step_ops step_ops_snapshot = {
    .check = check_snapshot,
    .execute = take_snapshot,
    .render = step_fill_later,
    .timeout_ns = NS_PER_S,
};

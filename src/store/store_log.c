/*
 * store_log.c - replay the part of a stream's Raft log that its message blocks do not reflect.
 *
 * Facts: a proposal has the count of earlier proposals, and its sequence is that count + 1, less the
 *        refused ones. Only snapshots record how many were refused, so the newest stored message (the
 *        anchor) is looked up in the log by its time, which gives the exact difference.
 *        Before 2.12, servers check conditions after the proposal, so the log also has messages that
 *        were refused. Those servers store a message before they acknowledge it: the replay can stop
 *        at the first such message, because the leader's blocks have all acknowledged ones.
 * See:   tests/unit/store/test_store.c; tests/integration/keep_names/gate_export.py
 */
#include "store_log.h"

#include <string.h>

#include "farshore/core/formats/write_probe_header.h"
#include "store_subject.h"

#define STATE_MAGIC 42
#define FILTER_BYTES 4096

struct proposal {
    struct store_record record; /* seq is as if none had been refused */
    bool is_flow_control;
    bool is_from_2_10; /* later servers append flags */
};

static bool has_text(struct store_bytes bytes, const char *text)
{
    return bytes.length > 0 && memmem(bytes.at, bytes.length, text, strlen(text)) != NULL;
}

/* in begins with the operation's byte. */
static bool decode_proposal(struct store_log *log, struct store_bytes in, struct proposal *out)
{
    if (store_take_number(&in, 1) == STORE_OP_COMPRESSED_MESSAGE) {
        strbuf_reset(&log->inflated);
        if (!store_inflate_block(in, &log->inflated)) {
            return false;
        }
        in = store_bytes_of(&log->inflated);
    }
    struct store_record *record = &out->record;
    record->seq = store_take_number(&in, 8) + 1;
    record->at_ns = (int64_t)store_take_number(&in, 8);
    record->subject = store_take_sized(&in, 2);
    bool has_reply = store_take_sized(&in, 2).length > 0;
    record->headers = store_take_sized(&in, 2);
    record->body = store_take_sized(&in, 4);
    record->kind = record->subject.length == 0 ? STORE_ERASED : STORE_MESSAGE;
    out->is_flow_control = has_reply && record->body.length == 0 && record->headers.length >= 13 &&
                           memcmp(record->headers.at, "NATS/1.0 100 ", 13) == 0;
    out->is_from_2_10 = in.length == 0;
    return !in.has_failed;
}

/* Is the entry a message? If so, leave data at its plain or compressed message operation. */
static bool unwrap(struct store_bytes *data, uint64_t *op, struct store_bytes *batch_id,
                   uint64_t *batch_seq)
{
    struct store_bytes in = *data;
    *op = store_take_number(&in, 1);
    if (*op != STORE_OP_BATCH_MESSAGE && *op != STORE_OP_BATCH_COMMIT) {
        return *op == STORE_OP_MESSAGE || *op == STORE_OP_COMPRESSED_MESSAGE;
    }
    *batch_id = store_take_sized(&in, 2);
    *batch_seq = store_take_varint(&in);
    *data = in;
    return true;
}

static bool take_snapshot(struct store_log *log, struct store_bytes in)
{
    if (in.length == 0 || in.at[0] != STATE_MAGIC) {
        log->refused = json_u64(store_bytes_json(in), "clfs");
        return json_is_valid(store_bytes_json(in));
    }
    (void)store_take(&in, 2);
    for (size_t i = 0; i < 5; i++) { /* it follows messages, bytes, first and last */
        log->refused = store_take_varint(&in);
    }
    return !in.has_failed;
}

/* ---- the survey ---- */

static void take_purge(struct store_log *log, struct json_span purge)
{
    char filter[FILTER_BYTES];
    uint64_t last = json_u64(purge, "last_seq"), below = json_u64(purge, "request.seq");
    last = below > 0 && below <= last ? below - 1 : last;
    /* What `keep` spares depends on the whole stream. Exporting too much is the smaller harm. */
    if (json_u64(purge, "request.keep") > 0 || last <= log->deleted->after_seq) {
        return;
    }
    if (!json_has(purge, "request.filter")) {
        store_deleted_add(log->deleted, 1, last);
    } else if (json_get_text(purge, "request.filter", filter, sizeof(filter))) {
        strbuf_put_bytes(log->purges, (const char *)&last, sizeof(last));
        strbuf_put_bytes(log->purges, filter, strlen(filter) + 1);
    }
}

bool store_log_is_purged(const struct strbuf *purges, uint64_t seq, const char *subject)
{
    for (size_t at = 0; !purges->has_failed && at < purges->length;) {
        uint64_t last = 0;
        const char *filter = purges->text + at + sizeof(last);
        memcpy(&last, purges->text + at, sizeof(last));
        if (seq <= last && store_subject_matches(filter, subject)) {
            return true;
        }
        at += sizeof(last) + strlen(filter) + 1;
    }
    return false;
}

static bool survey_entry(void *context, enum store_entry_kind kind, struct store_bytes data)
{
    struct store_log *log = context;
    struct store_bytes batch_id;
    struct proposal proposal;
    uint64_t op = 0, batch_seq = 0;
    if (kind != STORE_ENTRY_OPERATION) {
        return kind != STORE_ENTRY_SNAPSHOT || take_snapshot(log, data);
    }
    if (!unwrap(&data, &op, &batch_id, &batch_seq)) {
        (void)store_take(&data, 1);
        if (op == STORE_OP_DELETE) {
            uint64_t seq = json_u64(store_bytes_json(data), "seq");
            store_deleted_add(log->deleted, seq, seq);
        } else if (op == STORE_OP_PURGE) {
            take_purge(log, store_bytes_json(data));
        }
        return true;
    }
    log->position++;
    if (!decode_proposal(log, data, &proposal)) {
        return false;
    }
    if (log->anchor_position == 0 && log->anchor_seq > 0 && !proposal.is_flow_control &&
        proposal.record.at_ns == log->anchor_ns &&
        proposal.record.seq >= log->anchor_seq + log->refused) {
        log->anchor_position = log->position;
        log->anchor_refused = proposal.record.seq - log->anchor_seq;
        strbuf_reset(log->purges); /* the blocks have the tombstones of earlier purges */
    }
    return true;
}

/* ---- the replay ---- */

/* Every server refuses a write probe, so one in the log proves a server before 2.12. */
static bool may_have_been_refused(const struct store_log *log, const struct proposal *proposal)
{
    bool is_probe =
        has_text(proposal->record.headers, WRITE_PROBE_HEADER ": " WRITE_PROBE_SEQUENCE "\r");
    return (log->is_before_2_12 || proposal->is_from_2_10 || is_probe) &&
           (log->refuses_when_full || has_text(proposal->record.headers, "Nats-Expected-Last-") ||
            has_text(proposal->record.headers, "Nats-Rollup"));
}

static bool apply_message(struct store_log *log, struct store_bytes data)
{
    struct proposal proposal;
    if (!decode_proposal(log, data, &proposal)) {
        return false;
    }
    if (log->has_stopped || proposal.is_flow_control || proposal.record.seq <= log->refused ||
        proposal.record.seq - log->refused <= log->last_seq) {
        return true;
    }
    log->has_stopped = may_have_been_refused(log, &proposal);
    if (!log->has_stopped) {
        log->last_seq = proposal.record.seq -= log->refused;
        log->visitor.take(log->visitor.context, &proposal.record);
    }
    return true;
}

/* The messages of a batch count only once its commit follows, and otherwise as refused. */
static bool end_batch(struct store_log *log, bool is_committed)
{
    bool is_good = !log->batch.has_failed;
    for (size_t at = 0, length = 0; is_good && is_committed && at < log->batch.length;
         at += length) {
        memcpy(&length, log->batch.text + at, sizeof(length));
        at += sizeof(length);
        is_good =
            apply_message(log, (struct store_bytes){.at = (const uint8_t *)log->batch.text + at,
                                                    .length = length});
    }
    log->refused += is_committed ? 0 : log->batch_count;
    log->batch_count = 0;
    strbuf_reset(&log->batch);
    strbuf_reset(&log->batch_id);
    return is_good;
}

static bool replay_entry(void *context, enum store_entry_kind kind, struct store_bytes data)
{
    struct store_log *log = context;
    struct store_bytes id = {0};
    uint64_t op = 0, batch_seq = 0;
    bool is_message = kind == STORE_ENTRY_OPERATION && unwrap(&data, &op, &id, &batch_seq);
    if (log->position < log->anchor_position) {
        log->position += is_message;
        log->refused = log->anchor_refused;
        return true;
    }
    bool continues_batch = batch_seq > 1 && id.length > 0 && id.length == log->batch_id.length &&
                           memcmp(id.at, log->batch_id.text, id.length) == 0;
    if (!continues_batch && !end_batch(log, false)) {
        return false;
    }
    if (!is_message) {
        return kind != STORE_ENTRY_SNAPSHOT || take_snapshot(log, data);
    }
    if (id.length == 0) {
        return apply_message(log, data);
    }
    if (!continues_batch) {
        strbuf_put_bytes(&log->batch_id, (const char *)id.at, id.length);
    }
    strbuf_put_bytes(&log->batch, (const char *)&data.length, sizeof(data.length));
    strbuf_put_bytes(&log->batch, (const char *)data.at, data.length);
    log->batch_count++;
    return op != STORE_OP_BATCH_COMMIT || end_batch(log, true);
}

static enum fs_status run_pass(struct store_log *log, const char *folder, const char *group,
                               const char *key, struct store_raft_visitor visitor, struct err *err)
{
    log->position = log->refused = log->batch_count = 0;
    log->has_stopped = false;
    visitor.summary = log->summary;
    strbuf_init(&log->inflated, alloc_heap());
    strbuf_init(&log->batch_id, alloc_heap());
    strbuf_init(&log->batch, alloc_heap());
    enum fs_status status = store_raft_visit(folder, group, key, visitor, err);
    strbuf_destroy(&log->inflated);
    strbuf_destroy(&log->batch_id);
    strbuf_destroy(&log->batch);
    return status;
}

enum fs_status store_log_survey(struct store_log *log, const char *folder, const char *group,
                                const char *key, struct err *err)
{
    const struct store_raft_visitor visitor = {
        .take = survey_entry, .context = log, .term = &log->term};
    log->anchor_position = log->anchor_refused = log->term = 0;
    return run_pass(log, folder, group, key, visitor, err);
}

enum fs_status store_log_replay(struct store_log *log, const char *folder, const char *group,
                                const char *key, struct err *err)
{
    return run_pass(log, folder, group, key,
                    (struct store_raft_visitor){.take = replay_entry, .context = log}, err);
}

/*
 * empty_snapshot.c - build the snapshot of a stream that has consumers, but no messages yet.
 *
 * See: empty_snapshot.h; tests/unit/actions/streams/test_empty_snapshot.c
 */
#include "empty_snapshot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/wait.h"
#include "farshore/core/util/small_json.h"

#define BLOCK 512
#define PATH_BYTES 1100
#define VARINT_BYTES 10
#define CHUNK_WAIT_NS (4 * NS_PER_S) /* the server drops the restore after 5 s */
#define END_WAIT_NS (30 * NS_PER_S)

/* ---- the S2 stream ---- */

static uint32_t masked_crc32c(const char *bytes, size_t length)
{
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < length; i++) {
        crc ^= (unsigned char)bytes[i];
        for (int bit = 0; bit < 8; bit++) {
            crc = crc >> 1 ^ ((crc & 1) != 0 ? 0x82f63b78U : 0);
        }
    }
    crc = ~crc;
    return (uint32_t)(((uint64_t)crc << 17 | crc >> 15) + 0xa282ead8U);
}

static void put_word(struct strbuf *out, uint32_t word)
{
    const unsigned char bytes[] = {(unsigned char)word, (unsigned char)(word >> 8),
                                   (unsigned char)(word >> 16), (unsigned char)(word >> 24)};
    strbuf_put_bytes(out, (const char *)bytes, sizeof(bytes));
}

/* Append the bytes as uncompressed S2 chunks. */
static void put_chunks(struct strbuf *out, const char *bytes, size_t length)
{
    static const char identifier[] = "\xff\x06\0\0S2sTwO";
    if (out->length == 0) {
        strbuf_put_bytes(out, identifier, sizeof(identifier) - 1);
    }
    for (size_t at = 0; at < length; at += BLOCK) {
        size_t count = length - at < BLOCK ? length - at : BLOCK;
        put_word(out, ((uint32_t)count + 4U) << 8 | 1);
        put_word(out, masked_crc32c(bytes + at, count));
        strbuf_put_bytes(out, bytes + at, count);
    }
}

/* Write the number as Go's binary.PutUvarint() does. Returns its length, at most VARINT_BYTES. */
static size_t write_varint(unsigned char *out, uint64_t number)
{
    size_t length = 0;
    for (; number > 127; number >>= 7) {
        out[length++] = (unsigned char)(number | 128);
    }
    out[length] = (unsigned char)number;
    return length + 1;
}

/* ---- the tar archive ---- */

/* Append the bytes as tar blocks, padded with zeros. */
static void put_blocks(struct strbuf *out, const char *bytes, size_t length)
{
    for (size_t at = 0; at < length; at += BLOCK) {
        char block[BLOCK] = {0};
        memcpy(block, bytes + at, length - at < BLOCK ? length - at : BLOCK);
        put_chunks(out, block, BLOCK);
    }
}

static void put_entry(struct strbuf *out, char type, const char *path, const char *bytes,
                      size_t length)
{
    char header[BLOCK] = {0};
    unsigned sum = 0;
    (void)snprintf(header, 100, "%.99s", path);
    (void)snprintf(header + 100, 8, "0000600");
    (void)snprintf(header + 124, 12, "%011o", (unsigned)length);
    memset(header + 148, ' ', 8);
    header[156] = type;
    memcpy(header + 257, "ustar  ", 8);
    for (size_t i = 0; i < BLOCK; i++) {
        sum += (unsigned char)header[i];
    }
    (void)snprintf(header + 148, 7, "%06o", sum & 0777777);
    put_blocks(out, header, BLOCK);
    put_blocks(out, bytes, length);
}

static void put_consumer_file(struct strbuf *out, const char *name, const char *file,
                              const char *bytes, size_t length)
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof(path), "obs/%s/%s", name, file);
    if (strlen(path) > 99) { /* GNU tar's entry for a long name */
        put_entry(out, 'L', "././@LongLink", path, strlen(path) + 1);
    }
    put_entry(out, '0', path, bytes, length);
}

static void put_varint(struct strbuf *out, uint64_t number)
{
    unsigned char bytes[VARINT_BYTES];
    strbuf_put_bytes(out, (const char *)bytes, write_varint(bytes, number));
}

/* The servers store a redelivered sequence as its distance from the ack floor, and drop a distance of 0. */
static uint64_t ack_floor_of(const struct snapshot_position *position)
{
    const struct seq_set *jobs = &position->given_up;
    return jobs->count > 0 && jobs->ranges[jobs->count - 1].last == position->floor
               ? jobs->ranges[jobs->count - 1].first - 1
               : position->floor;
}

void empty_snapshot_add_consumer(struct strbuf *snapshot, const char *name, struct json_span config,
                                 const struct snapshot_position *position)
{
    /* The magic and the version; the ack floor and the last delivery, each as a consumer sequence
     * and a stream sequence; the numbers of pending messages and of redelivered ones. */
    const struct seq_set *jobs = &position->given_up;
    const uint64_t head[] = {22, 2, 0, ack_floor_of(position), 0, position->floor, 0, jobs->total};
    uint64_t deliveries = json_u64(config, "max_deliver");
    TEXT_BUF(state);
    for (size_t i = 0; i < ARRAY_COUNT(head); i++) {
        put_varint(&state, head[i]);
    }
    for (size_t i = 0; i < jobs->count; i++) {
        for (uint64_t seq = jobs->ranges[i].first; seq <= jobs->ranges[i].last; seq++) {
            put_varint(&state, seq - ack_floor_of(position)); /* wraps, as in the server */
            put_varint(&state, deliveries);
        }
    }
    put_consumer_file(snapshot, name, "meta.inf", config.text, config.length);
    put_consumer_file(snapshot, name, "meta.sum", "", 0); /* only has to exist */
    put_consumer_file(snapshot, name, "o.dat", state.text, state.length);
    snapshot->has_failed = snapshot->has_failed || state.has_failed;
}

void empty_snapshot_finish(struct strbuf *snapshot, const char *stream, const char *created)
{
    TEXT_BUF(config);
    JSON_PUT(&config, JSON_TEXT("name", stream), JSON_RAW("Created", created));
    put_entry(snapshot, '0', "meta.inf", config.text, config.length);
    snapshot->has_failed = snapshot->has_failed || config.has_failed;
}

/* ---- the archive of 2.15 ---- */

void empty_archive_add_message(struct strbuf *snapshot, const struct archive_message *message)
{
    /* The time is signed, so its lowest bit is the sign. */
    const uint64_t numbers[] = {strlen(message->subject), (uint64_t)message->at_ns << 1,
                                message->seq, message->headers.length, message->body.length};
    unsigned char header[ARRAY_COUNT(numbers) * VARINT_BYTES];
    size_t length = 0;
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
        length += write_varint(header + length, numbers[i]);
    }
    put_chunks(snapshot, (const char *)header, length);
    put_chunks(snapshot, message->subject, strlen(message->subject));
    put_chunks(snapshot, message->headers.text, message->headers.length);
    put_chunks(snapshot, message->body.text, message->body.length);
}

static void put_archive_entry(struct strbuf *out, const char *path, struct json_span content)
{
    empty_archive_add_message(out, &(struct archive_message){.subject = path, .body = content});
}

void empty_archive_begin(struct strbuf *snapshot, uint64_t first_seq, uint64_t next_seq,
                         uint64_t consumer_count)
{
    uint64_t last_seq = next_seq > 0 ? next_seq - 1 : 0;
    const char *state =
        JSON_BODY(JSON_UINT("first_seq", first_seq > 0 ? first_seq : last_seq + 1),
                  JSON_UINT("last_seq", last_seq), JSON_UINT("consumer_count", consumer_count));
    put_chunks(snapshot, "NATSARC1", 8);
    put_archive_entry(snapshot, "state.json", json_span_text(state));
}

void empty_archive_add_consumer(struct strbuf *snapshot, const char *name, struct json_span config,
                                const struct snapshot_position *position)
{
    const struct seq_set *jobs = &position->given_up;
    uint64_t deliveries = json_u64(config, "max_deliver");
    char path[PATH_BYTES], key[NUMBER_TEXT_BYTES];
    TEXT_BUF(content);
    (void)snprintf(path, sizeof(path), "consumers/%s", name);
    struct json_out out = json_out_object(&content);
    json_raw_span(&out, "config", config);
    json_open(&out, "state", '{');
    JSON_ADD(&out, JSON_NESTED("delivered", JSON_UINT("stream_seq", position->floor)),
             JSON_NESTED("ack_floor", JSON_UINT("stream_seq", ack_floor_of(position))));
    if (jobs->count > 0) {
        json_open(&out, "redelivered", '{');
        for (size_t i = 0; i < jobs->count; i++) {
            for (uint64_t seq = jobs->ranges[i].first; seq <= jobs->ranges[i].last; seq++) {
                number_print_u64(key, seq);
                json_uint(&out, key, deliveries);
            }
        }
        json_close(&out, '}');
    }
    json_close(&out, '}');
    json_close(&out, '}');
    put_archive_entry(snapshot, path, json_span_buf(&content));
    snapshot->has_failed = snapshot->has_failed || content.has_failed;
}

void empty_archive_finish(struct strbuf *snapshot)
{
    put_archive_entry(snapshot, "", json_span_text(""));
}

/* ---- sending ---- */

/* The reply that names the subject can arrive before our server has learned of its subscriber. */
static enum fs_status send_chunk(struct bulk *bulk, const struct api_right *right,
                                 const char *subject, const char *bytes, size_t length,
                                 struct err *err)
{
    for (struct wait wait = wait_begin(WAIT_CHUNK_SUBJECT);;) {
        AUTO_FREE struct nats_event *ack = NULL;
        TRY(bulk_send(bulk, right, subject, bytes, length, err));
        TRY(bulk_take(bulk, CHUNK_WAIT_NS, &ack, err));
        bool is_stored = ack->length == 0 && ack->status < 400;
        bool is_early = ack->status == NATS_STATUS_NO_RESPONDERS;
        if (is_stored) {
            return ST_OK;
        }
        if (!is_early || !wait_retry(&wait)) {
            return err_set(err, ST_REFUSED, "the server rejected the snapshot");
        }
    }
}

enum fs_status empty_snapshot_send(struct api *api, const struct api_right *right,
                                   const char *region, const char *subject,
                                   const struct strbuf *snapshot, struct api_reply *reply,
                                   struct err *err)
{
    const struct api_request end = {.region = region, .subject = subject, .wait_ns = END_WAIT_NS};
    struct bulk *bulk = NULL;
    enum fs_status status = bulk_open_writer(api, region, 1, &bulk, err);
    for (size_t at = 0, count = 0; status == ST_OK && at < snapshot->length; at += count) {
        count = snapshot->length - at < bulk_most(bulk) ? snapshot->length - at : bulk_most(bulk);
        status = send_chunk(bulk, right, subject, snapshot->text + at, count, err);
    }
    bulk_close(bulk);
    TRY(status);
    return api_change(api, right, &end, reply, err);
}

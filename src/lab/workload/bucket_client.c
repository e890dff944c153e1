/*
 * bucket_client.c - put and get for a KV bucket and an object store.
 *
 * Why:   both name their stream in every read, so they show whether a failover kept the names.
 *        nats.c 3.4 has no object store, and its KV reads are not those of nats.go.
 * How:   a KV get and an object's metadata are direct gets, which any replica or mirror may answer.
 *        An object's chunks come from an ordered consumer. Overwriting an object purges its old chunks.
 */
#include "bucket_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <openssl/sha.h>

#include "bucket_ledger.h"
#include "farshore/base/base64.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"
#include "lab/env/accounts.h"
#include "worker_publish.h"

#define REQUEST_MS 2000
#define SUBJECT_BYTES 256
#define NAME_BYTES 32
#define OBJECTS 128 /* the audit creates a consumer for each */
#define CHUNKS 3
#define CHUNK_BYTES 1024
#define NUID_LETTERS "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

/* ---- requests ---- */

static struct json_span body_of(const natsMsg *msg)
{
    return json_span(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg));
}

static bool publish(natsConnection *nc, const char *subject, const char *data, size_t length,
                    bool is_rollup)
{
    natsMsg *msg = NULL;
    natsMsg *reply = NULL;
    struct worker_ack ack;
    bool is_acked =
        natsMsg_Create(&msg, subject, NULL, data, (int)length) == NATS_OK &&
        (!is_rollup || natsMsgHeader_Set(msg, "Nats-Rollup", "sub") == NATS_OK) &&
        natsConnection_RequestMsg(&reply, nc, msg, REQUEST_MS) == NATS_OK &&
        worker_ack_parse(natsMsg_GetData(reply), (size_t)natsMsg_GetDataLength(reply), &ack);
    natsMsg_Destroy(reply);
    natsMsg_Destroy(msg);
    return is_acked;
}

/* Get a subject's last message; *out is NULL if it has none. False if the request fails. */
static bool get_direct(natsConnection *nc, const char *stream, const char *subject, natsMsg **out)
{
    const char *request = JS_SUBJECT(JS_DIRECT_GET, stream, subject);
    const char *status = NULL;
    *out = NULL;
    if (natsConnection_Request(out, nc, request, NULL, 0, REQUEST_MS) != NATS_OK) {
        return false;
    }
    if (natsMsgHeader_Get(*out, "Status", &status) != NATS_OK) {
        return true;
    }
    bool is_absent = strcmp(status, "404") == 0;
    natsMsg_Destroy(*out);
    *out = NULL;
    return is_absent;
}

/* A cleanup whose result nats.go ignores too. */
static void request_and_forget(natsConnection *nc, const char *subject, const char *body)
{
    natsMsg *reply = NULL;
    (void)natsConnection_RequestString(&reply, nc, subject, body, REQUEST_MS);
    natsMsg_Destroy(reply);
}

/* ---- KV ---- */

static void kv_subject(char out[SUBJECT_BYTES], unsigned entry)
{
    (void)snprintf(out, SUBJECT_BYTES, LAB_KV_PREFIX "entry-%u", entry);
}

static bool kv_put(natsConnection *nc, unsigned entry, uint64_t version)
{
    char subject[SUBJECT_BYTES];
    char value[NUMBER_TEXT_BYTES];
    kv_subject(subject, entry);
    (void)snprintf(value, sizeof value, "%" PRIu64, version);
    return publish(nc, subject, value, strlen(value), false);
}

static enum bucket_read kv_get(natsConnection *nc, unsigned entry, uint64_t *version)
{
    char subject[SUBJECT_BYTES];
    natsMsg *msg = NULL;
    kv_subject(subject, entry);
    *version = 0;
    if (!get_direct(nc, LAB_KV_STREAM, subject, &msg)) {
        return BUCKET_NO_RESPONSE;
    }
    /* A deleted key has a marker with an empty value. */
    bool is_valid =
        msg == NULL || natsMsg_GetDataLength(msg) == 0 ||
        number_parse_u64(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg), version);
    natsMsg_Destroy(msg);
    return is_valid ? BUCKET_READ : BUCKET_CORRUPT;
}

const struct bucket_client bucket_client_kv = {
    .kind = "kv", .stream = LAB_KV_STREAM, .entries = BUCKET_ENTRIES, .put = kv_put, .get = kv_get};

/* ---- objects ---- */

static void print_digest(char out[OBJECT_DIGEST_BYTES], const char *content, size_t length)
{
    unsigned char hash[SHA256_DIGEST_LENGTH];
    (void)SHA256((const unsigned char *)content, length, hash);
    text_copy(out, OBJECT_DIGEST_BYTES, "SHA-256=");
    base64_print(out + strlen(out), hash, sizeof hash, BASE64_URL);
}

static void meta_subject(char out[SUBJECT_BYTES], unsigned entry)
{
    char name[NAME_BYTES];
    (void)snprintf(name, sizeof name, "entry-%u", entry);
    text_copy(out, SUBJECT_BYTES, LAB_OBJECT_META_PREFIX);
    base64_print(out + strlen(out), name, strlen(name), BASE64_URL);
}

/* A token that no other client uses. */
static bool make_nuid(char out[OBJECT_NUID_BYTES])
{
    natsInbox *inbox = NULL;
    if (natsInbox_Create(&inbox) != NATS_OK) {
        return false;
    }
    text_copy(out, OBJECT_NUID_BYTES, inbox + strlen("_INBOX."));
    natsInbox_Destroy(inbox);
    return true;
}

bool object_info_parse(struct json_span json, struct object_info *out)
{
    static const struct json_field fields[] = {
        {"nuid", JSON_AS_TEXT(struct object_info, nuid)},
        {"digest", JSON_AS_TEXT(struct object_info, digest)},
        {"chunks", JSON_AS_U64(struct object_info, chunks)},
        {0},
    };
    char version[NUMBER_TEXT_BYTES];
    *out = (struct object_info){.chunks = 0};
    if (json_is_true(json, "deleted")) {
        return true;
    }
    return json_decode(json, fields, out) && out->chunks == CHUNKS && out->nuid[0] != '\0' &&
           out->nuid[strspn(out->nuid, NUID_LETTERS)] == '\0' &&
           json_get_text(json, "metadata.version", version, sizeof version) &&
           number_parse_u64(version, strlen(version), &out->version);
}

/* out->chunks is 0 when there is no such object. */
static enum bucket_read get_info(natsConnection *nc, unsigned entry, struct object_info *out)
{
    char subject[SUBJECT_BYTES];
    natsMsg *msg = NULL;
    meta_subject(subject, entry);
    *out = (struct object_info){.chunks = 0};
    if (!get_direct(nc, LAB_OBJECT_STREAM, subject, &msg)) {
        return BUCKET_NO_RESPONSE;
    }
    bool is_valid = msg == NULL || object_info_parse(body_of(msg), out);
    natsMsg_Destroy(msg);
    return is_valid ? BUCKET_READ : BUCKET_CORRUPT;
}

static void purge_chunks(natsConnection *nc, const char *nuid)
{
    const char *body = JSON_BODY(JSON_TEXT("filter", JS_SUBJECT(LAB_OBJECT_CHUNK_PREFIX, nuid)));
    request_and_forget(nc, JS_STREAM_PURGE LAB_OBJECT_STREAM, body);
}

static bool put_meta(natsConnection *nc, unsigned entry, const struct object_info *info)
{
    char subject[SUBJECT_BYTES];
    char name[32], version[NUMBER_TEXT_BYTES];
    meta_subject(subject, entry);
    (void)snprintf(name, sizeof name, "entry-%u", entry);
    number_print_u64(version, info->version);
    const char *body = JSON_BODY(
        JSON_TEXT("name", name), JSON_NESTED("metadata", JSON_TEXT("version", version)),
        JSON_NESTED("options", JSON_INT("max_chunk_size", CHUNK_BYTES)),
        JSON_TEXT("bucket", LAB_OBJECT_BUCKET), JSON_TEXT("nuid", info->nuid),
        JSON_INT("size", (int64_t)CHUNKS * CHUNK_BYTES), JSON_TEXT("mtime", "0001-01-01T00:00:00Z"),
        JSON_INT("chunks", CHUNKS), JSON_TEXT("digest", info->digest));
    return publish(nc, subject, body, strlen(body), true);
}

static bool object_put(natsConnection *nc, unsigned entry, uint64_t version)
{
    char content[CHUNKS][CHUNK_BYTES];
    char subject[SUBJECT_BYTES];
    struct object_info old, info = {.version = version};
    if (get_info(nc, entry, &old) != BUCKET_READ || !make_nuid(info.nuid)) {
        return false;
    }
    (void)snprintf(subject, sizeof subject, LAB_OBJECT_CHUNK_PREFIX "%s", info.nuid);
    for (int i = 0; i < CHUNKS; i++) {
        int used = snprintf(content[i], CHUNK_BYTES, "version %" PRIu64 ", chunk %d ", version, i);
        memset(content[i] + used, '.', (size_t)(CHUNK_BYTES - used));
        if (!publish(nc, subject, content[i], CHUNK_BYTES, false)) {
            purge_chunks(nc, info.nuid);
            return false;
        }
    }
    print_digest(info.digest, (const char *)content, sizeof content);
    if (!put_meta(nc, entry, &info)) {
        return false; /* it may be stored, so its chunks stay */
    }
    if (old.chunks > 0) {
        purge_chunks(nc, old.nuid);
    }
    return true;
}

/* Create the ordered consumer `name`, which delivers to inbox. *pending is how many chunks it has. */
static bool create_reader(natsConnection *nc, const char *nuid, const char *name, const char *inbox,
                          uint64_t *pending)
{
    const char *filter = JS_SUBJECT(LAB_OBJECT_CHUNK_PREFIX, nuid);
    const char *subject = JS_SUBJECT(JS_CONSUMER_CREATE, LAB_OBJECT_STREAM, name, filter);
    const struct json_item config =
        JSON_NESTED("config", JSON_TEXT("deliver_policy", "all"), JSON_TEXT("ack_policy", "none"),
                    JSON_INT("ack_wait", 79200000000000), JSON_INT("max_deliver", 1),
                    JSON_TEXT("filter_subject", filter), JSON_TEXT("replay_policy", "instant"),
                    JSON_BOOL("flow_control", true), JSON_INT("idle_heartbeat", 5000000000),
                    JSON_TEXT("deliver_subject", inbox), JSON_INT("num_replicas", 1),
                    JSON_BOOL("mem_storage", true));
    const char *body = JSON_BODY(JSON_TEXT("stream_name", LAB_OBJECT_STREAM), config);
    natsMsg *reply = NULL;
    bool is_created =
        natsConnection_RequestString(&reply, nc, subject, body, REQUEST_MS) == NATS_OK &&
        json_get_u64(body_of(reply), "num_pending", pending);
    if (is_created) {
        *pending += json_u64(body_of(reply), "delivered.consumer_seq");
    }
    natsMsg_Destroy(reply);
    return is_created;
}

static enum bucket_read receive_chunks(natsSubscription *sub, const struct object_info *info)
{
    char content[CHUNKS][CHUNK_BYTES];
    char digest[OBJECT_DIGEST_BYTES];
    for (int i = 0; i < CHUNKS; i++) {
        natsMsg *msg = NULL;
        if (natsSubscription_NextMsg(&msg, sub, REQUEST_MS) != NATS_OK) {
            return BUCKET_NO_RESPONSE;
        }
        int length = natsMsg_GetDataLength(msg);
        if (length == CHUNK_BYTES) {
            memcpy(content[i], natsMsg_GetData(msg), CHUNK_BYTES);
        }
        natsMsg_Destroy(msg);
        if (length != CHUNK_BYTES) { /* a status message has no body */
            return length == 0 ? BUCKET_NO_RESPONSE : BUCKET_CORRUPT;
        }
    }
    print_digest(digest, (const char *)content, sizeof content);
    return strcmp(digest, info->digest) == 0 ? BUCKET_READ : BUCKET_CORRUPT;
}

static enum bucket_read read_chunks(natsConnection *nc, const struct object_info *info)
{
    char name[OBJECT_NUID_BYTES];
    char subject[SUBJECT_BYTES];
    natsSubscription *sub = NULL;
    uint64_t pending = 0;
    enum bucket_read result = BUCKET_NO_RESPONSE;
    if (!make_nuid(name)) {
        return result;
    }
    (void)snprintf(subject, sizeof subject, "_INBOX.%s", name);
    if (natsConnection_SubscribeSync(&sub, nc, subject) == NATS_OK &&
        create_reader(nc, info->nuid, name, subject, &pending)) {
        result = pending < CHUNKS ? BUCKET_INCOMPLETE : receive_chunks(sub, info);
        request_and_forget(nc, JS_SUBJECT(JS_CONSUMER_DELETE, LAB_OBJECT_STREAM, name), "");
    }
    natsSubscription_Destroy(sub);
    return result;
}

static enum bucket_read object_get(natsConnection *nc, unsigned entry, uint64_t *version)
{
    struct object_info info;
    enum bucket_read result = get_info(nc, entry, &info);
    *version = info.version;
    return result == BUCKET_READ && info.chunks > 0 ? read_chunks(nc, &info) : result;
}

const struct bucket_client bucket_client_objects = {.kind = "object_store",
                                                    .stream = LAB_OBJECT_STREAM,
                                                    .entries = OBJECTS,
                                                    .put = object_put,
                                                    .get = object_get};

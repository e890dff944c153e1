/*
 * decode.c - the envelope around every reply, shutdown events, advisories, and shared helpers.
 *
 * How:   a reply is `{"server":{…},"data":{…}}`, and the server decides what the rest means. "data"
 *        is decoded in place when "server" came first (it always does), else at the end.
 * Rules: outside data never fails an assertion; what cannot be parsed yields a note and a flag.
 * See:   src/feeds/decode/decode.h; tests/unit/feeds/decode/test_decode.c; tests/fuzz
 */
#include "decode.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_limit.h"
#include "farshore/core/util/json_out.h"

#define NOTE_BYTES 400

/* Raw texts are nearly always plain ASCII, so that is checked first. */
static bool is_clean(const char *bytes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        unsigned char c = (unsigned char)bytes[i];
        if (c < 0x20 || c > 0x7e) {
            return text_is_clean(bytes, count);
        }
    }
    return true;
}

static const char *copy_raw(struct decode *decode, struct json_span raw)
{
    size_t count = raw.length;
    if (count > DECODE_RAW_BYTES || !is_clean(raw.text, count)) {
        return NULL;
    }
    if (count + 1 > decode->raw_capacity) {
        size_t capacity = count + 1 < 2048 ? 2048 : 2 * (count + 1);
        char *grown = realloc(decode->raw, capacity);
        if (grown == NULL) {
            return NULL;
        }
        decode->raw = grown;
        decode->raw_capacity = capacity;
    }
    memcpy(decode->raw, raw.text, count);
    decode->raw[count] = '\0';
    return decode->raw;
}

static bool is_clean_at(struct json_span object, const char *name)
{
    struct json_span value = json_member(object, name);
    return is_clean(value.text, value.length);
}

const char *decode_raw(struct decode *decode, struct json_span raw)
{
    const char *copy = copy_raw(decode, raw);
    if (copy == NULL && raw.length <= DECODE_RAW_BYTES && json_is_valid(raw) &&
        is_clean_at(raw, "name") && is_clean_at(raw, "subjects")) {
        /* A description may have any character, such as the joiner inside an emoji. A name that the
         * model had to clean is no longer the stream's, so nothing may be planned with it. */
        TEXT_BUF(escaped);
        json_put_compact(&escaped, raw);
        copy = escaped.has_failed ? NULL : copy_raw(decode, json_span_buf(&escaped));
    }
    return copy;
}

void decode_put(const struct decode *decode, const struct event *event)
{
    decode->out->put(decode->out->context, event);
}

void decode_put_lost(const struct decode *decode, const char *where, int64_t count)
{
    if (count > 0) {
        decode_put(decode,
                   &(struct event){.type = EVT_DROP, .u.drop = {.where = where, .count = count}});
    }
}

void decode_note(const struct decode *decode, const char *text)
{
    char line[NOTE_BYTES];
    char source[DECODE_NAME_BYTES + 8];
    const struct jsz_server *server = &decode->result->server;
    (void)snprintf(line, sizeof(line), "%s", text);
    (void)snprintf(source, sizeof(source), "nats %s",
                   server->name[0] == '\0' ? "reply" : server->name);
    decode_put(decode,
               &(struct event){.type = EVT_NOTE,
                               .u.note = {.severity = SEV_WARN, .source = source, .text = line}});
}

const char *decode_text_or_null(const char *text)
{
    return text[0] == '\0' ? NULL : text;
}

/* ---- the envelope ---- */

struct envelope {
    struct decode decode;
    const char *raw;       /* the whole text of a push */
    bool is_wanted;        /* its server is known, and not foreign */
    struct json_span body; /* set if it came before the server */
    struct json_span error;
};

static bool is_named(const struct jsz_server *server)
{
    return server->name[0] != '\0' && server->id[0] != '\0';
}

static void put_server(const struct decode *decode)
{
    const struct jsz_server *server = &decode->result->server;
    decode_put(decode, &(struct event){.type = EVT_SERVER,
                                       .u.server = {
                                           .server = server->name,
                                           .id = server->id,
                                           .cluster = decode_text_or_null(server->cluster),
                                           .version = decode_text_or_null(server->version),
                                           .host = decode_text_or_null(server->host),
                                           .via = decode->context->via,
                                           .kind = decode->context->kind,
                                           .rtt_ns = decode->context->rtt_ns,
                                           .has_jetstream = server->has_jetstream,
                                           .has_gate = server->has_gate ? TRI_YES : TRI_NO,
                                       }});
}

/* Read a server's description. Returns whether it belongs to a region. */
static bool place_server(struct json_span text, const struct decode_context *context,
                         struct decode_result *result)
{
    result->has_server =
        json_decode(text, jsz_server_fields, &result->server) && is_named(&result->server);
    return result->has_server &&
           (context->place == NULL ||
            context->place(context->place_context, &result->server, json_get(text, "tags")));
}

/* Decide whether the reply is wanted, and report that its server is alive. */
static void read_server(struct json_reader *in, void *target)
{
    struct envelope *envelope = target;
    struct decode_result *result = envelope->decode.result;
    const struct decode_context *context = envelope->decode.context;
    if (result->has_server) {
        return;
    }
    bool is_placed = place_server(json_read_span(in), context, result);
    if (!result->has_server) {
        return;
    }
    result->is_foreign =
        !is_placed ||
        (context->cluster != NULL && strcmp(context->cluster, result->server.cluster) != 0) ||
        (context->is_wanted != NULL &&
         !context->is_wanted(context->wanted_context, &result->server));
    if (result->is_foreign) {
        in->has_failed = true; /* stops the reader: the rest may be megabytes */
        return;
    }
    envelope->is_wanted = context->is_current == NULL ||
                          context->is_current(context->wanted_context, &result->server);
    put_server(&envelope->decode);
}

static void read_body(struct decode *decode, struct json_reader *in, const char *raw)
{
    switch (decode->context->kind) {
    case ASK_META:
    case ASK_STREAMS:
    case ASK_CONFIGS:
        decode_jsz(decode, in);
        break;
    case ASK_GATEWAYS:
        decode_gatewayz(decode, in);
        break;
    case ASK_STATS:
    case ASK_PUSH:
        decode_statsz(decode, in, raw);
        break;
    case ASK_VARS:
        decode_varz(decode, in);
        break;
    case ASK_LEAF_NODES:
    case ASK_ROUTES:
        decode_peer_links(decode, in);
        break;
    case ASK_META_LOG:
        decode_raftz(decode, in);
        break;
    case ASK_KINDS:
        break;
    }
}

/* The body is "statsz" in the replies and pushes of STATSZ, and "data" in all others. */
static void read_if_body(struct json_reader *in, void *target)
{
    struct envelope *envelope = target;
    enum ask_kind kind = envelope->decode.context->kind;
    if (!json_key_is(in, kind == ASK_STATS || kind == ASK_PUSH ? "statsz" : "data")) {
        return;
    }
    if (envelope->is_wanted) {
        read_body(&envelope->decode, in, envelope->raw);
    } else {
        envelope->body = json_read_span(in);
    }
}

static void put_error(const struct decode *decode, struct json_span error)
{
    char description[200] = "";
    char line[NOTE_BYTES];
    (void)json_get_text(error, "description", description, sizeof(description));
    decode->result->is_error = true;
    (void)snprintf(line, sizeof(line), "the %s request failed: %s",
                   name_of(&names_ask_kind, decode->context->kind),
                   description[0] == '\0' ? "no description" : description);
    decode_note(decode, line);
}

static void decode_envelope(const char *text, size_t length, const struct decode_context *context,
                            const struct event_sink *out, struct decode_result *result,
                            const char *raw)
{
    static const struct json_field fields[] = {
        {"server", JSON_AS_CALL(read_server)},
        {"error", JSON_AS_SPAN(struct envelope, error)},
        {JSON_AS_CALL(read_if_body)},
    };
    struct envelope envelope = {.decode = {.context = context, .out = out, .result = result},
                                .raw = raw};
    struct decode *decode = &envelope.decode;
    *result = (struct decode_result){.streams = -1};
    bool is_whole = json_decode(json_span(text, length), fields, &envelope);
    if (is_whole && envelope.is_wanted) {
        struct json_reader body = json_reader(envelope.body);
        if (envelope.body.length > 0) {
            read_body(decode, &body, raw);
        }
        if (json_type(envelope.error, "") == JSON_OBJECT) {
            put_error(decode, envelope.error);
        }
    }
    result->is_broken = !result->is_foreign && (!is_whole || !result->has_server);
    if (result->is_broken) {
        char line[NOTE_BYTES];
        (void)snprintf(line, sizeof(line), "cannot parse a reply to the %s request%s",
                       name_of(&names_ask_kind, context->kind),
                       json_is_too_deep(json_span(text, length)) ? ": " JSON_TOO_DEEP : "");
        decode_note(decode, line);
    }
    free(decode->raw);
}

void decode_reply(const char *text, size_t length, const struct decode_context *context,
                  const struct event_sink *out, struct decode_result *result)
{
    decode_envelope(text, length, context, out, result, NULL);
}

/*
 * True if an operator published this for a dead server, so that a fence is accepted
 * (core/plan/promotion/plan_fence.c). It is no sign of life. A real server always includes its JetStream
 * statistics.
 */
static bool is_announced(struct json_span push)
{
    struct json_span statsz = json_get(push, "statsz");
    return json_is_true(push, "server.jetstream") && json_type(statsz, "") == JSON_OBJECT &&
           !json_has(statsz, "jetstream");
}

void decode_stats_push(const char *text, size_t length, const struct decode_context *context,
                       const struct event_sink *out, struct decode_result *result)
{
    struct decode scratch = {0};
    if (is_announced(json_span(text, length))) {
        *result = (struct decode_result){.is_foreign = true, .streams = -1};
        return;
    }
    const char *raw = decode_raw(&scratch, json_span(text, length));
    decode_envelope(text, length, context, out, result, raw);
    free(scratch.raw);
}

/* ---- shutdown events and advisories ---- */

void decode_bye(const char *text, size_t length, enum bye_kind kind,
                const struct decode_context *context, const struct event_sink *out,
                struct decode_result *result)
{
    struct jsz_server *server = &result->server;
    *result = (struct decode_result){.streams = -1};
    bool is_placed = place_server(json_span(text, length), context, result);
    result->is_broken = !result->has_server;
    result->is_foreign = result->has_server && !is_placed;
    if (!is_placed) {
        return;
    }
    out->put(out->context, &(struct event){.type = EVT_BYE,
                                           .u.bye = {
                                               .server = server->name,
                                               .id = server->id,
                                               .cluster = decode_text_or_null(server->cluster),
                                               .kind = kind,
                                           }});
}

/* An advisory arrives at once, unlike a poll (nats-server jetstream_events.go). */
struct advisory {
    char id[DECODE_NAME_BYTES];
    char account[DECODE_NAME_BYTES];
    char stream[DECODE_NAME_BYTES];
    char leader[DECODE_NAME_BYTES];
    char cluster[DECODE_NAME_BYTES];
};

void decode_advisory(const char *text, size_t length, enum advisory_kind kind,
                     const struct event_sink *out, struct decode_result *result)
{
    static const struct json_field fields[] = {
        {"id", JSON_AS_NAME(struct advisory, id)},
        {"account", JSON_AS_NAME(struct advisory, account)},
        {"stream", JSON_AS_NAME(struct advisory, stream)},
        {"leader", JSON_AS_NAME(struct advisory, leader)},
        {"cluster", JSON_AS_NAME(struct advisory, cluster)},
        {0},
    };
    struct advisory advisory = {0};
    *result = (struct decode_result){.streams = -1};
    result->is_broken = !json_decode(json_span(text, length), fields, &advisory) ||
                        advisory.account[0] == '\0' || advisory.stream[0] == '\0';
    if (result->is_broken) {
        return;
    }
    if (advisory.id[0] != '\0') {
        result->identity = hash_finish(hash_text(HASH_SEED, advisory.id)) | 1;
    }
    out->put(out->context, &(struct event){.type = EVT_ADVISORY,
                                           .u.advisory = {
                                               .kind = kind,
                                               .account = advisory.account,
                                               .stream = advisory.stream,
                                               .leader = decode_text_or_null(advisory.leader),
                                               .cluster = decode_text_or_null(advisory.cluster),
                                           }});
}

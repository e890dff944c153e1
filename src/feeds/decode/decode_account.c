/*
 * decode_account.c - replies of an account's own JetStream API into the events of a JSZ reply.
 *
 * STREAM.INFO has the shape of a stream in JSZ, and each stream or consumer is reported by its own
 * leader. The endpoint takes that leader's place, and the names of servers are left out.
 *
 * See: tests/unit/feeds/decode/test_decode_account.c; tests/fuzz/fuzz_feeds_account.c
 */
#include "decode_account.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/util/stream_ref.h"

#define OFFSET_MOST 1000000 /* a list that claims more is cut, so that paging ends */

static const struct json_field envelope_fields[] = {
    {"error",
     JSON_AS_MEMBERS({"err_code", JSON_AS_I64(struct api_envelope, code)},
                     {"description", JSON_AS_NAME(struct api_envelope, error)}),
     JSON_SEEN(struct api_envelope, has_error)},
    {"offset", JSON_AS_I64(struct api_envelope, offset)},
    {"limit", JSON_AS_I64(struct api_envelope, limit)},
    {"total", JSON_AS_I64(struct api_envelope, total)},
    {"missing", JSON_AS_COUNT(struct api_envelope, missing)},
    {"streams", JSON_AS_SPAN(struct api_envelope, names),
     JSON_SEEN(struct api_envelope, has_names)},
    {"consumers", JSON_AS_SPAN(struct api_envelope, consumers)},
    {0},
};

bool decode_api_envelope(struct json_span reply, struct api_envelope *out)
{
    *out = (struct api_envelope){0};
    return json_decode(reply, envelope_fields, out);
}

int64_t decode_next_page(const struct api_envelope *page)
{
    if (page->offset < 0 || page->offset > OFFSET_MOST || page->limit <= 0 ||
        page->limit > OFFSET_MOST) {
        return 0;
    }
    int64_t next = page->offset + page->limit;
    return next < page->total ? next : 0;
}

bool decode_next_stream_name(struct json_list *names, char out[JSZ_NAME_BYTES])
{
    if (!json_list_string(names)) {
        return false;
    }
    if (!json_get_text(names->item, "", out, JSZ_NAME_BYTES) || !stream_name_is_intact(out) ||
        strpbrk(out, " .*>") != NULL) {
        out[0] = '\0';
    }
    return true;
}

bool decode_user_info(struct json_span reply, struct jsz_server *server,
                      struct jsz_account *account)
{
    struct jsz_reply envelope;
    struct account_id id;
    if (!jsz_decode_reply(reply, &envelope) || envelope.server.name[0] == '\0' ||
        !account_read_user_info(reply.text, reply.length, &id)) {
        return false;
    }
    *server = envelope.server;
    text_copy(account->key, sizeof(account->key), id.key);
    text_copy(account->name, sizeof(account->name), id.name[0] != '\0' ? id.name : id.key);
    return true;
}

bool decode_stream_info(struct json_span reply, struct polled_stream *out)
{
    struct jsz_stream *stream = &out->stream;
    struct json_reader in = json_reader(reply);
    (void)jsz_read_stream(&in, stream); /* it misses the name, which is only in the config here */
    struct json_span version = json_member(json_get(stream->config, "metadata"), "_nats.ver");
    if (!json_get_text(version, "", out->version, sizeof(out->version))) {
        out->version[0] = '\0';
    }
    return json_is_valid(reply) && stream->state.raw.length > 0 &&
           json_get_text(stream->config, "name", stream->name, sizeof(stream->name)) &&
           stream->name[0] != '\0';
}

struct report_ctx {
    struct decode_context context;
    struct decode_result result;
    struct decode decode;
};

static void begin_report(struct report_ctx *out, const struct account_reporter *reporter,
                         const struct event_sink *sink)
{
    *out = (struct report_ctx){.context = {.kind = ASK_CONFIGS, .keeps_raw = true}};
    struct jsz_server *server = &out->result.server;
    text_copy(server->name, sizeof(server->name), reporter->endpoint);
    text_copy(server->cluster, sizeof(server->cluster), reporter->region);
    out->decode = (struct decode){.context = &out->context, .out = sink, .result = &out->result};
}

void decode_report_stream(const struct account_reporter *reporter, const struct polled_stream *info,
                          bool with_config)
{
    struct report_ctx report_ctx;
    struct jsz_stream stream = info->stream;
    if (stream.leader[0] != '\0') {
        text_copy(stream.leader, sizeof(stream.leader), reporter->endpoint);
    }
    stream.replicas = stream.consumers = (struct json_span){0};
    stream.config = with_config ? stream.config : (struct json_span){0};
    begin_report(&report_ctx, reporter, reporter->out);
    decode_jsz_stream(&report_ctx.decode, reporter->account, &stream);
    free(report_ctx.decode.raw);
}

static void put_from_leader(void *context, const struct event *event)
{
    const struct event_sink *out = context;
    struct event copy = *event;
    if (copy.type == EVT_CONSUMER) {
        copy.u.consumer.is_leader = true;
    }
    out->put(out->context, &copy);
}

void decode_report_consumers(const struct account_reporter *reporter, const char *stream,
                             struct json_span config, const struct api_envelope *page)
{
    struct report_ctx report_ctx;
    struct event_sink out = *reporter->out;
    const struct event_sink sink = {.context = &out, .put = put_from_leader};
    struct jsz_stream owner = {.config = config, .consumers = page->consumers};
    text_copy(owner.name, sizeof(owner.name), stream);
    begin_report(&report_ctx, reporter, &sink);
    decode_jsz_consumers(&report_ctx.decode, reporter->account, &owner);
    free(report_ctx.decode.raw);
}

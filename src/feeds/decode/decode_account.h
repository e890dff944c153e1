/*
 * decode_account.h - replies of an account's own JetStream API, and USER.INFO. Private to feeds.
 *
 * Pure functions over bytes, as in decode.h. Spans point into the reply.
 */
#ifndef FARSHORE_SRC_FEEDS_DECODE_ACCOUNT_H
#define FARSHORE_SRC_FEEDS_DECODE_ACCOUNT_H

#include "decode.h"

/* What every reply may have. */
struct api_envelope {
    bool has_error;
    int64_t code;
    char error[JSZ_NAME_BYTES];
    int64_t offset, limit, total; /* of a page */
    int64_t missing;              /* consumers of the page that did not respond */
    bool has_names;
    struct json_span names;     /* of STREAM.NAMES: an array, or null for none */
    struct json_span consumers; /* of CONSUMER.LIST */
};

/* False when the reply is no JSON object. */
bool decode_api_envelope(struct json_span reply, struct api_envelope *out);

/* The offset of the page after this one; 0 when this is the last. */
int64_t decode_next_page(const struct api_envelope *page);

/* The next name of a page of STREAM.NAMES. It is "" when it cannot be part of a subject. */
bool decode_next_stream_name(struct json_list *names, char out[JSZ_NAME_BYTES]);

/* USER.INFO: the server of a connection, and its account. False when either is missing. */
bool decode_user_info(struct json_span reply, struct jsz_server *server,
                      struct jsz_account *account);

struct polled_stream {
    struct jsz_stream stream;
    char version[64]; /* of the server that responded; "" before nats-server 2.11 */
};

/* STREAM.INFO. False when it describes no stream. */
bool decode_stream_info(struct json_span reply, struct polled_stream *out);

/* The endpoint that events are attributed to (core/events/events_account_api.h), and their sink. */
struct account_reporter {
    const char *endpoint, *region;
    const struct jsz_account *account;
    const struct event_sink *out;
};

/* Report the stream's state and its mirror's, and if wanted its config, as a JSZ reply would. */
void decode_report_stream(const struct account_reporter *reporter, const struct polled_stream *info,
                          bool with_config);

/* Report a page of CONSUMER.LIST. config: the stream's. */
void decode_report_consumers(const struct account_reporter *reporter, const char *stream,
                             struct json_span config, const struct api_envelope *page);

#endif

/*
 * mqtt.h - the streams in which nats-server stores the state of an account's MQTT clients.
 *
 * A server accepts no MQTT client of the account unless all five respond under their own names.
 *
 * Source  nats-server server/mqtt.go; docs/variants/special-streams.md "MQTT"
 */
#ifndef FARSHORE_CORE_MQTT_H
#define FARSHORE_CORE_MQTT_H

#include <string.h>

#include "farshore/core/util/json_decode.h"

#define MQTT_PREFIX "$MQTT_"
#define MQTT_SESSIONS "$MQTT_sess"
#define MQTT_RETAINED "$MQTT_rmsgs"
#define MQTT_MESSAGES "$MQTT_msgs"  /* QoS 1 and 2, with one consumer for each subscription */
#define MQTT_RELEASES "$MQTT_out"   /* PUBREL packets that the server has yet to send */
#define MQTT_INBOUND "$MQTT_qos2in" /* QoS 2 messages that await their sender's PUBREL */

static inline bool mqtt_is_stream(const char *stream)
{
    return strncmp(stream, MQTT_PREFIX, sizeof(MQTT_PREFIX) - 1) == 0;
}

/* Packet identifiers are reused, so an old message of these streams would complete a new exchange. */
static inline bool mqtt_is_handshake(const char *stream)
{
    return strcmp(stream, MQTT_RELEASES) == 0 || strcmp(stream, MQTT_INBOUND) == 0;
}

struct model;

/* The known MQTT streams of an account, with their mirrors; of all accounts if that is NULL. */
size_t mqtt_count_streams(const struct model *model, const char *account);

/* Returns false to end the iteration. The name is safe to use as one token of a subject. */
typedef bool mqtt_consumer_fn(void *context, const char *stream, const char *name,
                              struct json_span config);

/* Visit the consumers that a message of MQTT_SESSIONS names. False if the session is a clean one,
 * which ended with its connection. */
bool mqtt_read_session(struct json_span record, mqtt_consumer_fn *visit, void *context);

#endif

/*
 * mqtt_session.c - read the record that nats-server stores for an MQTT session.
 *
 * See: tests/fuzz/fuzz_core_mqtt_session.c
 */
#include <string.h>

#include "farshore/core/formats/mqtt.h"
#include "farshore/core/util/stream_ref.h"

static bool visit_config(const char *stream, struct json_span config, mqtt_consumer_fn *visit,
                         void *context)
{
    char name[STREAM_NAME_BYTES];
    /* No server writes such a name, and it would change a request's subject. */
    if (!json_get_text(config, "durable_name", name, sizeof(name)) || name[0] == '\0' ||
        name[strcspn(name, " \t\r\n.*>\\")] != '\0') {
        return true;
    }
    return visit(context, stream, name, config);
}

bool mqtt_read_session(struct json_span record, mqtt_consumer_fn *visit, void *context)
{
    struct json_span consumers = json_get(record, "cons"), config;
    struct json_reader in;
    if (json_is_true(record, "clean")) {
        return false;
    }
    bool goes_on = visit_config(MQTT_RELEASES, json_get(record, "pubrel"), visit, context) &&
                   json_type(consumers, "") == JSON_OBJECT;
    if (goes_on) {
        json_begin(&in, consumers.text, consumers.length);
        (void)json_next(&in);
    }
    while (goes_on && json_key(&in) && json_read_raw(&in, &config.text, &config.length)) {
        goes_on = visit_config(MQTT_MESSAGES, config, visit, context);
    }
    return true;
}

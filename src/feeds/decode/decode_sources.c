/*
 * decode_sources.c - the `sources` of a stream's state into events.
 *
 * See: tests/unit/feeds/decode/test_decode_sources.c
 */
#include "decode.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define CONTACT_NS (2 * NS_PER_S) /* heartbeats come each second */
#define SOURCES_MOST 4096         /* of one stream */

struct source {
    char name[JSZ_NAME_BYTES], external[JSZ_NAME_BYTES], error[JSZ_NAME_BYTES];
    char filter[DECODE_SUBJECTS_BYTES], transforms[DECODE_SUBJECTS_BYTES];
    int64_t lag, active_ns;
};

/* A word that does not fit is left out: a filter then seems to match less than it does. */
static void add_word(char list[DECODE_SUBJECTS_BYTES], const char *word)
{
    size_t used = strlen(list);
    if (word[0] != '\0' && used + strlen(word) + 2 <= DECODE_SUBJECTS_BYTES) {
        list[used] = ' ';
        used += used > 0 ? 1 : 0;
        text_copy(list + used, DECODE_SUBJECTS_BYTES - used, word);
    }
}

static void read_filter(struct json_reader *in, void *target)
{
    char filter[JSZ_NAME_BYTES] = "";
    (void)json_read_name(in, filter, sizeof(filter));
    add_word(((struct source *)target)->filter, filter);
}

static void read_transform(struct json_reader *in, void *target)
{
    struct transform {
        char from[JSZ_NAME_BYTES], to[JSZ_NAME_BYTES];
    } transform = {"", ""};
    static const struct json_field fields[] = {
        {"src", JSON_AS_NAME(struct transform, from)},
        {"dest", JSON_AS_NAME(struct transform, to)},
        {0},
    };
    struct source *source = target;
    if (json_read_object(in, fields, &transform)) {
        add_word(source->filter, transform.from[0] != '\0' ? transform.from : ">");
        add_word(source->transforms, transform.to);
    }
}

static const struct json_field source_fields[] = {
    {"name", JSON_AS_NAME(struct source, name)},
    {"external", JSON_AS_MEMBERS({"api", JSON_AS_NAME(struct source, external)})},
    {"filter_subject", JSON_AS_CALL(read_filter)},
    {"subject_transforms", JSON_AS_EACH(read_transform)},
    {"lag", JSON_AS_I64(struct source, lag)},
    {"active", JSON_AS_I64(struct source, active_ns)},
    {"error", JSON_AS_MEMBERS({"description", JSON_AS_NAME(struct source, error)})},
    {0},
};

static void put_reader(const struct decode *decode, const struct evt_source *source)
{
    int64_t count =
        source->error == NULL && source->active_ns >= 0 && source->active_ns <= CONTACT_NS ? 1 : 0;
    decode_put(decode, &(struct event){.type = EVT_READERS,
                                       .u.readers = {.server = source->server,
                                                     .account = source->account,
                                                     .account_key = source->account_key,
                                                     .stream = source->stream,
                                                     .source = source->origin,
                                                     .count = count,
                                                     .settled = count}});
}

void decode_sources(const struct decode *decode, struct json_span sources,
                    const struct evt_source *stream)
{
    struct json_reader in = json_reader(sources);
    int64_t count = 0;
    for (bool is_array = json_enter_array(&in); is_array && json_has_element(&in);) {
        struct source source = {.active_ns = -1};
        struct event event = {.type = EVT_SOURCE, .u.source = *stream};
        if (!json_read_object(&in, source_fields, &source) || source.name[0] == '\0' ||
            count++ >= SOURCES_MOST) {
            continue;
        }
        event.u.source.origin = source.name;
        event.u.source.external = decode_text_or_null(source.external);
        event.u.source.filter = decode_text_or_null(source.filter);
        event.u.source.transforms = decode_text_or_null(source.transforms);
        event.u.source.error = decode_text_or_null(source.error);
        event.u.source.lag = source.lag;
        event.u.source.active_ns = source.active_ns;
        decode_put(decode, &event);
        if (source.external[0] != '\0') {
            put_reader(decode, &event.u.source);
        }
    }
    decode_put_lost(decode, "sources of a stream", count - SOURCES_MOST);
}

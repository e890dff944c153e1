/*
 * test_decode_sources.c - the sources in a JSZ reply.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/strbuf.h"
#include "feeds/decode/decode.h"

#define REPLY(leader)                                                                              \
    "{\"server\":{\"name\":\"west-n1\",\"id\":\"N1\",\"cluster\":\"west\"},\"data\":{"             \
    "\"account_details\":[{\"name\":\"APP\",\"id\":\"APP\",\"stream_detail\":[{\"name\":\"READ\"," \
    "\"cluster\":{\"name\":\"west\",\"leader\":\"" leader "\"},\"sources\":["                      \
    "{\"name\":\"A\",\"lag\":7,\"active\":5,\"filter_subject\":\"a.\\u003e\"},"                    \
    "{\"name\":\"B\",\"lag\":0,\"active\":-1,\"external\":{\"api\":\"$JS.hub.API\"},"              \
    "\"error\":{\"code\":404,\"description\":\"stream not found\"},\"subject_transforms\":["       \
    "{\"src\":\"b.1.*\",\"dest\":\"x.{{wildcard(1)}}\"},{\"src\":\"b.2\",\"dest\":\"\"}]},"        \
    "7,{\"lag\":1}]}]}]}}"

static const char *or_dash(const char *text)
{
    return text != NULL ? text : "-";
}

static void put_source(void *context, const struct event *event)
{
    const struct evt_source *source = &event->u.source;
    if (event->type == EVT_SOURCE) {
        strbuf_printf(context, "%s/%s %s|%s|%s|%s|%s|%lld|%lld\n", source->account, source->stream,
                      source->origin, or_dash(source->external), or_dash(source->filter),
                      or_dash(source->transforms), or_dash(source->error), (long long)source->lag,
                      (long long)source->active_ns);
    } else if (event->type == EVT_READERS) {
        const struct evt_readers *readers = &event->u.readers;
        strbuf_printf(context, "%s %s %lld %lld\n",
                      readers->are_ephemeral ? "ephemeral" : "readers", or_dash(readers->source),
                      (long long)readers->count, (long long)readers->settled);
    } else if (event->type == EVT_CONSUMER && event->u.consumer.clients != NULL) {
        strbuf_printf(context, "%s %s\n", event->u.consumer.clients, event->u.consumer.consumer);
    }
}

static void assert_sources(const char *reply, const char *expected)
{
    struct strbuf text;
    struct decode_result result;
    strbuf_init(&text, alloc_heap());
    decode_reply(reply, strlen(reply),
                 &(struct decode_context){.kind = ASK_STREAMS, .keeps_raw = true},
                 &(struct event_sink){&text, put_source}, &result);
    assert_false(result.is_broken);
    assert_string_equal(text.text, expected);
    strbuf_destroy(&text);
}

static void a_leader_reports_each_source_that_has_a_name(void **state)
{
    (void)state;
    assert_sources(REPLY("west-n1"),
                   "APP/READ A|-|a.>|-|-|7|5\n"
                   "APP/READ B|$JS.hub.API|b.1.* b.2|x.{{wildcard(1)}}|stream not found|0|-1\n"
                   "readers B 0 0\n");
}

static void a_follower_reports_none(void **state)
{
    (void)state;
    assert_sources(REPLY("west-n2"), "");
}

#define CONSUMER(policy, second, waiting)                                                          \
    "{\"name\":\"c\",\"config\":{\"ack_policy\":\"" policy                                         \
    "\",\"mem_storage\":true},\"num_waiting\":" waiting ","                                        \
    "\"created\":\"2026-01-01T00:00:" second "Z\",\"ts\":\"2026-01-01T00:00:30Z\"}"
#define ORDERED CONSUMER("none", "00", "1")
#define YOUNG CONSUMER("none", "29", "1")
#define ABANDONED CONSUMER("none", "00", "0")
#define ACKNOWLEDGED CONSUMER("explicit", "00", "1")
#define OF_NATS_JS                                                                                 \
    "{\"name\":\"c\",\"config\":{\"ack_policy\":\"none\",\"max_deliver\":1,\"num_replicas\":1},"   \
    "\"push_bound\":true}"

static void ordered_consumers_that_are_in_use_are_counted(void **state)
{
    (void)state;
    assert_sources(
        "{\"server\":{\"name\":\"west-n1\",\"id\":\"N1\",\"cluster\":\"west\"},\"data\":{"
        "\"account_details\":[{\"name\":\"APP\",\"stream_detail\":[{\"name\":\"A\","
        "\"consumer_detail\":[" ORDERED "," YOUNG "," ABANDONED "," ACKNOWLEDGED "," OF_NATS_JS
        "]}]}]}}",
        "readers - 3 1\nephemeral - 1 1\n");
}

#define DURABLE(name, waiting)                                                                     \
    "{\"name\":\"" name "\",\"config\":{\"durable_name\":\"" name "\"},\"num_waiting\":" waiting "}"

static void the_readers_of_a_mirror_are_reported_while_in_use(void **state)
{
    (void)state;
    assert_sources(
        "{\"server\":{\"name\":\"west-n1\",\"id\":\"N1\",\"cluster\":\"west\"},\"data\":{"
        "\"account_details\":[{\"name\":\"APP\",\"stream_detail\":[{\"name\":\"M\","
        "\"mirror\":{\"name\":\"A\"},\"consumer_detail\":[" DURABLE("audit", "1") "," DURABLE(
            "unused", "0") "," ORDERED "]}]}]}}",
        "mirror audit\nreaders - 1 1\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_reports_each_source_that_has_a_name),
        cmocka_unit_test(a_follower_reports_none),
        cmocka_unit_test(ordered_consumers_that_are_in_use_are_counted),
        cmocka_unit_test(the_readers_of_a_mirror_are_reported_while_in_use),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/*
 * test_decode_copies.c - the consumers of mirrors and sources in a JSZ reply.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/strbuf.h"
#include "feeds/decode/decode.h"

/* JSON is written with ` for ". */
#define CONSUMER(second, is_bound, config)                                                         \
    "{`name`:`c`,`created`:`2026-01-01T00:00:" second                                              \
    "Z`,`ts`:`2026-01-01T00:00:30Z`,`push_bound`:" is_bound ",`config`:{" config "}}"
#define OF(kind, domain, stream)                                                                   \
    "`metadata`:{`_nats." kind ".domain`:`" domain "`,`_nats." kind ".stream`:`" stream "`}"

static void put_copies(void *context, const struct event *event)
{
    const struct evt_edge_copies *copies = &event->u.edge_copies;
    if (event->type == EVT_EDGE_COPIES) {
        strbuf_printf(context, "%s %d %d|%s|%s", copies->stream, (int)copies->count,
                      (int)copies->settled, copies->mirrors != NULL ? copies->mirrors : "-",
                      copies->sources != NULL ? copies->sources : "-");
    }
}

static void assert_copies(const char *version, const char *leader, const char *members,
                          const char *expected)
{
    char reply[2048];
    struct strbuf text;
    struct decode_result result;
    (void)snprintf(reply, sizeof(reply),
                   "{`server`:{`name`:`n1`,`id`:`N1`,`cluster`:`west`,`domain`:`hub`,`ver`:`%s`},`"
                   "data`:{`account_details`:[{`name`:`APP`,`stream_detail`:[{`name`:`A`,`cluster`:"
                   "{`name`:`west`,`leader`:`%s`}%s}]}]}}",
                   version, leader, members);
    for (char *at = strchr(reply, '`'); at != NULL; at = strchr(at, '`')) {
        *at = '"';
    }
    strbuf_init(&text, alloc_heap());
    decode_reply(
        reply, strlen(reply),
        &(struct decode_context){
            .kind = ASK_CONFIGS, .keeps_raw = true, .asked_consumers = true, .asked_copies = true},
        &(struct event_sink){&text, put_copies}, &result);
    assert_false(result.is_broken);
    assert_string_equal(text.text, expected);
    strbuf_destroy(&text);
}

static void bound_consumers_count_and_other_domains_are_named(void **state)
{
    (void)state;
    assert_copies(
        "2.15.3", "n1",
        ",`direct_consumer_detail`:[" CONSUMER("00", "true", OF("mirror", "hub", "A_MIRROR")) "," CONSUMER(
            "29", "true",
            OF("mirror", "shop",
               "A")) "," CONSUMER("00", "true",
                                  OF("src", "shop",
                                     "FEED")) "," CONSUMER("00", "false",
                                                           OF("src", "gone",
                                                              "FEED")) "," CONSUMER("00", "true",
                                                                                    "") ",7]",
        "A 4 3|shop/A|shop/FEED");
}

static void a_queue_is_copied_through_a_durable_consumer(void **state)
{
    (void)state;
    assert_copies(
        "2.15.3", "n1",
        ",`consumer_detail`:[" CONSUMER(
            "00", "true",
            "`sourcing`:true," OF("mirror", "shop", "A")) "," CONSUMER("00", "true",
                                                                       "`durable_name`:`c`") "]",
        "A 1 1|shop/A|-");
}

static void only_a_leader_that_lists_them_reports_none(void **state)
{
    (void)state;
    assert_copies("2.12.2", "n1", "", "A 0 0|-|-");
    assert_copies("2.12.1", "n1", "", "");
    assert_copies("2.15.3", "n2", "", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bound_consumers_count_and_other_domains_are_named),
        cmocka_unit_test(a_queue_is_copied_through_a_durable_consumer),
        cmocka_unit_test(only_a_leader_that_lists_them_reports_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

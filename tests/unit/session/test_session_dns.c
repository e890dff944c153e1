/*
 * test_session_dns.c - records of the configuration as the DNS feed is told of them.
 */
#include "session/session_dns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <ev.h>

#include "farshore/base/strbuf.h"
#include "farshore/config/config.h"

#include "support/cmocka_all.h"

static const char text[] =
    "version: 1\n"
    "regions:\n"
    "  - name: rg1\n"
    "    role: primary\n"
    "    nats: {urls: [\"nats://127.0.0.1:1\"]}\n"
    "  - name: rg2\n"
    "    role: standby\n"
    "    nats: {urls: [\"nats://127.0.0.1:1\"]}\n"
    "dns:\n"
    "  resolvers: [\"127.0.0.1:1\"]\n"
    "  providers:\n"
    "    - {name: main, type: powerdns, url: \"http://127.0.0.1:1\", zone: example.org.,\n"
    "       servers: [\"127.0.0.1:2\", \"127.0.0.1:3\"]}\n"
    "    - {name: aws, type: route53}\n"
    "  records:\n"
    "    - {name: API.example.org., type: A, provider: main,\n"
    "       targets: {rg1: [192.0.2.11, 192.0.2.10, 192.0.2.11], rg2: [198.51.100.10]}}\n"
    "    - {name: six.example.org., type: AAAA, provider: main, targets: {rg1: "
    "[\"2001:DB8:0::1\"]}}\n"
    "    - {name: www.example.org., type: CNAME, provider: main, targets: {rg1: "
    "[LB.example.net.]}}\n"
    "    - {name: via.example.org., type: CNAME, provider: aws,\n"
    "       targets: {rg1: [alias:Z1/EU.example.org]}}\n"
    "    - {name: lb.example.org., type: AAAA, provider: aws,\n"
    "       targets: {rg1: [alias:Z1/LB.example.net]}}\n";

static void take(void *context, const struct event *event)
{
    struct strbuf *out = context;
    if (event->type == EVT_DNS_RECORD) {
        const struct evt_dns_record *record = &event->u.dns_record;
        strbuf_printf(out, "%s %s %s: %s (%s)\n", record->name, record->kind, record->region,
                      record->values, record->provider);
    } else if (event->type == EVT_DNS_SERVER && strcmp(event->u.dns_server.kind, "A") == 0) {
        strbuf_printf(out, "%s %s\n", name_of(&names_dns_role, event->u.dns_server.role),
                      event->u.dns_server.server);
    }
}

static void load(struct config *config)
{
    static struct config_problems problems;
    char path[] = "/tmp/farshore-dns-XXXXXX";
    int fd = mkstemp(path);
    assert_int_equal(write(fd, text, sizeof(text) - 1), sizeof(text) - 1);
    close(fd);
    assert_int_equal(config_load(path, config, &problems), ST_OK);
    unlink(path);
}

static void records_are_told_in_one_spelling(void **state)
{
    (void)state;
    struct config config;
    struct strbuf told;
    struct dns_feed *feed = NULL;
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    strbuf_init(&told, alloc_heap());
    load(&config);
    assert_int_equal(session_dns_open(&feed, loop, &config, (struct event_sink){&told, take}, NULL),
                     ST_OK);
    assert_string_equal(told.text, "api.example.org. A rg1: 192.0.2.10 192.0.2.11 (main)\n"
                                   "api.example.org. A rg2: 198.51.100.10 (main)\n"
                                   "zone 127.0.0.1:2\n"
                                   "zone 127.0.0.1:3\n"
                                   "six.example.org. AAAA rg1: 2001:db8::1 (main)\n"
                                   "www.example.org. CNAME rg1: lb.example.net. (main)\n"
                                   "via.example.org. CNAME rg1: alias:Z1/eu.example.org. (aws)\n"
                                   "lb.example.org. AAAA rg1: alias:Z1/lb.example.net. (aws)\n"
                                   "resolver 127.0.0.1:1\n");
    dns_feed_close(feed);
    strbuf_destroy(&told);
    config_destroy(&config);
    ev_loop_destroy(loop);
}

static void without_records_nobody_is_asked(void **state)
{
    (void)state;
    struct config config;
    struct dns_feed *feed = NULL;
    load(&config);
    config.dns.records.count = 0;
    assert_int_equal(session_dns_open(&feed, NULL, &config, (struct event_sink){0}, NULL), ST_OK);
    assert_null(feed);
    config_destroy(&config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_are_told_in_one_spelling),
        cmocka_unit_test(without_records_nobody_is_asked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

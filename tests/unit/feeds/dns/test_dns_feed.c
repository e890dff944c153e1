/*
 * test_dns_feed.c - everybody who answers for a record is asked, and heard.
 */
#include "farshore/feeds/dns_feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "support/net/dns_peer.h"
#include "support/net/peer.h"

#include "support/cmocka_all.h"

#define NAME "api.example.org."
#define ONE "192.0.2.10"
#define TWO "198.51.100.10"
#define OWNER "owner" /* stands for a server: the results of the ownership lookup */
#define CLAIM "heritage=external-dns,external-dns/owner=rg1"
#define HEARD 32
#define PATIENCE_S 60.

/* Who was heard last, by name. */
struct heard {
    char server[80], values[80], region[16], detail[80];
    enum dns_role role;
    enum dns_outcome outcome;
    int64_t ttl_s, mono_ns;
    uint64_t serial;
    unsigned answers;
    bool is_asked;
};

struct fixture {
    struct ev_loop *loop;
    struct dns_peer zone[2], cache;
    struct dns_feed *feed;
    struct heard heard[HEARD];
    unsigned records, notes;
    const char *servers[2], *resolvers[1];
    struct dns_feed_target targets[2];
    struct dns_feed_record record;
    const char *resolv_conf;
};

static struct heard *heard_of(struct fixture *fixture, const char *server)
{
    struct heard *heard = fixture->heard;
    while (heard->server[0] != '\0' && strcmp(heard->server, server) != 0) {
        heard++;
    }
    assert_true(heard < fixture->heard + HEARD);
    text_copy(heard->server, sizeof(heard->server), server);
    return heard;
}

static void take(void *context, const struct event *event)
{
    struct fixture *fixture = context;
    if (event->type == EVT_DNS_SERVER) {
        struct heard *heard = heard_of(fixture, event->u.dns_server.server);
        heard->role = event->u.dns_server.role;
        heard->is_asked = event->u.dns_server.is_asked;
    } else if (event->type == EVT_DNS_ANSWER) {
        const struct evt_dns_answer *answer = &event->u.dns_answer;
        struct heard *heard = heard_of(fixture, answer->server);
        assert_string_equal(answer->name, NAME);
        assert_true(heard->is_asked && heard->role == answer->role);
        heard->outcome = answer->outcome;
        heard->ttl_s = answer->ttl_s;
        heard->serial = answer->serial;
        heard->mono_ns = clock_mono_ns();
        heard->answers++;
        text_copy(heard->values, sizeof(heard->values),
                  answer->values != NULL ? answer->values : "?");
        text_copy(heard->region, sizeof(heard->region), answer->region);
        text_copy(heard->detail, sizeof(heard->detail), answer->detail);
    } else if (event->type == EVT_DNS_RECORD) {
        fixture->records++;
    } else if (event->type == EVT_DNS_OWNER) {
        struct heard *heard = heard_of(fixture, OWNER);
        heard->answers++;
        text_copy(heard->values, sizeof(heard->values), event->u.dns_owner.owner);
        text_copy(heard->detail, sizeof(heard->detail), event->u.dns_owner.txt_name);
    } else {
        fixture->notes++;
    }
    ev_break(fixture->loop, EVBREAK_ONE);
}

static int begin(void **state)
{
    static struct fixture fixture;
    memset(&fixture, 0, sizeof(fixture));
    fixture.loop = ev_loop_new(EVFLAG_AUTO);
    struct dns_peer *peers[] = {&fixture.zone[0], &fixture.zone[1], &fixture.cache};
    for (size_t i = 0; i < 3; i++) {
        dns_peer_open(peers[i], fixture.loop, "example.org.");
        dns_peer_set(peers[i], 0, NAME, WIRE_A, 30, ONE);
    }
    fixture.cache.is_cache = true;
    fixture.servers[0] = fixture.zone[0].address;
    fixture.servers[1] = fixture.zone[1].address;
    fixture.resolvers[0] = fixture.cache.address;
    fixture.targets[0] = (struct dns_feed_target){.region = "rg1", .values = ONE};
    fixture.targets[1] = (struct dns_feed_target){.region = "rg2", .values = TWO};
    fixture.record = (struct dns_feed_record){.name = NAME,
                                              .kind = "A",
                                              .provider = "main",
                                              .targets = fixture.targets,
                                              .target_count = 2,
                                              .servers = fixture.servers,
                                              .server_count = 2,
                                              .zone = "example.org."};
    *state = &fixture;
    return 0;
}

static int end(void **state)
{
    struct fixture *fixture = *state;
    dns_feed_close(fixture->feed);
    dns_peer_close(&fixture->zone[0]);
    dns_peer_close(&fixture->zone[1]);
    dns_peer_close(&fixture->cache);
    ev_loop_destroy(fixture->loop);
    return 0;
}

static void open_feed(struct fixture *fixture)
{
    struct dns_feed_options options = {.loop = fixture->loop,
                                       .sink = {fixture, take},
                                       .records = &fixture->record,
                                       .record_count = 1,
                                       .resolvers = fixture->resolvers,
                                       .resolver_count = fixture->resolv_conf == NULL ? 1 : 0,
                                       .resolv_conf = fixture->resolv_conf};
    assert_int_equal(dns_feed_open(&fixture->feed, &options, NULL), ST_OK);
    assert_int_equal(fixture->records, 2);
}

static void on_late(struct ev_loop *loop, ev_timer *timer, int events)
{
    (void)loop;
    (void)timer;
    (void)events;
    fail_msg("nothing came");
}

/* Until this one has answered so many times. */
static struct heard *await(struct fixture *fixture, const char *server, unsigned answers)
{
    ev_timer late;
    struct heard *heard = heard_of(fixture, server);
    ev_timer_init(&late, on_late, PATIENCE_S, 0.);
    ev_timer_start(fixture->loop, &late);
    while (heard->answers < answers) {
        ev_run(fixture->loop, 0);
    }
    ev_timer_stop(fixture->loop, &late);
    return heard;
}

static void servers_of_the_zone_and_resolvers_are_asked(void **state)
{
    struct fixture *fixture = *state;
    fixture->zone[0].serial = 17;
    open_feed(fixture);
    const struct heard *one = await(fixture, fixture->zone[0].address, 1);
    const struct heard *cache = await(fixture, fixture->cache.address, 1);
    assert_true(one->role == DNS_ROLE_AUTH && one->outcome == DNS_ANSWER_OK);
    assert_true(one->serial == 17 && one->ttl_s == 30);
    assert_string_equal(one->values, ONE);
    assert_true(cache->role == DNS_ROLE_RESOLVER && cache->outcome == DNS_ANSWER_OK);
    assert_int_equal(fixture->zone[0].recursive, 0);
    assert_int_equal(fixture->cache.recursive, fixture->cache.questions);
}

static void each_server_says_what_is_wrong_with_it(void **state)
{
    struct fixture *fixture = *state;
    fixture->zone[0].is_silent = true;
    fixture->zone[1].is_cache = true; /* it has the zone no more */
    fixture->cache.rcode = WIRE_SERVFAIL;
    open_feed(fixture);
    assert_int_equal(await(fixture, fixture->zone[0].address, 1)->outcome, DNS_ANSWER_TIMEOUT);
    assert_int_equal(await(fixture, fixture->zone[1].address, 1)->outcome, DNS_ANSWER_NOT_AUTH);
    const struct heard *cache = await(fixture, fixture->cache.address, 1);
    assert_int_equal(cache->outcome, DNS_ANSWER_SERVFAIL);
    assert_string_equal(cache->values, "?");
    assert_int_equal(fixture->zone[0].by_type[WIRE_A], 0); /* it did not answer the first one */
}

static void a_name_that_is_gone_is_an_empty_set_for_as_long_as_denials_live(void **state)
{
    struct fixture *fixture = *state;
    fixture->zone[0].records[0].name = NULL;
    fixture->zone[1].records[0].type = WIRE_AAAA;
    fixture->zone[1].records[0].value = "::1";
    open_feed(fixture);
    const struct heard *one = await(fixture, fixture->zone[0].address, 1);
    assert_int_equal(one->outcome, DNS_ANSWER_NXDOMAIN);
    assert_string_equal(one->values, "");
    assert_int_equal(one->ttl_s, 5);
    assert_int_equal(await(fixture, fixture->zone[1].address, 1)->outcome, DNS_ANSWER_NODATA);
}

static void a_change_is_seen_and_nobody_is_asked_too_often(void **state)
{
    struct fixture *fixture = *state;
    open_feed(fixture);
    int64_t first_ns = await(fixture, fixture->zone[0].address, 1)->mono_ns;
    dns_feed_hurry(fixture->feed);
    fixture->zone[0].records[0].value = TWO;
    const struct heard *one = await(fixture, fixture->zone[0].address, 2);
    assert_string_equal(one->values, TWO);
    assert_true(one->mono_ns - first_ns >= DNS_SOON_NS - 500 * NS_PER_MS);
}

static void the_zones_servers_are_found_by_a_resolver(void **state)
{
    struct fixture *fixture = *state;
    char path[] = "/tmp/farshore-resolv-XXXXXX";
    char text[64];
    int fd = mkstemp(path);
    /* The C library knows no ports, and nobody may listen on 53 here: the resolver is told as one of ours. */
    int length = snprintf(text, sizeof(text), "search x\nnameserver %s\n", fixture->cache.address);
    assert_int_equal(write(fd, text, (size_t)length), length);
    close(fd);
    fixture->resolv_conf = path;
    fixture->record.server_count = 0;
    fixture->record.own = fixture->zone[0].address;
    dns_peer_set(&fixture->cache, 1, "example.org.", WIRE_NS, 60, "ns1.example.org.");
    dns_peer_set(&fixture->cache, 2, "example.org.", WIRE_NS, 60, "ns2.example.org.");
    dns_peer_set(&fixture->cache, 3, "ns1.example.org.", WIRE_A, 60, "127.0.0.1");
    open_feed(fixture);
    unlink(path);
    const struct heard *lost = await(fixture, "ns2.example.org", 1);
    assert_int_equal(lost->outcome, DNS_ANSWER_UNREACHABLE);
    assert_string_equal(lost->detail, "its host name does not resolve");
    assert_true(heard_of(fixture, "ns1.example.org 127.0.0.1")->is_asked);
    assert_false(heard_of(fixture, fixture->zone[0].address)->is_asked);
    char label[64];
    snprintf(label, sizeof(label), "system %s", fixture->cache.address);
    await(fixture, label, 1);
}

static void without_a_delegation_the_providers_own_server_is_asked(void **state)
{
    struct fixture *fixture = *state;
    fixture->record.server_count = 0;
    fixture->record.own = fixture->zone[0].address;
    fixture->cache.zone = "."; /* nobody has that zone */
    fixture->cache.records[0].name = NULL;
    open_feed(fixture);
    const struct heard *own = await(fixture, fixture->zone[0].address, 1);
    assert_string_equal(own->values, ONE);
    assert_int_equal(fixture->notes, 1);
}

static void a_name_with_somebody_before_it_is_asked_for_its_page(void **state)
{
    struct fixture *fixture = *state;
    struct peer web;
    char url[64];
    peer_open(&web, fixture->loop, PEER_REPLIES,
              "HTTP/1.1 200 OK\r\nContent-Length: 9\r\nConnection: close\r\n\r\nserver B\n");
    snprintf(url, sizeof(url), "http://127.0.0.1:%d/", web.port);
    fixture->zone[0].records[0].value = fixture->zone[1].records[0].value = "203.0.113.1";
    fixture->targets[0].page_text = "server A";
    fixture->targets[1].page_text = "server B";
    fixture->record.page_url = url;
    open_feed(fixture);
    assert_string_equal(await(fixture, url, 1)->region, "rg2");
    dns_feed_close(fixture->feed);
    fixture->feed = NULL;
    peer_close(&web);
}

static void no_page_is_asked_for_while_a_server_has_an_address_of_ours(void **state)
{
    struct fixture *fixture = *state;
    fixture->zone[1].records[0].value = "203.0.113.1"; /* somebody changed it, and it spreads */
    fixture->record.page_url = "http://127.0.0.1:1/";
    open_feed(fixture);
    await(fixture, fixture->zone[0].address, 1);
    await(fixture, fixture->zone[1].address, 2);
    assert_false(heard_of(fixture, fixture->record.page_url)->is_asked);
}

/* Load balancers change their addresses, and tell some of them at a time. */
static void addresses_of_an_alias_are_told_as_it(void **state)
{
    struct fixture *fixture = *state;
    fixture->targets[0].values = "alias:Z1/eu.example.net.";
    fixture->targets[1].values = "alias:Z2/us.example.net.";
    dns_peer_set(&fixture->cache, 1, "eu.example.net.", WIRE_A, 60, ONE);
    dns_peer_set(&fixture->cache, 2, "eu.example.net.", WIRE_A, 60, "192.0.2.11");
    dns_peer_set(&fixture->cache, 3, "us.example.net.", WIRE_A, 60, TWO);
    dns_peer_set(&fixture->zone[0], 1, NAME, WIRE_A, 30, "192.0.2.12"); /* nobody told it yet */
    fixture->zone[1].records[0].value = "203.0.113.1";
    open_feed(fixture);
    const struct heard *one = await(fixture, fixture->zone[0].address, 1);
    assert_string_equal(one->values, "alias:Z1/eu.example.net.");
    assert_string_equal(await(fixture, fixture->zone[1].address, 1)->values, "203.0.113.1");
    assert_string_equal(await(fixture, fixture->cache.address, 1)->values,
                        "alias:Z1/eu.example.net.");
    fixture->zone[0].records[0].value = TWO;
    one = await(fixture, fixture->zone[0].address, one->answers + 1);
    assert_string_equal(one->values, "alias:Z2/us.example.net.");
}

/* Route 53 answers with the value of the CNAME that the alias names, which is longer than any address. */
static void an_alias_of_type_cname_is_known_by_its_value(void **state)
{
    static const char balancer[] = "internal-shop-1234567890.eu-central-1.elb.example.net.";
    struct fixture *fixture = *state;
    fixture->record.kind = "CNAME";
    fixture->targets[0].values = "alias:Z1/eu.example.org.";
    fixture->targets[1].values = "alias:Z1/us.example.org.";
    dns_peer_set(&fixture->cache, 1, "eu.example.org.", WIRE_CNAME, 60, balancer);
    dns_peer_set(&fixture->cache, 2, "us.example.org.", WIRE_CNAME, 60, "us.example.net.");
    dns_peer_set(&fixture->zone[0], 0, NAME, WIRE_CNAME, 60, balancer);
    open_feed(fixture);
    assert_string_equal(await(fixture, fixture->zone[0].address, 1)->values,
                        "alias:Z1/eu.example.org.");
}

/* Users may come that way all the same. */
static void an_alias_that_no_resolver_knows_holds_nothing_up(void **state)
{
    struct fixture *fixture = *state;
    fixture->targets[0].values = "alias:Z1/eu.example.net.";
    fixture->cache.is_silent = true;
    open_feed(fixture);
    assert_string_equal(await(fixture, fixture->zone[0].address, 1)->values, ONE);
}

static void each_weighted_alias_of_a_region_is_recognised(void **state)
{
    struct fixture *fixture = *state;
    fixture->targets[0].values = "alias:Z1/blue.example.net. alias:Z1/green.example.net.";
    dns_peer_set(&fixture->cache, 1, "green.example.net.", WIRE_A, 60, ONE);
    open_feed(fixture);
    assert_string_equal(await(fixture, fixture->zone[0].address, 1)->values,
                        "alias:Z1/green.example.net.");
}

static void a_cname_that_is_answered_with_addresses_is_flattened(void **state)
{
    struct fixture *fixture = *state;
    fixture->record.kind = "CNAME";
    dns_peer_set(&fixture->zone[1], 0, NAME, WIRE_AAAA, 30, "2001:db8::1");
    dns_peer_set(&fixture->cache, 0, NAME, WIRE_TXT, 30, "no address");
    open_feed(fixture);
    assert_string_equal(await(fixture, fixture->zone[0].address, 1)->values, DNS_FLATTENED);
    assert_string_equal(await(fixture, fixture->zone[1].address, 1)->values, DNS_FLATTENED);
    assert_int_equal(await(fixture, fixture->cache.address, 1)->outcome, DNS_ANSWER_NODATA);
}

static void a_private_zone_is_queried_only_at_its_resolvers(void **state)
{
    struct fixture *fixture = *state;
    fixture->record.is_private = fixture->record.are_resolvers = true;
    fixture->zone[0].is_cache = true;
    open_feed(fixture);
    assert_string_equal(await(fixture, fixture->zone[0].address, 1)->values, ONE);
    await(fixture, OWNER, 1);
    assert_int_equal(fixture->zone[0].recursive, fixture->zone[0].questions);
    assert_int_equal(fixture->cache.questions, 0);
}

static void a_resolver_finds_the_owner_before_the_zones_servers_are_known(void **state)
{
    struct fixture *fixture = *state;
    fixture->record.server_count = 0;
    dns_peer_set(&fixture->cache, 1, "cname-" NAME, WIRE_TXT, 60, CLAIM);
    open_feed(fixture);
    assert_string_equal(await(fixture, OWNER, 1)->values, "rg1");
    assert_string_equal(await(fixture, OWNER, 1)->detail, "cname-" NAME);
}

static void a_resolver_that_does_not_see_the_zone_hides_no_owner(void **state)
{
    struct fixture *fixture = *state;
    fixture->record.server_count = 0;
    fixture->record.own = fixture->zone[0].address;
    fixture->cache.zone = ".";
    dns_peer_set(&fixture->zone[0], 1, NAME, WIRE_TXT, 60, CLAIM);
    open_feed(fixture);
    assert_string_equal(await(fixture, OWNER, 1)->values, "rg1");
}

static void a_feed_that_is_closed_while_it_asks_keeps_nothing(void **state)
{
    struct fixture *fixture = *state;
    int before = peer_count_fds();
    fixture->zone[0].is_silent = true;
    open_feed(fixture);
    await(fixture, fixture->cache.address, 1);
    dns_feed_close(fixture->feed);
    fixture->feed = NULL;
    assert_int_equal(peer_count_fds(), before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
        TEST(servers_of_the_zone_and_resolvers_are_asked),
        TEST(each_server_says_what_is_wrong_with_it),
        TEST(a_name_that_is_gone_is_an_empty_set_for_as_long_as_denials_live),
        TEST(a_change_is_seen_and_nobody_is_asked_too_often),
        TEST(the_zones_servers_are_found_by_a_resolver),
        TEST(without_a_delegation_the_providers_own_server_is_asked),
        TEST(a_name_with_somebody_before_it_is_asked_for_its_page),
        TEST(no_page_is_asked_for_while_a_server_has_an_address_of_ours),
        TEST(addresses_of_an_alias_are_told_as_it),
        TEST(an_alias_of_type_cname_is_known_by_its_value),
        TEST(an_alias_that_no_resolver_knows_holds_nothing_up),
        TEST(each_weighted_alias_of_a_region_is_recognised),
        TEST(a_cname_that_is_answered_with_addresses_is_flattened),
        TEST(a_private_zone_is_queried_only_at_its_resolvers),
        TEST(a_resolver_finds_the_owner_before_the_zones_servers_are_known),
        TEST(a_resolver_that_does_not_see_the_zone_hides_no_owner),
        TEST(a_feed_that_is_closed_while_it_asks_keeps_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

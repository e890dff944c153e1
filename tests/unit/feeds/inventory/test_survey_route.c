/*
 * test_survey_route.c - through whom a survey asks, when it stops to wait, and whom it counts.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "feeds/inventory/survey_impl.h"

#define T0 (100 * NS_PER_S)

static const struct survey_region regions[] = {{.name = "rg1"}, {.name = "rg2"}, {.name = "rg3"}};
static struct survey_login logins[4];
static struct survey_options options = {
    .regions = regions, .region_count = 3, .logins = logins, .login_count = 4};
static struct ready_facts facts;
static struct survey survey;
static struct survey_link links[4];
static struct survey_request asks[8];
static size_t ask_count;

static int begin(void **state)
{
    (void)state;
    memset(&survey, 0, sizeof(survey));
    ready_facts_begin(&facts, alloc_heap());
    survey.options = &options;
    survey.facts = &facts;
    survey.links = links;
    ask_count = 0;
    for (size_t i = 0; i < 4; i++) {
        logins[i] = (struct survey_login){.region = i % 3, .use = i < 3 ? SURVEY_VIEW : SURVEY_APP};
        survey.links[i] = (struct survey_link){
            .survey = &survey, .login = &logins[i], .region = &regions[i % 3], .is_up = true};
    }
    for (size_t i = 0; i < 3; i++) {
        struct ready_region *row = ready_add_region(&facts);
        row->name = regions[i].name;
        survey.asked[i].sent_mono_ns = T0;
    }
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_facts_end(&facts);
    return 0;
}

static void asked(enum survey_kind kind, size_t region)
{
    asks[ask_count++] = (struct survey_request){.kind = kind, .region = region};
}

/* An answer to the question of that number, over a link. */
static void answers(size_t link, size_t ask, const char *server, int64_t after_ns)
{
    char text[256];
    struct nats_request request = {.sent_ns = T0};
    memcpy(request.tag, &asks[ask], sizeof(asks[ask]));
    int length = snprintf(text, sizeof(text),
                          "{\"server\":{\"name\":\"%s\",\"cluster\":\"rg2\","
                          "\"jetstream\":true},\"data\":{\"account_details\":[]}}",
                          server);
    survey_take_reply(
        &survey.links[link], &request,
        &(struct nats_message){.data = text, .length = (size_t)length, .mono_ns = T0 + after_ns});
}

static void no_answer_yet_is_not_quiet(void **state)
{
    (void)state;
    asked(SURVEY_PING, 1);
    assert_int_equal(survey_ping_outcome(&survey, 1, T0 + NS_PER_S), SURVEY_WAITING);
    answers(1, 0, "rg2-n1", NS_PER_S + 100 * NS_PER_MS); /* a slow way */
    assert_int_equal(survey_ping_outcome(&survey, 1, T0 + 2 * NS_PER_S), SURVEY_WAITING);
    answers(1, 0, "rg2-n2", 2 * NS_PER_S);
    assert_int_equal(survey_ping_outcome(&survey, 1, T0 + 4 * NS_PER_S - 1), SURVEY_WAITING);
    assert_int_equal(survey_ping_outcome(&survey, 1, T0 + 4 * NS_PER_S), SURVEY_QUIET);
}

static void a_near_region_is_quiet_soon_after_its_last_answer(void **state)
{
    (void)state;
    asked(SURVEY_PING, 1);
    answers(1, 0, "rg2-n1", NS_PER_MS);
    assert_int_equal(survey_ping_outcome(&survey, 1, T0 + 200 * NS_PER_MS), SURVEY_WAITING);
    assert_int_equal(survey_ping_outcome(&survey, 1, T0 + 302 * NS_PER_MS), SURVEY_QUIET);
}

static void a_silent_connection_gives_way_to_the_next(void **state)
{
    (void)state;
    assert_ptr_equal(survey_next_route(&survey, 1), &survey.links[1]); /* its own */
    assert_int_equal(survey_ping_outcome(&survey, 1, T0 + SURVEY_TURN_NS), SURVEY_SILENT);
    assert_ptr_equal(survey_next_route(&survey, 1), &survey.links[0]);
    survey.links[2].is_up = false;
    assert_null(survey_next_route(&survey, 1)); /* an operator's login is no way */
    survey.links[2].is_up = true;
    assert_ptr_equal(survey_next_route(&survey, 1), &survey.links[2]);
    assert_null(survey_next_route(&survey, 1));
    asked(SURVEY_PING, 1);
    answers(2, 0, "rg2-n1", NS_PER_MS);
    assert_ptr_equal(survey.asked[1].way, &survey.links[2]);
}

static enum survey_listing after_reply(enum survey_kind kind, const char *text)
{
    struct nats_request request = {.sent_ns = T0};
    const struct survey_request ask = {.kind = kind, .region = 1};
    memcpy(request.tag, &ask, sizeof(ask));
    survey_take_reply(&survey.links[1], &request,
                      &(struct nats_message){.data = text, .length = strlen(text)});
    return survey_choose_listing(&survey);
}

static void consumers_are_requested_as_max_pending_allows(void **state)
{
    const char *counts = "{\"data\":{\"streams\":1,\"consumers\":30000}}";
    (void)state;
    survey.sizes.region = 1;
    assert_int_equal(after_reply(SURVEY_COUNTS, counts), SURVEY_AT_ONCE);
    assert_int_equal(after_reply(SURVEY_COUNTS, counts), SURVEY_IN_TURN);
    assert_int_equal(after_reply(SURVEY_VARZ, "{\"data\":{\"max_pending\":2097152}}"),
                     SURVEY_NO_CONSUMERS);
}

static void followers_of_a_large_region_are_asked_if_there_are_consumers(void **state)
{
    (void)state;
    survey.sizes.region = 1;
    survey.assets[1] = SURVEY_MANY_ASSETS + 1;
    assert_int_equal(after_reply(SURVEY_COUNTS, "{\"data\":{\"streams\":2001}}"), SURVEY_AT_ONCE);
    assert_int_equal(after_reply(SURVEY_COUNTS, "{\"data\":{\"streams\":2001,\"consumers\":1}}"),
                     SURVEY_IN_TURN);
}

static void servers_are_counted_by_name(void **state)
{
    (void)state;
    asked(SURVEY_PING, 1);
    asked(SURVEY_JSZ, 1);
    answers(1, 0, "rg2-n2", NS_PER_MS);
    answers(1, 0, "rg2-n3", NS_PER_MS);
    answers(1, 1, "rg2-n1", NS_PER_MS); /* it missed the ping */
    answers(1, 1, "rg2-n2", NS_PER_MS);
    assert_int_equal(facts.regions[1].servers, 3);
    assert_int_equal(facts.regions[1].listed, 2); /* rg2-n3 is silent */
    answers(1, 1, "rg2-n2", NS_PER_MS);           /* another way's answer */
    assert_int_equal(facts.regions[1].listed, 2);
    answers(1, 0, "rg2-n1", 2 * NS_PER_MS); /* late */
    assert_int_equal(facts.regions[1].servers, 3);
    answers(1, 1, "rg2-n3", NS_PER_MS);
    assert_int_equal(facts.regions[1].listed, 3);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(no_answer_yet_is_not_quiet),
        ONE(a_near_region_is_quiet_soon_after_its_last_answer),
        ONE(a_silent_connection_gives_way_to_the_next),
        ONE(consumers_are_requested_as_max_pending_allows),
        ONE(followers_of_a_large_region_are_asked_if_there_are_consumers),
        ONE(servers_are_counted_by_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/*
 * test_setup_domains.c - the mirrors, report and advice of `farshore setup` across JetStream domains.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/formats/domain_access.h"
#include "farshore/feeds/survey.h"
#include "farshore/setup/setup_advice.h"
#include "farshore/setup/setup_fit.h"

#define MIRROR_IN(domain) "`mirror`:{`name`:`A`,`external`:{`api`:`$JS." domain ".API`}}"

static struct setup_state east, west;
static struct strbuf out;

/* JSON in these tests is written with ` for ". */
static const char *json(const char *text)
{
    static char buffer[2048];
    (void)snprintf(buffer, sizeof(buffer), "%s", text);
    for (char *at = strchr(buffer, '`'); at != NULL; at = strchr(at, '`')) {
        *at = '"';
    }
    return buffer;
}

/* Both regions get all replies, as where the system account spans the link. SHOP has two keys. */
static void begin_region(struct setup_state *state, const char *region, const char *domain)
{
    const char *replies =
        json("{`server`:{`name`:`e1`,`domain`:`E`,`ver`:`2.15.0`},`data`:{`account_details`:["
             "{`name`:`SHOP`,`id`:`KEY_E`}]}}\n"
             "{`server`:{`name`:`w1`,`cluster`:`other`,`domain`:`W`,`ver`:`2.15.1`},`data`:{"
             "`account_details`:[{`name`:`SHOP`,`id`:`KEY_W`}]}}\n");
    *state = (struct setup_state){.facts = {.primary = "east",
                                            .standby = "west",
                                            .lock_region = region,
                                            .region = region,
                                            .domain = domain}};
    ready_facts_begin(&state->facts.inventory, alloc_heap());
    setup_take_jsz(&state->facts, replies, strlen(replies));
    assert_int_equal(state->facts.lock_servers, 1);
    assert_int_equal(state->facts.account_count, 1);
    state->facts.accounts[0].has_login = state->facts.accounts[0].is_first = true;
    for (size_t i = 0; i < OWN_STREAM_COUNT; i++) {
        state->own[i] = (struct own_stream_report){.state = OWN_EXISTS, .replicas = 1};
    }
}

static int begin(void **state)
{
    (void)state;
    begin_region(&east, "east", "E");
    begin_region(&west, "west", "W");
    west.far = &east;
    west.wants_mirrors = east.wants_mirrors = true;
    setup_facts_join(&east.facts, &west.facts);
    setup_facts_join(&west.facts, &east.facts);
    strbuf_init(&out, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    setup_mirrors_end(&east.reservations);
    setup_mirrors_end(&east.mirrors);
    setup_mirrors_end(&west.mirrors);
    setup_facts_end(&west.facts);
    setup_facts_end(&east.facts);
    strbuf_destroy(&out);
    return 0;
}

static struct ready_stream *add_stream(struct setup_state *state, const char *members)
{
    char page[1024];
    struct setup_account *account = &state->facts.accounts[0];
    (void)snprintf(page, sizeof(page), "{`streams`:[{`config`:{%s}}]}", members);
    (void)survey_decode_list(json_span_text(json(page)), account->key, &state->facts.inventory,
                             account->list_error);
    setup_facts_settle(&state->facts);
    return account->streams;
}

static const struct setup_mirror *find_mirrors(size_t count)
{
    setup_mirrors_end(&west.mirrors);
    assert_true(setup_mirrors_find(&west.facts, &(struct config_list){0}, &west.mirrors));
    assert_int_equal(setup_fit(&west, NULL), ST_OK);
    assert_int_equal(west.mirrors.count, count);
    return west.mirrors.rows;
}

static const struct setup_mirror *find_in_east(size_t count)
{
    setup_mirrors_end(&east.mirrors);
    assert_true(setup_mirrors_find(&east.facts, &(struct config_list){0}, &east.mirrors));
    assert_int_equal(east.mirrors.count, count);
    return east.mirrors.rows;
}

static void a_mirror_has_the_name_and_config_of_its_origin_but_no_place_or_promotion(void **state)
{
    (void)state;
    add_stream(&east, "`name`:`A`,`subjects`:[`a`],`max_age`:5,`num_replicas`:3,`placement`:{"
                      "`cluster`:`east`},`metadata`:{`farshore.promoted`:`{}`,`team`:`x`}");
    const struct setup_mirror *row = find_mirrors(1);
    assert_string_equal(row->account->key, "KEY_W");
    assert_string_equal(row->config.text,
                        json("{`name`:`A`,`max_age`:5,`num_replicas`:1,"
                             "`metadata`:{`team`:`x`,`farshore.auto`:`true`}," MIRROR_IN("E") "}"));
}

static void only_a_work_queue_keeps_its_retention_and_needs_its_consumer_first(void **state)
{
    (void)state;
    add_stream(&east, "`name`:`B`,`subjects`:[`b`],`retention`:`interest`,`storage`:`memory`");
    struct ready_stream *queue =
        add_stream(&east, "`name`:`A`,`subjects`:[`a`],`retention`:`workqueue`");
    queue->consumer_list = "[]";
    assert_int_equal(find_mirrors(2)->state, SETUP_MIRROR_SKIPPED);
    queue->consumer_list = "[{\"config\":{\"durable_name\":\"w\",\"ack_policy\":\"explicit\"}}]";
    const struct setup_mirror *rows = find_mirrors(2);
    assert_true(json_is_text(json_span_buf(&rows[0].config), "retention", "workqueue"));
    assert_true(json_u64(json_span_buf(&rows[0].config), "max_bytes") > 0);
    assert_true(json_is_text(json_span_buf(&rows[1].config), "retention", "limits"));
}

static void an_interest_stream_on_an_unclustered_server_gets_no_mirror(void **state)
{
    (void)state;
    add_stream(&east, "`name`:`A`,`subjects`:[`a`],`retention`:`interest`");
    assert_int_equal(find_mirrors(1)->state, SETUP_MIRROR_SKIPPED);
    assert_non_null(strstr(west.mirrors.rows[0].why, "unclustered server"));
}

static void only_a_mirror_of_the_primary_s_domain_counts(void **state)
{
    (void)state;
    add_stream(&east, "`name`:`A`,`subjects`:[`a`]");
    add_stream(&west, "`name`:`LOCAL`,`mirror`:{`name`:`A`}");
    add_stream(&west, "`name`:`EDGE`," MIRROR_IN("EDGE"));
    assert_int_equal(find_mirrors(1)->state, SETUP_MIRROR_MISSING);
    add_stream(&west, "`name`:`COPY`," MIRROR_IN("E"));
    find_mirrors(0);
}

static void after_a_switchover_the_pair_counts_in_reverse(void **state)
{
    (void)state;
    add_stream(&east, "`name`:`A`," MIRROR_IN("W"));
    add_stream(&west, "`name`:`A`,`subjects`:[`a`]");
    find_mirrors(0);
    find_in_east(0);
    assert_int_equal(east.mirrors.existing, 1);
}

static void an_origin_of_the_standby_gets_a_mirror_and_a_reservation_in_the_primary(void **state)
{
    (void)state;
    add_stream(&west, "`name`:`A`,`subjects`:[`a`]");
    const struct setup_mirror *row = find_in_east(1);
    assert_string_equal(row->account->key, "KEY_E");
    assert_string_equal(row->region, "east");
    assert_non_null(strstr(row->config.text, json(MIRROR_IN("W"))));
    assert_true(
        setup_reservations_find(&east.facts, &west.facts, &east.mirrors, &east.reservations));
    assert_int_equal(east.reservations.count, 1);
    assert_int_equal(setup_exit_code(&west), SETUP_EXIT_MISSING);
    east.facts.primary_servers = 0;
    assert_non_null(strstr(find_in_east(1)->why, "no JetStream server of east responds"));
}

static void neither_side_of_a_promotion_is_mirrored(void **state)
{
    (void)state;
    add_stream(&east, "`name`:`A`,`subjects`:[`_FENCED.A.>`]");
    add_stream(&west, "`name`:`A`,`subjects`:[`a`]");
    add_stream(&east, "`name`:`B`,`subjects`:[`b`]");
    add_stream(&west, "`name`:`DR`,`subjects`:[`b`]");
    add_stream(&west, "`name`:`FARSHORE_PAIRS`,`metadata`:{`promoted.DR`:`{\\`from\\`:\\`east\\`,"
                      "\\`origin\\`:\\`B\\`,\\`seq\\`:1,\\`at\\`:5}`}");
    assert_non_null(strstr(find_mirrors(2)[1].why, "the old origin of DR in west"));
    assert_non_null(strstr(find_in_east(2)[0].why, "the promoted mirror of A in east"));
    assert_non_null(strstr(east.mirrors.rows[1].why, "the promoted mirror of B in east"));
    assert_int_equal(setup_exit_code(&west), SETUP_EXIT_DONE);
}

static void a_second_writer_or_a_missing_account_fails(void **state)
{
    (void)state;
    add_stream(&east, "`name`:`A`,`subjects`:[`a`]");
    add_stream(&west, "`name`:`A`,`subjects`:[`a`]");
    assert_non_null(strstr(find_mirrors(1)->why, "that is not a mirror"));
    west.facts.accounts[0].has_login = false;
    assert_non_null(strstr(find_mirrors(1)->why, "no login"));
    assert_int_equal(setup_exit_code(&west), SETUP_EXIT_FAILED);
}

static void the_primary_s_buckets_and_lists_count_for_the_exit_code(void **state)
{
    (void)state;
    assert_int_equal(setup_exit_code(&west), SETUP_EXIT_DONE);
    east.own[OWN_LOCK].state = OWN_MISSING;
    assert_int_equal(setup_exit_code(&west), SETUP_EXIT_MISSING);
    east.facts.accounts[0].list_error[0] = 'x';
    assert_int_equal(setup_exit_code(&west), SETUP_EXIT_UNKNOWN);
}

static void the_standby_s_users_get_the_subjects_of_the_primary_s_streams(void **state)
{
    (void)state;
    add_stream(&east, "`name`:`A`,`subjects`:[`orders.>`]");
    setup_advise_users(&(struct config){0}, &west.facts, &out);
    assert_non_null(strstr(out.text, "\"orders.farshore-probe\""));
    assert_non_null(strstr(out.text, "\"$KV.FARSHORE_STATE.link\""));
    assert_non_null(strstr(out.text, "\"farshore-probe\"\n          \">\""));
}

static void names_are_quoted_for_the_shell(void **state)
{
    (void)state;
    setup_advise_link(&(struct setup_domains){"E'", "W"}, true, &out);
    assert_non_null(strstr(out.text, "--allow-sub '$JS.E'\\''.API.CONSUMER.CREATE.>'"));
    strbuf_reset(&out);
    domain_put_update_denial(true, "R&D", "app", &out);
    assert_non_null(strstr(out.text, "--account 'R&D' --name app --deny-pub"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_mirror_has_the_name_and_config_of_its_origin_but_no_place_or_promotion),
        TEST(only_a_work_queue_keeps_its_retention_and_needs_its_consumer_first),
        TEST(an_interest_stream_on_an_unclustered_server_gets_no_mirror),
        TEST(only_a_mirror_of_the_primary_s_domain_counts),
        TEST(after_a_switchover_the_pair_counts_in_reverse),
        TEST(an_origin_of_the_standby_gets_a_mirror_and_a_reservation_in_the_primary),
        TEST(neither_side_of_a_promotion_is_mirrored),
        TEST(a_second_writer_or_a_missing_account_fails),
        TEST(the_primary_s_buckets_and_lists_count_for_the_exit_code),
        TEST(the_standby_s_users_get_the_subjects_of_the_primary_s_streams),
        TEST(names_are_quoted_for_the_shell),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

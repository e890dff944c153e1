/*
 * test_plan_move.c - a stream and its mirror change places, and a fenced origin comes home.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/views/view_kept.h"
#include "support/core/plan_world.h"

#define HEIR                                                                                       \
    "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"],\"storage\":\"file\","            \
    "\"placement\":{\"cluster\":\"rg2\"},\"allow_atomic\":true,\"mirror_direct\":false}"

static void each_stream_is_without_a_writer_for_itself(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    assert_string_equal(
        plan_world_ids(plan),
        "compare.AGENTESE compare.EVENTS "
        "fence.AGENTESE drain.AGENTESE promote.AGENTESE consumer.AGENTESE.agents "
        "consumer.AGENTESE.tasks fence.EVENTS drain.EVENTS promote.EVENTS verify.AGENTESE "
        "verify.EVENTS prove.AGENTESE remove.AGENTESE mirror.AGENTESE prove.EVENTS remove.EVENTS "
        "mirror.EVENTS follow.KV_FARSHORE_STATE follow.FARSHORE_JOURNAL follow.KV_FARSHORE_LOCK");
    assert_string_equal(plan_world_step(plan, "drain.AGENTESE")->expect, "AGENTESE_MIRROR");
    assert_true(plan_world_step(plan, "drain.AGENTESE")->is_read);
    assert_true(plan_world_step(plan, "compare.AGENTESE")->is_read);
    plan_destroy(plan);
}

static void a_switchover_loses_nothing(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_true(plan->loss.high > 0);
    plan_destroy(plan);
    plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    assert_true(plan->streams[0].loss.is_known);
    assert_int_equal(plan->loss.high, 0);
    assert_int_equal(plan->loss.unknown, 0);
    plan_destroy(plan);
}

static void below_2_12_a_drained_mirror_is_saved(void **state)
{
    (void)state;
    plan_world_begin("2.9.10", 7);
    struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    assert_non_null(strstr(plan_world_ids(plan), "fence.AGENTESE drain.AGENTESE snapshot.AGENTESE "
                                                 "prove.AGENTESE delete.AGENTESE restore.AGENTESE "
                                                 "open.AGENTESE consumer.AGENTESE.agents"));
    assert_non_null(strstr(plan_world_ids(plan), "verify.EVENTS remove.AGENTESE mirror.AGENTESE"));
    plan_destroy(plan);
}

static void a_consumer_of_a_living_stream_is_asked_where_it_is(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    const struct plan_step *step = plan_world_step(plan, "consumer.AGENTESE.tasks");
    assert_int_equal(step->value_count, 1);
    assert_string_equal(step->values[0].name, "origin");
    assert_string_equal(step->values[0].json, "\"AGENTESE\"");
    plan_destroy(plan);
}

static void an_old_origin_mirrors_its_successor(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    const struct plan_step *step = plan_world_step(plan, "mirror.AGENTESE");
    assert_string_equal(step->subject, "$JS.API.STREAM.CREATE.AGENTESE");
    assert_string_equal(step->body, "{\"name\":\"AGENTESE\",\"retention\":\"limits\","
                                    "\"max_age\":31536000000000000,\"future\":{\"a\":[1e3]},"
                                    "\"mirror\":{\"name\":\"AGENTESE_MIRROR\"}}");
    assert_null(plan_world_step(plan, "remove.AGENTESE")->undo);
    plan_destroy(plan);
}

/* What servers refuse in a mirror comes back with the writes. */
static void what_no_mirror_may_have_moves_along(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],"
                      "\"allow_atomic\":true,\"republish\":{\"dest\":\"re.>\"},"
                      "\"allow_batched\":false}");
    struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    const char *body = plan_world_step(plan, "promote.AGENTESE")->body;
    assert_non_null(strstr(body, "\"allow_atomic\":true,\"republish\":{\"dest\":\"re.>\"}}"));
    assert_null(strstr(body, "allow_batched"));
    body = plan_world_step(plan, "mirror.AGENTESE")->body;
    assert_string_equal(body, "{\"name\":\"AGENTESE\",\"mirror\":{\"name\":\"AGENTESE_MIRROR\"}}");
    plan_destroy(plan);
}

/* A mirror need not have them. Publishers with a TTL, and who purges a key, would be refused behind the move. */
static void what_publishers_may_do_moves_along(void **state)
{
    static const char *const copies[] = {"", ",\"deny_purge\":true"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        char raw[160];
        (void)snprintf(raw, sizeof(raw),
                       "{\"name\":\"AGENTESE_MIRROR\",\"mirror\":{\"name\":\"AGENTESE\"}%s}",
                       copies[i]);
        plan_world_begin("2.15.2", 7);
        plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>",
                          "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],"
                          "\"allow_msg_ttl\":true,\"allow_rollup_hdrs\":true}");
        plan_world_config("AGENTESE_MIRROR", "rg2-n1", "AGENTESE", NULL, raw);
        struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
        const char *body = plan_world_step(plan, "promote.AGENTESE")->body;
        assert_non_null(strstr(body, "\"allow_msg_ttl\":true"));
        assert_int_equal(strstr(body, "allow_rollup_hdrs") != NULL, i == 0);
        body = plan_world_step(plan, "mirror.AGENTESE")->body;
        assert_non_null(strstr(body, "\"allow_msg_ttl\":true,\"allow_rollup_hdrs\":true"));
        plan_destroy(plan);
        world_end(&world);
    }
    plan_world_begin("2.15.2", 7);
}

static void what_a_mirror_cannot_go_on_with_stays(void **state)
{
    static const char *const members[] = {
        "\"sources\":[{\"name\":\"A\"}]", "\"allow_msg_counter\":true",
        "\"retention\":\"workqueue\"", "\"retention\":\"interest\""};
    (void)state;
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        char raw[160];
        (void)snprintf(raw, sizeof(raw), "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],%s}",
                       members[i]);
        plan_world_begin("2.15.2", 7);
        plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>", raw);
        struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
        assert_non_null(plan->streams[0].lack);
        assert_int_equal(plan_find_step(plan, "fence.AGENTESE"), SIZE_MAX);
        assert_int_not_equal(plan_find_step(plan, "fence.EVENTS"), SIZE_MAX);
        plan_destroy(plan);
        world_end(&world);
    }
    plan_world_begin("2.15.2", 7);
}

static bool can_switch_over(const char *origin, const char *mirror, bool is_named)
{
    const struct plan_consumer lists[] = {ASKED("COPY"), ASKED("KV_B"), ASKED("KV_B_MIRROR"),
                                          ASKED("OBJ_B")};
    const struct plan_facts facts = {.consumers = lists, .consumer_count = 4};
    const struct plan_request request = {
        .verb = VERB_SWITCHOVER, .streams = &origin, .stream_count = is_named ? 1 : 0};
    plan_world_begin("2.15.2", 7);
    struct event events[] = {world_stream("APP", origin, 0, 10), world_stream("APP", mirror, 3, 10),
                             world_mirror("APP", mirror, origin, WORLD_MS)};
    for (size_t i = 0; i < 3; i++) {
        world_post(&world, &events[i]);
    }
    plan_world_config(origin, "rg1-n1", NULL, "$KV.B.>", "{\"subjects\":[\"$KV.B.>\"]}");
    plan_world_config(mirror, "rg2-n1", origin, NULL, "{\"mirror\":{}}");
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    const char *lack = plan_find_stream(plan, "APP", origin)->lack;
    if (lack != NULL && strstr(lack, "it is a bucket") == NULL) {
        fail_msg("%s: %s", origin, lack);
    }
    plan_destroy(plan);
    world_end(&world);
    return lack == NULL;
}

static void a_bucket_loses_its_name_only_on_request(void **)
{
    assert_false(can_switch_over("KV_B", "KV_B_MIRROR", false));
    assert_false(can_switch_over("OBJ_B", "COPY", false));
    assert_true(can_switch_over("KV_B", "KV_B_MIRROR", true));
    assert_true(can_switch_over("KV_B_MIRROR", "KV_B", false));
}

static void nothing_comes_home_that_never_left(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_FAILBACK, NULL);
    assert_string_equal(plan->lack,
                        "no stream of rg1 was failed over to rg2: there is nothing to fail back");
    plan_destroy(plan);
}

/* Its mirror is one still, and another stream copies that. */
static void one_that_was_taken_over_by_sources_is_not_forgotten(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = "rg2-n1",
                                              .cluster = "rg2",
                                              .account = "APP",
                                              .stream = "EVENTS_MIRROR_DR",
                                              .subjects = "events.*",
                                              .sources = "[{\"name\":\"EVENTS_MIRROR\"}]",
                                              .raw = "{\"name\":\"EVENTS_MIRROR_DR\"}"}};
    world_post(&world, &event);
    struct plan *plan = plan_world_make(VERB_FAILBACK, NULL);
    assert_int_equal(plan->stream_count, 1);
    assert_string_equal(plan->streams[0].origin, "EVENTS");
    assert_non_null(strstr(plan->streams[0].lack, "EVENTS_MIRROR_DR sources the mirror"));
    assert_int_equal(plan->step_count, 0);
    plan_destroy(plan);
}

static const char *lack_of_return(const char *heir)
{
    static char text[256];
    const struct plan_original config = {"APP", "AGENTESE_MIRROR", heir, NULL};
    const struct plan_facts facts = {.configs = &config, .config_count = 1};
    struct plan *plan = plan_world_make(VERB_DEMOTE, &facts);
    const char *lack = plan->streams[0].lack;
    (void)snprintf(text, sizeof(text), "%s", lack != NULL ? lack : "");
    assert_int_equal(plan_find_step(plan, "remove.AGENTESE") == SIZE_MAX, lack != NULL);
    plan_destroy(plan);
    return text;
}

/* It is deleted on the way home: what nobody else has would be gone. */
static void what_a_successor_never_kept_is_not_deleted(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", HEIR);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    const char *less = "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"],"
                       "\"max_age\":604800000000000}";
    assert_string_equal(lack_of_return(less), ""); /* nothing is as old yet */
    struct event event = world_stream("APP", "AGENTESE_MIRROR", 3, 2000);
    event.u.stream.first_seq = 500;
    world_post(&world, &event);
    assert_non_null(strstr(lack_of_return(less), "has smaller limits"));
    assert_string_equal(lack_of_return(HEIR), ""); /* it drops what the origin would drop */
}

/* A third region's mirror has the tail under numbers that its successor gave to other messages. */
static void a_mirror_that_has_the_tail_would_go_on_wrong(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct event event = world_stream("APP", "THIRD", 6, 900);
    world_post(&world, &event);
    event = world_mirror("APP", "THIRD", "AGENTESE", 0);
    world_post(&world, &event);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", HEIR);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    assert_string_equal(lack_of_return(HEIR), "");
    event = world_stream("APP", "THIRD", 6, 1050);
    world_post(&world, &event);
    assert_non_null(
        strstr(lack_of_return(HEIR), "its mirror THIRD is ahead of the promoted stream"));
}

static void no_three_streams_follow_each_other(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    const struct plan_request request = {
        .verb = VERB_SWITCHOVER, .from = "rg1", .to = "rg2", .recipe = RECIPE_SOURCES};
    const struct plan_facts facts = {0};
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_int_equal(plan->step_count, 0);
    assert_non_null(strstr(plan->streams[0].lack, "replication cycle"));
    plan_destroy(plan);
}

/* One plan: what it had goes over, it becomes a mirror, and takes the writes again. */
static void an_origin_that_would_drop_messages_does_not_become_a_mirror(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", HEIR);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>",
                      "{\"subjects\":[\"_FENCED.AGENTESE.>\"],\"max_msgs\":2000}");
    struct event event = world_stream("APP", "AGENTESE_MIRROR", 3, 2000);
    event.u.stream.msgs = 2000;
    world_post(&world, &event);
    assert_string_equal(lack_of_return(HEIR), "");
    event.u.stream.msgs = 2001;
    world_post(&world, &event);
    assert_non_null(strstr(lack_of_return(HEIR), "holds more than its own limits allow"));
}

static void a_promoted_mirror_acknowledges_if_its_origin_did(void **state)
{
    static const char mirror[] = "{\"mirror\":{\"name\":\"AGENTESE\"},\"no_ack\":true}";
    struct strbuf renewed;
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", "AGENTESE", NULL, mirror);
    struct plan *plan = plan_world_make(VERB_SWITCHOVER, &plan_world_told);
    const char *body = plan_world_step(plan, "promote.AGENTESE")->body;
    assert_null(strstr(body, "no_ack"));
    strbuf_init(&renewed, alloc_heap());
    assert_int_equal(plan_renew(mirror, strlen(mirror), body, strlen(body), &renewed, NULL), ST_OK);
    assert_null(strstr(renewed.text, "no_ack"));
    strbuf_destroy(&renewed);
    plan_destroy(plan);
}

static void before_2_12_a_stream_in_memory_can_only_be_demoted(void **state)
{
    (void)state;
    plan_world_begin("2.10.27", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", HEIR);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>",
                      "{\"subjects\":[\"_FENCED.AGENTESE.>\"],\"storage\":\"memory\"}");
    const struct plan_original config = {"APP", "AGENTESE_MIRROR", HEIR, NULL};
    struct plan_facts facts = plan_world_told;
    facts.configs = &config;
    facts.config_count = 1;
    struct plan *plan = plan_world_make(VERB_FAILBACK, &facts);
    assert_non_null(strstr(plan->streams[0].lack, "stored in memory"));
    plan_destroy(plan);
    assert_string_equal(lack_of_return(HEIR), "");
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>",
                      "{\"subjects\":[\"_FENCED.AGENTESE.>\"],\"allow_msg_schedules\":true}");
    assert_non_null(strstr(lack_of_return(HEIR), "message schedules"));
}

static void from_2_15_on_a_demote_saves_a_stream_in_memory_too(void **state)
{
    static const char *const versions[] = {"2.14.7", "2.15.2"};
    const struct plan_original config = {"APP", "AGENTESE_MIRROR", HEIR, NULL};
    const struct plan_facts facts = {.configs = &config, .config_count = 1};
    for (size_t i = 0; i < 2; i++) {
        plan_world_begin(versions[i], 7);
        plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", HEIR);
        plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>",
                          "{\"subjects\":[\"_FENCED.AGENTESE.>\"],\"storage\":\"memory\"}");
        struct plan *plan = plan_world_make(VERB_DEMOTE, &facts);
        assert_non_null(strstr(plan_world_ids(plan), "remove.AGENTESE"));
        assert_int_equal(strstr(plan_world_ids(plan), "snapshot.") != NULL, i == 1);
        plan_destroy(plan);
        (void)plan_world_end(state);
    }
}

static void a_fenced_origin_comes_home(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", HEIR);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    struct plan *plan = plan_world_make(VERB_FAILBACK, NULL);
    assert_true(plan->streams[0].is_unread); /* nobody keeps a successor's config: it is asked */
    plan_destroy(plan);
    const struct plan_original heir = {"APP", "AGENTESE_MIRROR", HEIR, NULL};
    struct plan_facts facts = plan_world_told;
    facts.configs = &heir;
    facts.config_count = 1;
    plan = plan_world_make(VERB_FAILBACK, &facts);
    assert_int_equal(plan->stream_count, 1);
    assert_non_null(strstr(plan_world_ids(plan),
                           "snapshot.AGENTESE prove.AGENTESE remove.AGENTESE mirror.AGENTESE "
                           "fence.AGENTESE_MIRROR drain.AGENTESE_MIRROR promote.AGENTESE_MIRROR"));
    assert_non_null(strstr(plan_world_ids(plan), "verify.AGENTESE_MIRROR prove.AGENTESE_MIRROR "
                                                 "remove.AGENTESE_MIRROR mirror.AGENTESE_MIRROR"));
    assert_string_equal(plan_world_step(plan, "snapshot.AGENTESE")->region, "rg1");
    assert_string_equal(plan_world_step(plan, "remove.AGENTESE")->values[0].name,
                        PLAN_SUCCESSOR_SEQ);
    assert_int_equal(plan_world_step(plan, "remove.AGENTESE_MIRROR")->value_count, 0);
    const struct plan_step *step = plan_world_step(plan, "promote.AGENTESE_MIRROR");
    assert_string_equal(step->stream, "AGENTESE");
    assert_string_equal(step->subject, "$JS.API.STREAM.UPDATE.AGENTESE");
    assert_non_null(strstr(step->body, "\"subjects\":[\"agentese.>\"]"));
    assert_non_null(strstr(step->body, "\"allow_atomic\":true"));
    step = plan_world_step(plan, "mirror.AGENTESE_MIRROR");
    assert_string_equal(step->body, "{\"name\":\"AGENTESE_MIRROR\",\"storage\":\"file\","
                                    "\"placement\":{\"cluster\":\"rg2\"},"
                                    "\"mirror\":{\"name\":\"AGENTESE\"}}");
    plan_destroy(plan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(what_publishers_may_do_moves_along, plan_world_end),
        cmocka_unit_test_teardown(each_stream_is_without_a_writer_for_itself, plan_world_end),
        cmocka_unit_test_teardown(a_switchover_loses_nothing, plan_world_end),
        cmocka_unit_test_teardown(below_2_12_a_drained_mirror_is_saved, plan_world_end),
        cmocka_unit_test_teardown(a_consumer_of_a_living_stream_is_asked_where_it_is,
                                  plan_world_end),
        cmocka_unit_test_teardown(an_old_origin_mirrors_its_successor, plan_world_end),
        cmocka_unit_test_teardown(what_no_mirror_may_have_moves_along, plan_world_end),
        cmocka_unit_test_teardown(what_a_mirror_cannot_go_on_with_stays, plan_world_end),
        cmocka_unit_test(a_bucket_loses_its_name_only_on_request),
        cmocka_unit_test(from_2_15_on_a_demote_saves_a_stream_in_memory_too),
        cmocka_unit_test_teardown(before_2_12_a_stream_in_memory_can_only_be_demoted,
                                  plan_world_end),
        cmocka_unit_test_teardown(a_promoted_mirror_acknowledges_if_its_origin_did, plan_world_end),
        cmocka_unit_test_teardown(an_origin_that_would_drop_messages_does_not_become_a_mirror,
                                  plan_world_end),
        cmocka_unit_test_teardown(a_fenced_origin_comes_home, plan_world_end),
        cmocka_unit_test_teardown(what_a_successor_never_kept_is_not_deleted, plan_world_end),
        cmocka_unit_test_teardown(a_mirror_that_has_the_tail_would_go_on_wrong, plan_world_end),
        cmocka_unit_test_teardown(no_three_streams_follow_each_other, plan_world_end),
        cmocka_unit_test_teardown(nothing_comes_home_that_never_left, plan_world_end),
        cmocka_unit_test_teardown(one_that_was_taken_over_by_sources_is_not_forgotten,
                                  plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

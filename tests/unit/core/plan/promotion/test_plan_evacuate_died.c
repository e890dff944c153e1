/*
 * test_plan_evacuate_died.c - a failover finishes an evacuation whose region has died with the meta quorum.
 *
 * Without a meta leader, only the streams that run in the standby respond.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/tail_record.h"
#include "support/core/plan_world.h"

#define SILENT ((struct move_side){MOVE_SILENT, NULL, NULL})
#define IN_STANDBY(config) ((struct move_side){MOVE_PRESENT, config, "rg2"})
#define WRITER IN_STANDBY("{\"subjects\":[\"agentese.>\"]}")

static struct plan *plan;
static struct strbuf record;

static void make(enum plan_verb verb, const struct plan_facts *facts)
{
    const char *const streams[] = {"AGENTESE"};
    const struct plan_request request = {.verb = verb,
                                         .keeps_names = true,
                                         .max_sequence_gap = 1000000,
                                         .streams = streams,
                                         .stream_count = 1};
    plan_destroy(plan);
    plan = plan_make(world.model, facts, &request, alloc_heap());
    assert_false(plan->has_failed);
    assert_int_equal(plan->stream_count, 1);
}

static int begin(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 6);
    make(VERB_EVACUATE, &plan_world_told);
    strbuf_init(&record, alloc_heap());
    strbuf_put(&record, plan->streams[0].record);
    plan_world_consumer("tasks", 1200, 1200, "{\"durable_name\":\"tasks\"}");
    plan_world_kill(false);
    for (unsigned i = 3; i < 6; i++) {
        world_post(&world, &(struct event){.type = EVT_STREAMS,
                                           .u.streams = {.server = world_server_name(i),
                                                         .cluster = "rg2",
                                                         .is_complete = true}});
    }
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    strbuf_destroy(&record);
    return plan_world_end(state);
}

static const struct plan_stream *fail_over(struct move_side origin, struct move_side mirror)
{
    struct plan_move move = {.record = record.text, .stream = origin, .mirror = mirror};
    struct plan_facts facts = plan_world_told;
    assert_true(move_read_head(json_span_buf(&record), &move.head));
    facts.moves = (struct plan_moves){.rows = &move, .count = 1};
    make(VERB_FAILOVER, &facts);
    return &plan->streams[0];
}

static bool has_step(const char *id)
{
    return plan_find_step(plan, id) != SIZE_MAX;
}

static void a_promoted_stream_gets_its_name(void **state)
{
    (void)state;
    assert_null(fail_over(SILENT, WRITER)->lack);
    assert_true(has_step("rescue") && has_step("erase.AGENTESE") && has_step("mirror.AGENTESE"));
    assert_false(has_step("promote.AGENTESE"));
    /* The rescue may let through a create that the evacuation has sent. */
    assert_non_null(plan_step_value(plan_world_step(plan, "erase.AGENTESE"), "may_be_recreated"));
}

static uint64_t planned_floor(const char *consumer)
{
    for (const struct plan_step *step = plan->steps; step < plan->steps + plan->step_count;
         step++) {
        if (step->kind == DO_ADOPT && step->consumer != NULL &&
            strcmp(step->consumer, consumer) == 0) {
            return json_u64(json_span_text(plan_step_value(step, "ack_seq")), "");
        }
    }
    return UINT64_MAX;
}

static struct tail_record planned_tail(void)
{
    struct tail_record tail;
    const struct plan_step *step = plan_world_step(plan, "mirror.AGENTESE_MIRROR");
    assert_true(tail_record_parse(json_span_text(plan_step_value(step, PLAN_TAIL_RECORD)), &tail));
    return tail;
}

#define DRAINED_TO(seq)                                                                            \
    IN_STANDBY("{\"subjects\":[\"agentese.>\"],\"metadata\":{\"farshore.mirrored_seq\":\"" #seq    \
               "\"}}")

/* The evacuation's plan had the mirror at 1040, and the consumer tasks at 700. */
static void what_was_drained_or_acknowledged_since_the_plan_does_not_come_again(void **state)
{
    (void)state;
    assert_null(fail_over(SILENT, DRAINED_TO(1300))->lack);
    assert_int_equal(planned_tail().after_seq, 1300);
    assert_int_equal(planned_tail().lost_at_least, 0);
    assert_int_equal(planned_floor("tasks"), 1200);

    /* Later sequences than the drain's name other messages in the promoted stream. */
    assert_null(fail_over(SILENT, DRAINED_TO(1100))->lack);
    assert_int_equal(planned_floor("tasks"), 1100);

    assert_null(fail_over(SILENT, WRITER)->lack);
    assert_int_equal(planned_tail().after_seq, 1040);
    assert_int_equal(planned_floor("tasks"), 700);
}

static void a_filled_mirror_is_promoted_after_a_new_fence(void **state)
{
    (void)state;
    const struct move_side filled =
        IN_STANDBY("{\"subjects\":[\"_RESTORED.AGENTESE_MIRROR.fill.>\",\"agentese._FENCED_\"]}");
    assert_null(fail_over(SILENT, filled)->lack);
    assert_true(has_step("fence.AGENTESE") && has_step("promote.AGENTESE"));
}

static void a_renamed_stream_gets_its_mirror(void **state)
{
    (void)state;
    /* The model still has the interim stream, which may only lack a leader. */
    assert_non_null(fail_over(WRITER, SILENT)->lack);
    struct stream_row *rows = world.model->streams;
    rows[model_find_stream(world.model, "APP", "AGENTESE_MIRROR")].gone_mono_ns = 1;
    assert_null(fail_over(WRITER, SILENT)->lack);
    assert_true(has_step("mirror.AGENTESE_MIRROR"));
    assert_false(has_step("erase.AGENTESE") || has_step("remove.AGENTESE_MIRROR"));
}

static void a_silent_stream_of_the_standby_is_not_the_origin(void **state)
{
    (void)state;
    struct stream_row *rows = world.model->streams;
    rows[model_find_stream(world.model, "APP", "AGENTESE")].region =
        model_find_region(world.model, "rg2");
    assert_non_null(strstr(fail_over(SILENT, WRITER)->lack, "AGENTESE does not respond"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_promoted_stream_gets_its_name),
        TEST(what_was_drained_or_acknowledged_since_the_plan_does_not_come_again),
        TEST(a_filled_mirror_is_promoted_after_a_new_fence),
        TEST(a_renamed_stream_gets_its_mirror),
        TEST(a_silent_stream_of_the_standby_is_not_the_origin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

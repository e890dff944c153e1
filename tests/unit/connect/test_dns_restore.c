/*
 * test_dns_restore.c - which earlier state a flip restores, by the history of flips.
 *
 * The driver's detail is {"v":VALUE,"s":SETTING}. A plain flip resets the setting to 0, as weights are lost.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "actions/steps/dns/flip_changes.h"
#include "connect/dns_records_impl.h"
#include "farshore/actions/flip_history.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/permission.h"
#include "providers/provider_impl.h"

#define NAME "api.example.org."
enum {
    A,
    B,
    C,
    REGIONS
};

static const char *const addresses[] = {"192.0.2.10", "198.51.100.10", "203.0.113.10",
                                        "203.0.113.11"};

static struct {
    struct provider *provider;
    struct flip_history history;
    struct plan_target targets[REGIONS];
    struct plan_restore restores[REGIONS];
    int region;
    char detail[160];
    const char *how;
    unsigned runs;
    bool is_local;
} world;

static void print_detail(char out[160], const char *value, int setting)
{
    (void)snprintf(out, 160, "{\"v\":\"%s\",\"s\":%d}", value, setting);
}

static enum fs_status print(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err)
{
    char plain[160];
    (void)provider;
    (void)count;
    (void)note;
    if (strstr(changes->after.detail, "damaged") != NULL) {
        return err_set(err, ST_INVALID, "damaged");
    }
    print_detail(plain, changes->after.values[0], 0);
    strbuf_put(out, text_equal(changes->after.detail, changes->before.detail)
                        ? plain
                        : changes->after.detail);
    return ST_OK;
}

static const struct provider_driver driver = {.traits = {.type = "fake"}, .print = print};

static void edit(int setting)
{
    print_detail(world.detail, addresses[world.region], setting);
}

static int begin(void **state)
{
    static const char *const regions[] = {"rg1", "rg2", "rg3"};
    const struct provider_options options = {.name = "main", .type = "fake"};
    (void)state;
    memset(&world, 0, sizeof(world));
    for (int i = 0; i < REGIONS; i++) {
        world.targets[i] = (struct plan_target){regions[i], &addresses[i], 1};
    }
    world.how = "weighted";
    edit(90);
    return provider_open_driver(&world.provider, &driver, &options, NULL) == ST_OK ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    flip_history_free(&world.history);
    provider_close(world.provider);
    return 0;
}

static const struct plan_restore *decide(int to)
{
    const struct plan_record record = {.name = NAME,
                                       .type = "A",
                                       .provider = "main",
                                       .targets = world.targets,
                                       .target_count = REGIONS,
                                       .values = &addresses[world.region],
                                       .value_count = 1,
                                       .ttl_s = 60,
                                       .how = world.how,
                                       .detail = world.detail};
    memset(world.restores, 0, sizeof(world.restores));
    dns_restore_decide(world.provider, &world.history, world.is_local, &record, world.restores);
    return &world.restores[to];
}

static struct record_set set_of(int region, const char *detail)
{
    return (struct record_set){.name = NAME,
                               .type = "A",
                               .ttl_s = 60,
                               .values = &addresses[region],
                               .value_count = 1,
                               .detail = detail};
}

/* Through the stored form, as between two machines. */
static void store(void)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    flip_history_print(&world.history, &text);
    flip_history_free(&world.history);
    flip_history_add(&world.history, json_span_buf(&text));
    strbuf_destroy(&text);
}

enum flip_end {
    FINISHED,
    INTERRUPTED,
    REFUSED
};

/* Runs are named R1, R2 and so on. */
static void flip(int to, enum flip_end how)
{
    char run[16], digest[FLIP_DIGEST_BYTES];
    struct strbuf text;
    struct record_change change = {set_of(world.region, world.detail),
                                   set_of(to, decide(to)->detail)};
    (void)snprintf(run, sizeof(run), "R%u", ++world.runs);
    strbuf_init(&text, alloc_heap());
    flip_changes_print(&(struct flip_changes){.rows = &change, .provider = "main"}, 1, run,
                       world.runs, &text);
    flip_history_add(&world.history, json_span_buf(&text));
    strbuf_destroy(&text);
    if (how != REFUSED) {
        world.region = to;
        edit(0);
        if (change.after.detail != NULL) {
            text_copy(world.detail, sizeof(world.detail), change.after.detail);
        }
    }
    if (how == FINISHED) {
        const struct record_set result = set_of(to, world.detail);
        flip_digest(&result, digest);
        world.history.entries[world.history.count - 1].result = digest;
    }
    store();
}

static int setting(void)
{
    return (int)json_u64(json_span_text(world.detail), "s");
}

static void assert_says(const struct plan_restore *restore, const char *part)
{
    if (strstr(restore->text, part) == NULL) {
        fail_msg("it says: %s", restore->text);
    }
}

static void a_flip_back_restores_the_set_again_and_again(void **state)
{
    (void)state;
    flip(B, FINISHED);
    assert_string_equal(decide(A)->run, "R1");
    assert_string_equal(decide(A)->text, "restores the weights from before run R1");
    assert_false(decide(A)->is_warning);
    for (int i = 0; i < 2 * FLIP_HISTORY_DEPTH; i++) {
        flip(A, FINISHED);
        assert_int_equal(setting(), 90);
        flip(B, FINISHED);
    }
    assert_int_equal(world.history.count, FLIP_HISTORY_DEPTH);
}

static void nothing_is_said_where_only_the_values_differ(void **state)
{
    (void)state;
    edit(0);
    flip(B, FINISHED);
    assert_null(decide(A)->run);
    assert_string_equal(decide(A)->text, "");
}

static void an_edit_since_the_flip_is_not_undone(void **state)
{
    (void)state;
    flip(B, FINISHED);
    edit(70);
    assert_null(decide(A)->run);
    assert_true(decide(A)->is_warning);
    assert_says(decide(A),
                "weights from before run R1 are NOT restored, because the record was changed");
    flip(A, FINISHED);
    flip(B, FINISHED);
    assert_int_equal(setting(), 70);
}

static void a_round_through_three_regions_restores_the_first(void **state)
{
    (void)state;
    flip(B, FINISHED);
    flip(C, FINISHED);
    flip(A, FINISHED);
    assert_int_equal(setting(), 90);
}

static void an_edit_in_a_region_between_is_not_undone_either(void **state)
{
    (void)state;
    flip(B, FINISHED);
    edit(70);
    flip(C, FINISHED);
    assert_null(decide(A)->run);
    assert_says(decide(A), "NOT restored");
    assert_string_equal(decide(B)->run, "R2");
}

static void an_interrupted_flip_is_judged_by_its_request(void **state)
{
    (void)state;
    flip(B, INTERRUPTED);
    assert_string_equal(decide(A)->run, "R1");
    assert_false(decide(A)->is_warning);
    edit(70);
    assert_null(decide(A)->run);
    assert_says(decide(A), "may have been changed since");
}

static void a_note_in_the_detail_allows_a_restore_with_a_warning(void **state)
{
    (void)state;
    flip(B, INTERRUPTED);
    strcpy(world.detail, "{\"comment\":\"farshore R1 epoch=3\"}");
    assert_string_equal(decide(A)->run, "R1");
    assert_true(decide(A)->is_warning);
    assert_says(decide(A), "cannot be detected");
}

static void refused_flips_do_not_count(void **state)
{
    (void)state;
    flip(B, FINISHED);
    for (int i = 0; i < 2 * FLIP_HISTORY_DEPTH; i++) {
        flip(A, REFUSED);
    }
    assert_string_equal(decide(A)->run, "R1");
}

static void unknown_weights_are_said_where_they_matter(void **state)
{
    (void)state;
    world.targets[C].value_count = 2;
    assert_string_equal(decide(B)->text, "");
    assert_says(decide(C), "no earlier weights are known for rg3");
    world.how = "simple";
    assert_string_equal(decide(C)->text, "");
}

static void a_parked_target_stays_parked_and_a_new_one_is_served(void **state)
{
    (void)state;
    world.how = "simple";
    world.region = C;
    strcpy(world.detail, "{\"disabled\":[\"203.0.113.111\"]}");
    flip(B, FINISHED);
    world.targets[C].value_count = 2;
    assert_null(decide(C)->run);
    world.region = C;
    strcpy(world.detail, "{\"disabled\":[\"203.0.113.11\"]}");
    flip(B, FINISHED);
    assert_string_equal(decide(C)->run, "R2");
    assert_int_equal(decide(C)->value_count, 1);
}

static void a_value_that_is_no_target_any_more_is_never_restored(void **state)
{
    (void)state;
    flip(B, FINISHED);
    world.targets[A].values = &addresses[3];
    assert_null(decide(A)->run);
}

static void a_saved_copy_that_the_driver_rejects_is_not_restored(void **state)
{
    (void)state;
    strcpy(world.detail, "{\"damaged\":1}");
    flip(B, FINISHED);
    assert_null(decide(A)->run);
    assert_says(decide(A), "NOT restored");
}

/* As 0.1.0 wrote it: no value `flips`. */
static void a_flip_in_a_released_journal_is_restored(void **state)
{
    (void)state;
    struct journal_step step = {.plan = {.kind = DO_FLIP,
                                         .body =
                                             "{\"provider\":\"main\",\"records\":[{\"name\":\"" NAME
                                             "\",\"type\":\"A\",\"ttl_s\":60,"
                                             "\"before\":[\"192.0.2.10\"],\"after\":[\"198.51.100."
                                             "10\"]}],\"details\":{details}}",
                                         .values = {{"details", "[{\"s\":90}]"}},
                                         .value_count = 1}};
    const struct journal_state story = {.head = {.run = "OLD"}, .steps = &step, .step_count = 1};
    flip_history_add_run(&world.history, &story);
    assert_int_equal(world.history.count, 0); /* it sent nothing */
    step.sent = 1;
    flip_history_add_run(&world.history, &story);
    world.region = B;
    edit(0);
    assert_string_equal(decide(A)->detail, "{\"s\":90}");
    world.is_local = true;
    assert_says(decide(A), "FARSHORE_JOURNAL cannot be read");
}

/* Logins that `setup users` printed before there was a history may publish and get exactly these subjects. */
static void the_shared_history_needs_no_new_permission(void **state)
{
    (void)state;
    assert_true(permission_covers("farshore.journal.*", shared_subject(SHARED_KEY_DNS)));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(a_flip_back_restores_the_set_again_and_again),
        TEST(nothing_is_said_where_only_the_values_differ),
        TEST(an_edit_since_the_flip_is_not_undone),
        TEST(a_round_through_three_regions_restores_the_first),
        TEST(an_edit_in_a_region_between_is_not_undone_either),
        TEST(an_interrupted_flip_is_judged_by_its_request),
        TEST(a_note_in_the_detail_allows_a_restore_with_a_warning),
        TEST(refused_flips_do_not_count),
        TEST(unknown_weights_are_said_where_they_matter),
        TEST(a_parked_target_stays_parked_and_a_new_one_is_served),
        TEST(a_value_that_is_no_target_any_more_is_never_restored),
        TEST(a_saved_copy_that_the_driver_rejects_is_not_restored),
        TEST(a_flip_in_a_released_journal_is_restored),
        TEST(the_shared_history_needs_no_new_permission),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

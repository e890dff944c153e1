/*
 * test_setup_upgrade.c - which mirrors setup replaces, and the order of a replacement's steps.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/setup/setup_report.h"
#include "setup/upgrade_step.h"

/* JSON in these tests is written with ` for ". */
#define ORIGIN                                                                                     \
    "`name`:`A`,`subjects`:[`a`],`retention`:`limits`,`allow_direct`:true,`num_replicas`:2"
#define PLAIN "`name`:`A_MIRROR`,`retention`:`limits`,`num_replicas`:2,`mirror`:{`name`:`A`}"
#define QUIET_OF(name, replicas)                                                                   \
    "`name`:`" name "`,`retention`:`limits`,`num_replicas`:" #replicas                             \
    ",`mirror`:{`name`:`A`,`external`:{`api`:`$NRG.FARSHORE`}}"
#define QUIET QUIET_OF("A_MIRROR", 2)
#define COPY_WITH(replicas)                                                                        \
    QUIET_OF("FARSHORE_COPY_west_A", replicas) ",`metadata`:{`farshore.mirror`:`A_MIRROR`}"
#define COPY COPY_WITH(2)
#define MARK ",`metadata`:{`farshore.auto`:`true`}"
#define CREATED "`created`:`2026-01-01T00:00:00Z`"
#define LINKED "`mirror`:{`active`:1000,`lag`:0}," CREATED

static struct setup_facts facts;
static struct setup_upgrades upgrades;
static const char *adopted; /* by --adopt */
static char texts[16][1024];
static size_t text_count;

/* The STREAM.INFO of a stream with the messages from `first` to `last`. */
static struct stream_info info_of(const char *region, const char *config, unsigned first,
                                  unsigned last, const char *more)
{
    char *text = texts[text_count++ % ARRAY_COUNT(texts)];
    (void)snprintf(
        text, sizeof(texts[0]),
        "{`config`:{%s},`cluster`:{`name`:`%s`,`leader`:`n`,`replicas`:[{`current`:true}]},"
        "`state`:{`messages`:%u,`bytes`:9,`first_seq`:%u,`last_seq`:%u,`first_ts`:`2026-01-02T00:"
        "00:00Z`},%s}",
        config, region, last + 1 - first, first, last, more);
    for (char *at = strchr(text, '`'); at != NULL; at = strchr(at, '`')) {
        *at = '"';
    }
    return stream_info_of(json_span_text(text));
}

static void add_stream(const char *region, const char *config)
{
    char page[1100];
    (void)snprintf(page, sizeof(page), "{\"streams\":[%s]}",
                   info_of(region, config, 1, 9, LINKED).raw.text);
    assert_int_equal(setup_take_page(&facts, facts.accounts, json_span_text(page)), 1);
    setup_facts_settle(&facts);
}

static int begin(void **state)
{
    (void)state;
    facts = (struct setup_facts){.primary = "east",
                                 .standby = "west",
                                 .lowest_version = "2.15.3",
                                 .highest_version = "2.15.3"};
    ready_facts_begin(&facts.inventory, alloc_heap());
    setup_account_of(&facts, "APP")->has_quiet_import = TRI_YES;
    add_stream("east", ORIGIN);
    adopted = "APP/A_MIRROR";
    return 0;
}

static int end(void **state)
{
    (void)state;
    free(upgrades.rows);
    upgrades = (struct setup_upgrades){0};
    setup_facts_end(&facts);
    return 0;
}

/* The only row; NULL if there is none. */
static const struct setup_upgrade *find(const char *archive)
{
    free(upgrades.rows);
    assert_true(setup_upgrades_find(
        &facts, &(struct config_list){(void *)&archive, archive != NULL}, &(struct config_list){0},
        &(struct config_list){(void *)&adopted, 1}, &upgrades));
    assert_true(upgrades.count <= 1);
    return upgrades.count > 0 ? upgrades.rows : NULL;
}

static void a_plain_mirror_is_replaced_only_if_a_quiet_one_is_possible_and_wanted(void **state)
{
    (void)state;
    const char *listed = "APP/A";
    add_stream("west", PLAIN);
    assert_true(setup_upgrade_replaces(find(NULL)) && upgrades.rows->is_quiet);
    assert_null(find("APP/A_*"));
    facts.read_from_mirrors = (struct config_list){(void *)&listed, 1};
    assert_false(setup_upgrade_replaces(find(NULL)));
    facts.read_from_mirrors.count = 0;
    facts.accounts->has_quiet_import = TRI_UNKNOWN;
    assert_false(setup_upgrade_replaces(find(NULL)));
    assert_int_equal(upgrades.rows->state, SETUP_MIRROR_MISSING); /* it gets the mark */
    strcpy(facts.lowest_version, "2.14.9");
    assert_null(find(NULL));
}

static void an_unmarked_mirror_is_changed_only_if_it_is_adopted(void **state)
{
    static const char *const kinds[] = {PLAIN, QUIET}; /* to be replaced, and to be marked */
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        add_stream("west", kinds[i]);
        assert_int_equal(find(NULL)->state, SETUP_MIRROR_MISSING);
        assert_string_not_equal(upgrades.rows->why, ""); /* so it is listed by name */
        adopted = "APP/B_MIRROR";
        assert_int_equal(find(NULL)->state, SETUP_MIRROR_SKIPPED);
        assert_int_equal(upgrades.unadopted, 1);
        (void)end(state);
        (void)begin(state);
    }
}

static void a_quiet_mirror_is_replaced_only_for_the_teams_reads(void **state)
{
    (void)state;
    const char *listed = "APP/A";
    add_stream("west", QUIET MARK);
    facts.accounts->has_quiet_import = TRI_NO;
    assert_null(find(NULL));
    facts.read_from_mirrors = (struct config_list){(void *)&listed, 1};
    assert_true(setup_upgrade_replaces(find(NULL)) && !upgrades.rows->is_quiet);
}

static void a_teams_own_kind_and_a_mirror_in_use_stay(void **state)
{
    static const struct {
        const char *mirror, *other, *why;
    } cases[] = {
        {"`name`:`A_MIRROR`,`mirror`:{`name`:`A`,`filter_subject`:`a`}", NULL, "a part"},
        {"`name`:`A_MIRROR`,`mirror`:{`name`:`A`,`opt_start_seq`:5}", NULL, "a part"},
        {PLAIN ",`republish`:{`dest`:`b`}", NULL, "settings"},
        {PLAIN ",`metadata`:{`farshore.home`:`{}`}", NULL, "failed over"},
        {PLAIN, "`name`:`B`,`sources`:[{`name`:`C`},{`name`:`A_MIRROR`}]", "sources it"},
        {PLAIN, "`name`:`B`,`mirror`:{`name`:`A_MIRROR`}", "mirrors or"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        add_stream("west", cases[i].mirror);
        if (cases[i].other != NULL) {
            add_stream("west", cases[i].other);
        }
        assert_int_equal(find(NULL)->state, SETUP_MIRROR_SKIPPED);
        assert_non_null(strstr(upgrades.rows->why, cases[i].why));
        (void)end(state);
        (void)begin(state);
    }
}

static void a_queues_mirror_yields_to_a_copy_whatever_its_name_and_place(void **)
{
    add_stream("west", "`name`:`Q`,`subjects`:[`q`],`retention`:`interest`,`allow_direct`:true");
    add_stream("west", "`name`:`SPARE`,`retention`:`limits`,`mirror`:{`name`:`Q`},"
                       "`metadata`:{`farshore.auto`:`true`,`farshore.home`:`{}`}");
    facts.copies_queues = true;
    assert_true(setup_upgrade_replaces(find(NULL)) && upgrades.rows->yields_to_copy);
    assert_string_equal(upgrades.rows->name, "SPARE");
    assert_string_equal(upgrades.rows->copy, "Q_COPY");
    assert_string_equal(upgrades.rows->region, "west");
    facts.moves = "[{\"move\":{\"account_key\":\"APP\",\"stream\":\"Q\"}}]";
    assert_int_equal(find(NULL)->state, SETUP_MIRROR_SKIPPED);
}

static void without_kept_names_a_queue_gets_a_mirror_only_if_its_owner_accepts_one(void **)
{
    add_stream("east", "`name`:`Q`,`subjects`:[`q`],`retention`:`interest`");
    add_stream("east", "`name`:`R`,`subjects`:[`r`],`retention`:`interest`,`metadata`:{`farshore."
                       "mirror`:`always`}");
    const char *why =
        setup_mirror_obstacle(&facts, ready_find_stream(&facts.inventory, "APP", "Q"));
    assert_non_null(strstr(why, "failover.keep_names"));
    assert_null(setup_mirror_obstacle(&facts, ready_find_stream(&facts.inventory, "APP", "R")));
}

static void a_copy_without_its_mirror_is_continued(void **state)
{
    (void)state;
    add_stream("west", COPY);
    assert_true(setup_upgrade_replaces(find(NULL)) && upgrades.rows->is_begun);
    facts.moves = "[{\"move\":{\"account_key\":\"APP\",\"stream\":\"A\"}}]";
    assert_int_equal(find(NULL)->state, SETUP_MIRROR_SKIPPED);
}

static void expect_step(const struct upgrade_streams *now, enum upgrade_action action,
                        bool is_of_copy)
{
    const struct upgrade_step step = upgrade_next_step(upgrades.rows, now);
    assert_int_equal(step.action, action);
    assert_int_equal(step.is_of_copy, is_of_copy);
}

static void a_stream_is_deleted_only_when_the_other_is_as_good(void **state)
{
    (void)state;
    add_stream("west", PLAIN);
    (void)find(NULL);
    struct upgrade_streams now = {.origin = info_of("east", ORIGIN, 3, 9, CREATED),
                                  .mirror = info_of("west", PLAIN, 1, 9, LINKED)};
    expect_step(&now, UPGRADE_CREATE, true);
    now.copy = info_of("west", COPY, 3, 8, LINKED);
    expect_step(&now, UPGRADE_WAIT, true);
    now.copy = info_of("west", COPY, 4, 9, LINKED);
    expect_step(&now, UPGRADE_WAIT, true);
    now.copy = info_of("west", COPY, 3, 9, "`mirror`:{`active`:-1}," CREATED);
    expect_step(&now, UPGRADE_WAIT, true);
    now.copy = info_of("west", COPY_WITH(1), 3, 9, LINKED);
    expect_step(&now, UPGRADE_ADD_REPLICAS, true);
    now.copy = info_of("west", COPY_WITH(3), 3, 9, LINKED);
    expect_step(&now, UPGRADE_WAIT, true);
    now.copy = info_of("west", COPY, 3, 9, LINKED);
    expect_step(&now, UPGRADE_DELETE, false);
    now.mirror = (struct stream_info){0};
    expect_step(&now, UPGRADE_CREATE, false);
    now.mirror = info_of("west", QUIET, 3, 5, LINKED);
    expect_step(&now, UPGRADE_WAIT, false);
    now.mirror = info_of("west", QUIET, 3, 9, LINKED);
    expect_step(&now, UPGRADE_DELETE, true);
    now.copy = (struct stream_info){0};
    expect_step(&now, UPGRADE_DONE, false);
}

#define LIMITED ",`discard`:`new`,`max_msgs`:9"

static void a_full_mirror_that_has_refused_messages_is_replaced_once(void **state)
{
    (void)state;
    add_stream("west", QUIET_OF("A_MIRROR", 1) LIMITED MARK);
    struct ready_stream *origin = &facts.inventory.streams[0];
    origin->config = info_of("east", ORIGIN LIMITED, 1, 9, CREATED).config.raw.text;
    assert_null(find(NULL));
    origin->last_seq = 12;
    assert_true(setup_upgrade_replaces(find(NULL)));
    struct upgrade_streams now = {
        .origin = info_of("east", ORIGIN LIMITED, 10, 12, CREATED),
        .mirror = info_of("west", QUIET_OF("A_MIRROR", 1) LIMITED, 1, 9, LINKED)};
    expect_step(&now, UPGRADE_CREATE, true);
    now.copy = info_of("west", COPY_WITH(1), 10, 12, LINKED);
    expect_step(&now, UPGRADE_DELETE, false);
    now.mirror = info_of("west", QUIET_OF("A_MIRROR", 1) LIMITED, 10, 12,
                         "`mirror`:{`active`:1000,`lag`:0},`created`:`2026-02-01T00:00:00Z`");
    expect_step(&now, UPGRADE_DELETE, true);
}

static void a_changed_origin_or_a_new_consumer_ends_the_replacement(void **state)
{
    (void)state;
    add_stream("west", PLAIN);
    (void)find(NULL);
    struct upgrade_streams now = {.origin = info_of("east", ORIGIN, 1, 8, CREATED),
                                  .mirror = info_of("west", PLAIN, 1, 9, LINKED)};
    expect_step(&now, UPGRADE_STOP, false);
    now.origin = info_of("east", ORIGIN, 1, 20, "`created`:`2026-02-01T00:00:00Z`");
    expect_step(&now, UPGRADE_STOP, false);
    now.origin = info_of("west", ORIGIN, 1, 9, CREATED);
    expect_step(&now, UPGRADE_STOP, false);
    now.origin = info_of("east", ORIGIN, 1, 9, CREATED);
    now.copy = info_of("west", COPY, 1, 9, LINKED);
    now.mirror.consumer_count = 1;
    expect_step(&now, UPGRADE_DELETE, true);
}

static void the_new_streams_keep_the_old_mirrors_settings(void **state)
{
    (void)state;
    struct strbuf copy, mirror;
    strbuf_init(&copy, alloc_heap());
    strbuf_init(&mirror, alloc_heap());
    add_stream("west", PLAIN);
    struct upgrade_streams now = {
        .origin = info_of("east", ORIGIN, 1, 9, CREATED),
        .mirror = info_of("west", PLAIN ",`max_bytes`:9007199254740993,`metadata`:{`team`:`x`}", 1,
                          9, LINKED)};
    assert_int_equal(upgrade_put_config(find(NULL), &now, true, &copy, NULL), ST_OK);
    assert_non_null(strstr(copy.text, "\"farshore.mirror\":\"A_MIRROR\""));
    now.copy.config = stream_config_of_text(copy.text);
    assert_int_equal(upgrade_put_config(upgrades.rows, &now, false, &mirror, NULL), ST_OK);
    const struct stream_config config = stream_config_of_text(mirror.text);
    assert_true(json_is_text(config.name, "", "A_MIRROR") && config.mirror.is_quiet &&
                config.allow_direct);
    assert_int_equal(config.max_bytes, UINT64_C(9007199254740993));
    assert_true(json_is_text(config.metadata, "team", "x"));
    assert_non_null(strstr(mirror.text, "farshore.auto"));
    assert_null(strstr(mirror.text, "farshore.mirror"));
    strbuf_destroy(&mirror);
    strbuf_destroy(&copy);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_plain_mirror_is_replaced_only_if_a_quiet_one_is_possible_and_wanted),
        TEST(an_unmarked_mirror_is_changed_only_if_it_is_adopted),
        TEST(a_quiet_mirror_is_replaced_only_for_the_teams_reads),
        TEST(a_teams_own_kind_and_a_mirror_in_use_stay),
        TEST(a_queues_mirror_yields_to_a_copy_whatever_its_name_and_place),
        TEST(without_kept_names_a_queue_gets_a_mirror_only_if_its_owner_accepts_one),
        TEST(a_copy_without_its_mirror_is_continued),
        TEST(a_stream_is_deleted_only_when_the_other_is_as_good),
        TEST(a_full_mirror_that_has_refused_messages_is_replaced_once),
        TEST(a_changed_origin_or_a_new_consumer_ends_the_replacement),
        TEST(the_new_streams_keep_the_old_mirrors_settings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

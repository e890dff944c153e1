/*
 * test_setup.c - from the servers' replies to the mirrors, report and advice of `farshore setup`.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/formats/auto_mark.h"
#include "farshore/setup/setup_advice.h"
#include "farshore/setup/setup_fit.h"
#include "farshore/setup/setup_nack.h"
#include "farshore/setup/setup_tail.h"
#include "farshore/setup/setup_warnings.h"

#define SYSTEM_KEY "ABJ7EGGVAPTNLWDVZPTJO2BR25CWDQ5EPUSAZRQZJXCJCO7GRLTYEWXJ"

static struct setup_state setup;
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

static void take(void (*decode)(struct setup_facts *facts, const char *reply, size_t length),
                 const char *reply)
{
    decode(&setup.facts, json(reply), strlen(reply));
}

/* A page with one entry, in the first account. */
static void take_page(const char *page)
{
    struct setup_account *account = &setup.facts.accounts[0];
    assert_int_equal(setup_take_page(&setup.facts, account, json_span_text(json(page))), 1);
    setup_facts_settle(&setup.facts);
}

static void add_stream_at(const char *region, unsigned last_seq, const char *members)
{
    char page[1024];
    (void)snprintf(page, sizeof(page),
                   "{`streams`:[{`config`:{%s},`cluster`:{`name`:`%s`},`state`:{`last_seq`:%u}}]}",
                   members, region, last_seq);
    take_page(page);
}

static void add_stream(const char *region, const char *members)
{
    add_stream_at(region, 0, members);
}

/* Two standby servers; the account "R&D's" has a login, and LOGS has none. */
static int begin(void **state)
{
    (void)state;
    setup =
        (struct setup_state){.facts = {.primary = "east", .standby = "west", .lock_region = "west"},
                             .wants_mirrors = true,
                             .tail_bytes = 2 << 20};
    ready_facts_begin(&setup.facts.inventory, alloc_heap());
    take(setup_take_jsz, "{`server`:{`name`:`w1`,`cluster`:`west`},`data`:{`account_details`:["
                         "{`name`:`R\\u0026D's`,`id`:`KEY`},"
                         "{`name`:`LOGS`,`id`:`LOGS`,`stream_detail`:[{`name`:`L`}]}]}}\n"
                         "{`server`:{`name`:`w2`,`cluster`:`west`},`data`:{}}\n"
                         "{`server`:{`name`:`w3`,`cluster`:`west`},`data`:{`disabled`:true}}\n");
    setup.facts.accounts[0].has_login = setup.facts.accounts[0].is_first = true;
    for (size_t i = 0; i < OWN_STREAM_COUNT; i++) {
        setup.own[i] =
            (struct own_stream_report){.state = OWN_EXISTS, .region = "west", .replicas = 2};
    }
    strbuf_init(&out, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    setup_mirrors_end(&setup.tails);
    setup_mirrors_end(&setup.mirrors);
    setup_facts_end(&setup.facts);
    strbuf_destroy(&out);
    return 0;
}

static void find_mirrors(void)
{
    const char *accepted[] = {"R&D's/CACHE*", "KEY/TEMP"};
    const struct config_list accept_loss = {accepted, 2};
    assert_true(setup_mirrors_find(&setup.facts, &accept_loss, &setup.mirrors));
    assert_true(
        setup_tails_find(&setup.facts, setup.wants_mirrors ? &setup.mirrors : NULL, &setup.tails));
    assert_int_equal(setup_fit(&setup, NULL), ST_OK);
    setup_report(&setup, &out);
}

static void give_consumers(const char *name, const char *list)
{
    struct setup_account *account = &setup.facts.accounts[0];
    for (size_t i = 0; i < account->stream_count; i++) {
        if (strcmp(account->streams[i].name, name) == 0) {
            account->streams[i].consumer_list = ready_text(&setup.facts.inventory, json(list));
        }
    }
}

static void expect_text(const char *text)
{
    if (strstr(out.text, text) == NULL) {
        fail_msg("no \"%s\" in:\n%s", text, out.text);
    }
}

static void a_mirror_keeps_limits_and_unknown_members_byte_for_byte(void **state)
{
    (void)state;
    add_stream("east", "`name`:`A`,`subjects`:[`a`],`max_age`:2592000000000000,`future`:1e3,"
                       "`num_replicas`:3,`placement`:{`tags`:[`ssd`]},`sources`:[{}],`first_seq`:9,"
                       "`duplicate_window`:5,`republish`:{`src`:`a`},`allow_atomic`:true,"
                       "`allow_msg_ttl`:true,`metadata`:{`_nats.ver`:`2`,`team`:`x`}");
    find_mirrors();
    assert_string_equal(
        setup.mirrors.rows[0].config.text,
        json("{`name`:`A_MIRROR`,`max_age`:2592000000000000,`future`:1e3,"
             "`num_replicas`:2,`placement`:{`cluster`:`west`},`allow_msg_ttl`:true,"
             "`metadata`:{`team`:`x`,`farshore.auto`:`true`},`mirror`:{`name`:`A`}}"));
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_MISSING);
    setup.wants_mirrors = false;
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_DONE);
}

static void the_mirror_of_a_sealed_object_store_takes_rollups(void **state)
{
    (void)state;
    add_stream("east", "`name`:`OBJ_F`,`sealed`:true,`deny_purge`:true,`allow_rollup_hdrs`:false");
    find_mirrors();
    const char *config = setup.mirrors.rows[0].config.text;
    assert_non_null(strstr(config, json("`deny_purge`:false,`allow_rollup_hdrs`:true")));
    assert_null(strstr(config, "sealed"));
}

static void some_streams_need_or_get_no_mirror(void **state)
{
    (void)state;
    add_stream("east", "`name`:`A`");
    add_stream("west", "`name`:`A_DR`,`mirror`:{`name`:`A`}");
    add_stream("east", "`name`:`MOVED`,`mirror`:{`name`:`MOVED_DR`}");
    add_stream("west", "`name`:`MOVED_DR`");
    add_stream("east", "`name`:`CACHE1`");
    add_stream("east", "`name`:`TEMP`");
    add_stream("east", "`name`:`KV_FARSHORE_LOCK`");
    add_stream("east", "`name`:`JOBS`,`retention`:`workqueue`");
    add_stream("east", "`name`:`OLD`,`subjects`:[`_FENCED.OLD.\\u003e`]");
    give_consumers("JOBS", "[]");
    find_mirrors();
    assert_int_equal(setup.mirrors.count, 2);
    expect_text("ok       2 streams have a mirror\n");
    expect_text("skipped  R&D's/JOBS gets no mirror: it is a work queue");
    expect_text("skipped  R&D's/OLD gets no mirror: it is fenced");
    expect_text("warning  account LOGS has streams");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_DONE);
}

static void a_mirror_of_another_domain_only_takes_the_name(void **state)
{
    (void)state;
    add_stream("east", "`name`:`A`");
    add_stream("west", "`name`:`A_MIRROR`,`mirror`:{`name`:`A`,`external`:{`api`:`$JS.x.API`}}");
    find_mirrors();
    expect_text("failed   mirror R&D's/A_MIRROR of A (west): another stream has this name");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_FAILED);
}

static void a_silent_stream_makes_the_mirrors_unknown(void **state)
{
    (void)state;
    add_stream("east", "`name`:`A`");
    take_page("{`missing`:[`A_DR`]}");
    find_mirrors();
    assert_int_equal(setup.mirrors.count, 0);
    expect_text("the stream A_DR did not respond");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_UNKNOWN);
}

static void a_silent_tail_mirror_hides_no_subject_from_the_users(void **state)
{
    (void)state;
    const struct setup_account *account = &setup.facts.accounts[0];
    take_page("{`missing`:[`FARSHORE_TAIL_A`]}");
    assert_false(account->lacks_subjects);
    assert_string_equal(account->list_error, "the stream FARSHORE_TAIL_A did not respond");
    take_page("{`missing`:[`A`]}");
    assert_true(account->lacks_subjects);
}

static void a_tail_mirror_starts_beside_its_origin_after_the_slowest_mirror(void **state)
{
    (void)state;
    add_stream_at("west", 90, "`name`:`A`,`placement`:{`tags`:[`ssd`],`preferred`:`n1`}");
    add_stream_at("west", 10, "`name`:`A_LOCAL`,`mirror`:{`name`:`A`}");
    add_stream_at("east", 80, "`name`:`A_DR`,`mirror`:{`name`:`A`}");
    add_stream_at("north", 70, "`name`:`A_FAR`,`mirror`:{`name`:`A`}");
    add_stream_at("east", 5, "`name`:`RECREATED`");
    add_stream_at("west", 50, "`name`:`RECREATED_DR`,`mirror`:{`name`:`RECREATED`}");
    setup.wants_tails = true;
    find_mirrors();
    assert_int_equal(setup.tails.count, 2);
    assert_non_null(strstr(setup.tails.rows[0].config.text,
                           json("`placement`:{`cluster`:`west`,`tags`:[`ssd`]},"
                                "`sources`:[{`name`:`A`,`opt_start_seq`:71}]")));
    assert_non_null(strstr(setup.tails.rows[1].config.text, json("`opt_start_seq`:6}")));
    expect_text("missing  tail mirror R&D's/FARSHORE_TAIL_A (west, 2.0 MiB)\n");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_MISSING);
}

static void an_origin_whose_mirror_is_planned_gets_a_tail_mirror_too(void **state)
{
    (void)state;
    add_stream("east", "`name`:`A`");
    add_stream("east", "`name`:`TEMP`");
    setup.wants_tails = true;
    setup.tail_bytes = 2 << 20;
    find_mirrors();
    assert_int_equal(setup_missing_mirrors(&setup), 2);
    assert_string_equal(setup.tails.rows[0].tail_of, "A_MIRROR");
    setup_report_next(&setup, NULL, &out);
    expect_text("farshore setup --yes --mirrors --tail-mirrors --tail-mirror-size 2MiB #");
}

static void add_mirrored(const char *name, const char *members)
{
    char config[256];
    (void)snprintf(config, sizeof(config), "`name`:`%s`%s", name, members);
    add_stream("east", config);
    (void)snprintf(config, sizeof(config), "`name`:`%s_DR`,`mirror`:{`name`:`%s`}", name, name);
    add_stream("west", config);
}

static void existing_tail_mirrors_are_left_alone(void **state)
{
    (void)state;
    add_mirrored("A", "");
    add_stream("east", "`name`:`FARSHORE_TAIL_A`,`sources`:[{`name`:`A`}]");
    add_mirrored("B", "");
    add_stream("west", "`name`:`FARSHORE_TAIL_B`,`subjects`:[`_HELD.FARSHORE_TAIL_B.7`]");
    add_mirrored("C", "");
    add_stream("west", "`name`:`FARSHORE_TAIL_C`,`sources`:[{`name`:`C`}]");
    add_mirrored("D", "");
    add_stream("east", "`name`:`FARSHORE_TAIL_D`,`sources`:[{`name`:`A`}]");
    setup.wants_tails = true;
    find_mirrors();
    assert_int_equal(setup_missing_mirrors(&setup), 0);
    expect_text("ok       1 stream has a tail mirror\n");
    expect_text("skipped  R&D's/B gets no tail mirror: the one in west is held");
    expect_text("FARSHORE_TAIL_C (east): it exists in west, away from its origin");
    expect_text("FARSHORE_TAIL_D (east): a stream with this name does not source");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_FAILED);
}

static void some_origins_get_no_tail_mirror(void **state)
{
    (void)state;
    add_mirrored("OLD", ",`subjects`:[`_FENCED.OLD.>`]");
    add_mirrored("JOBS", ",`retention`:`workqueue`");
    setup.facts.accounts[0].streams[0].consumer_list = "[]"; /* sorted by name */
    add_mirrored("ALL", ",`allow_msg_counter`:true,`storage`:`memory`");
    setup.wants_tails = true;
    find_mirrors();
    assert_int_equal(setup.tails.count, 2);
    expect_text("skipped  R&D's/JOBS gets no tail mirror: it is a work queue");
    expect_text("skipped  R&D's/ALL gets no tail mirror: it has counters");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_DONE);
}

static void a_work_queue_with_unknown_consumers_is_unknown(void **state)
{
    (void)state;
    add_mirrored("JOBS", ",`retention`:`workqueue`");
    setup.wants_tails = true;
    find_mirrors();
    expect_text("the work queue's consumers could not be listed");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_UNKNOWN);
}

static void one_server_before_2_10_rules_out_tail_mirrors(void **state)
{
    (void)state;
    take(setup_take_jsz, "{`server`:{`name`:`e1`,`cluster`:`east`,`ver`:`2.9.25`},`data`:{}}\n"
                         "{`server`:{`name`:`w1`,`cluster`:`west`,`ver`:`2.10.0`},`data`:{}}");
    add_mirrored("A", "");
    setup.wants_tails = true;
    find_mirrors();
    expect_text("needs nats-server 2.10, and a server runs 2.9.25\n");
    assert_int_equal(setup_missing_mirrors(&setup), 0);
}

static void keep_names_without_the_option_is_only_a_warning(void **state)
{
    (void)state;
    add_mirrored("A", "");
    setup.erases_origins = true;
    find_mirrors();
    expect_text("warning  1 stream has no tail mirror; --tail-mirrors lists it\n");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_DONE);
    setup.facts.primary_has_gates = true;
    strbuf_reset(&out);
    setup_report(&setup, &out);
    assert_null(strstr(out.text, "no tail mirror"));
    expect_text("ok       a tail mirror is optional for 1 stream on disk in a region with gates "
                "and watchers\n");
}

static void a_gate_protects_neither_memory_nor_a_counter_s_dropped_increments(void **state)
{
    (void)state;
    const struct setup_facts facts = {.primary = "east", .primary_has_gates = true};
    struct ready_stream origin = {.region = "east", .config = "{\"allow_msg_counter\":true}"};
    assert_true(setup_is_gated(&facts, &origin));
    origin.storage = "memory";
    assert_false(setup_is_gated(&facts, &origin));
    origin.storage = "file";
    origin.config = "{\"allow_msg_counter\":true,\"max_msgs_per_subject\":1}";
    assert_false(setup_is_gated(&facts, &origin));
}

static void gates_count_only_with_a_working_watcher_on_each_server(void **state)
{
    (void)state;
    setup.facts.standby_has_gates = true;
    setup_take_watchers(&setup.facts, json("{`server`:`w1`}\n{`server`:`w2`}\n"));
    assert_true(setup.facts.standby_has_gates);
    setup_take_watchers(&setup.facts,
                        json("{`server`:`w1`}\n{`server`:`w2`,`store_problem`:`full`}"));
    assert_false(setup.facts.standby_has_gates);
}

/* ---- space ---- */

#define MIB (INT64_C(1) << 20)
#define WORKER "[{`config`:{`durable_name`:`w`,`ack_policy`:`explicit`}}]"

/* Three servers in each region. Those in the east have `east_mib` free, and e1 is tagged. */
static void take_servers(const char *version, int east_mib, int west_mib)
{
    char all[1800] = "";
    for (int i = 0; i < 6; i++) {
        size_t at = strlen(all);
        (void)snprintf(all + at, sizeof(all) - at,
                       "{`server`:{`name`:`%c%d`,`cluster`:`%s`,`ver`:`%s`,`tags`:[%s]},`data`:{"
                       "`reserved_storage`:1048576,`config`:{`max_storage`:%lld}}}\n",
                       i < 3 ? 'e' : 'w', i % 3 + 1, i < 3 ? "east" : "west", version,
                       i == 0 ? "`ssd`" : "",
                       (long long)(((i < 3 ? east_mib : west_mib) + 1) * MIB));
    }
    take(setup_take_jsz, all);
    setup.wants_tails = setup.erases_origins = true;
    setup.tail_bytes = 0;
}

static void take_limits(size_t account, const char *info)
{
    setup.facts.accounts[account].has_login = true;
    setup_take_info(&setup.facts, &setup.facts.accounts[account], json_span_text(json(info)));
}

/* An origin that received these MiB in 15 minutes, in messages of 896 bytes: 1 KiB in a tail mirror. */
static void add_busy(const char *name, long long tail_mib, const char *members)
{
    char page[1024];
    (void)snprintf(page, sizeof(page),
                   "{`streams`:[{`config`:{`name`:`%s`%s},`cluster`:{`name`:`east`},`state`:{"
                   "`messages`:%lld,`bytes`:%lld,`first_seq`:1,`last_seq`:%lld,"
                   "`first_ts`:`2026-01-01T00:00:00Z`,`last_ts`:`2026-01-01T00:15:00Z`}}]}",
                   name, members, tail_mib * 1024, tail_mib * 1024 * 896, tail_mib * 1024);
    take_page(page);
}

static void a_tail_mirror_holds_15_minutes_within_its_origins_limits(void **state)
{
    (void)state;
    take_servers("2.12.15", 9000, 9000);
    add_busy("A_BUSY", 200, "");
    add_busy("B_IDLE", 1, "");
    add_busy("C_FEW", 2, ",`max_msgs`:2048");
    add_busy("D_BRIEF", 300, ",`max_age`:300000000000");
    add_busy("KV_E", 2, ",`max_msgs`:2048,`max_msgs_per_subject`:1");
    find_mirrors();
    const int64_t expected[] = {200, 64, 2, 100, 64};
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(setup.tails.rows[i].max_bytes, expected[i] * MIB);
    }
    assert_non_null(strstr(setup.tails.rows[0].config.text, json("`max_bytes`:209715200,")));
}

static void tail_mirrors_share_half_of_what_a_failover_leaves(void **state)
{
    (void)state;
    take_servers("2.12.15", 9000, 9000);
    add_busy("A", 32, ""); /* 28 MiB, and as much for its mirror and for its second copy */
    add_stream("east", "`name`:`B`");
    take_limits(0, "{`storage`:29360128,`limits`:{`max_storage`:171966464}}");
    find_mirrors();
    int64_t a = setup.tails.rows[0].max_bytes, b = setup.tails.rows[1].max_bytes;
    assert_in_range(a + b, 38 * MIB, 40 * MIB);
    assert_true(a >= 32 * MIB && b >= MIB);
    assert_null(strstr(out.text, "a failover needs"));
}

static void a_short_tail_mirror_says_what_it_would_need(void **state)
{
    (void)state;
    take_servers("2.12.15", 9000, 9000);
    add_busy("A", 100, ",`num_replicas`:3");
    take_limits(0, "{`tiers`:{`R3`:{`limits`:{`max_storage`:-1}},`R1`:{`limits`:{"
                   "`max_storage`:104857600,`storage_max_stream_bytes`:8388608}}}}");
    find_mirrors();
    expect_text("FARSHORE_TAIL_A (east, 8.0 MiB): 15m of its origin's messages take 100");
}

static void older_servers_multiply_the_reservations_of_tail_mirrors(void **state)
{
    (void)state;
    take_servers("2.10.27", 9000, 9000);
    add_stream("east", "`name`:`A`,`num_replicas`:3");
    take_limits(0, "{`limits`:{`max_storage`:62914560}}");
    find_mirrors();
    assert_int_equal(setup.tails.rows[0].max_bytes, 10 * MIB);
}

static void the_servers_space_and_tags_bound_a_tail_mirror(void **state)
{
    (void)state;
    take_servers("2.12.15", 20, 9000);
    add_stream("east", "`name`:`A`,`placement`:{`tags`:[`SSD`]}");
    add_stream("east", "`name`:`B`,`placement`:{`tags`:[`ssd`]}");
    find_mirrors();
    assert_int_equal(setup.tails.rows[0].max_bytes, 15 * MIB);
    assert_int_equal(setup.tails.rows[1].max_bytes, 5 * MIB);
}

static void what_does_not_fit_is_named_with_its_numbers(void **state)
{
    (void)state;
    static const struct {
        int west_mib;
        const char *members, *info, *text;
    } cases[] = {
        {9000, "", "{`tiers`:{`R3`:{}}}", "has no tier R1"},
        {9000, ",`num_replicas`:3", "{`tiers`:{`R1`:{}}}",
         "tier R3 of account R&D's does not exist"},
        {9000, "", "{`streams`:4,`limits`:{`max_streams`:4}}", "allows 4 streams"},
        {9000, "", "{`limits`:{`max_bytes_required`:true}}", "requires max_bytes"},
        {9000, ",`max_bytes`:9437184", "{`limits`:{`storage_max_stream_bytes`:8388608}}",
         "allows a stream 8.0 MiB"},
        {9000, ",`max_bytes`:9437184,`num_replicas`:3",
         "{`limits`:{`max_storage`:37748736,`max_bytes_required`:true}}",
         "reserves 27.0 MiB of file storage, and account R&D's has 9.0 MiB unreserved"},
        {9000, ",`num_replicas`:3",
         "{`tiers`:{`R1`:{},`R3`:{`storage`:22020096,`limits`:{`max_storage`:10485760}}}}",
         "needs 7.0 MiB of file storage, and tier R3 of account R&D's has 3.0 MiB free"},
        {9000, ",`storage`:`memory`", "{`limits`:{`max_memory`:0}}", "of memory"},
        {5, "", "{}", "needs 7.0 MiB of file storage on each of its servers, and w1 has 5.0 MiB"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        take_servers("2.12.15", 9000, cases[i].west_mib);
        add_busy("A", 8, cases[i].members);
        take_limits(0, cases[i].info);
        find_mirrors();
        expect_text("skipped  R&D's/A gets no tail mirror: its mirror is not created");
        strbuf_reset(&out);
        setup_report_misfits(&setup, &out);
        expect_text("failed   mirror R&D's/A_MIRROR of A (west): it does not fit: ");
        expect_text(cases[i].text);
        assert_int_equal(setup_missing_mirrors(&setup), 0);
        assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_FAILED);
        end(NULL);
        begin(NULL);
    }
}

static void an_account_need_not_reserve_max_bytes_twice(void **state)
{
    (void)state;
    take_servers("2.12.15", 9000, 9000);
    add_stream("east", "`name`:`A`,`max_bytes`:734003200");
    add_stream("east", "`name`:`B`,`max_bytes`:10485760");
    take_limits(0, "{`limits`:{`max_storage`:1048576000}}");
    find_mirrors();
    assert_int_equal(setup_missing_mirrors(&setup), 4);
    assert_non_null(strstr(setup.mirrors.rows[0].config.text, json("`max_bytes`:134217728")));
    assert_non_null(strstr(setup.mirrors.rows[1].config.text, json("`max_bytes`:10485760")));
    expect_text("A_MIRROR of A (west, 128.0 MiB): the account cannot reserve");
}

static void a_second_copy_takes_over_the_reservation_of_its_mirror(void **state)
{
    (void)state;
    setup.erases_origins = true;
    take_servers("2.12.15", 1000, 1000);
    add_stream("east", "`name`:`A`,`max_bytes`:734003200,`num_replicas`:3");
    take_limits(0, "{}");
    find_mirrors();
    assert_string_equal(setup.shortages != NULL ? setup.shortages : "", "");
}

static void a_mirror_may_take_a_failovers_space_and_a_tail_mirror_may_not(void **state)
{
    (void)state;
    take_servers("2.12.15", 9000, 9000);
    add_busy("A", 8, "");
    take_limits(0, "{`storage`:7340032,`limits`:{`max_storage`:18874368}}");
    find_mirrors();
    expect_text("missing  mirror R&D's/A_MIRROR");
    expect_text("failed   tail mirror R&D's/FARSHORE_TAIL_A (east, 1.0 MiB): it does not fit");
    expect_text("warning  a failover needs 7.0 MiB of file storage in account R&D's for its second "
                "copies, and 4.0 MiB would be free; raise that limit by 3.0 MiB\n");
}

static void the_given_size_overrides_and_gates_make_a_misfit_harmless(void **state)
{
    (void)state;
    take_servers("2.12.15", 9000, 9000);
    add_mirrored("A", "");
    add_mirrored("B", "");
    take_limits(0, "{`limits`:{`max_storage`:10485760}}");
    setup.tail_bytes = 9 * MIB;
    setup.facts.primary_has_gates = true;
    find_mirrors();
    expect_text("missing  tail mirror R&D's/FARSHORE_TAIL_A (east, 9.0 MiB)\n");
    expect_text("skipped  R&D's/B gets no tail mirror: it does not fit: it reserves 9.0 MiB");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_MISSING);
}

static void the_buckets_fit_their_account_or_another_is_named(void **state)
{
    (void)state;
    struct err err = {0};
    take_servers("2.12.15", 9000, 9000);
    memset(setup.own, 0, sizeof(setup.own));
    setup.own[OWN_LOCK].state = setup.own[OWN_STATE].state = setup.own[OWN_JOURNAL].state =
        OWN_MISSING;
    take_limits(0,
                "{`tiers`:{`R1`:{`limits`:{`max_storage`:33554432,`max_bytes_required`:true}}}}");
    assert_int_equal(setup_fit(&setup, &err), ST_OK);
    assert_int_equal(setup.own_servers, 1);
    assert_int_equal(setup.own_bytes, 4 * MIB);
    assert_int_equal(setup_fit_streams(&setup.facts, &setup.facts.accounts[0], 1, 4, 16 * MIB),
                     8 * MIB);
    take_limits(1, "{`limits`:{`max_storage`:-1}}");
    assert_int_equal(setup_fit(&setup, &err), ST_REFUSED);
    assert_non_null(strstr(err.text, "list the login of account LOGS"));

    /* A lock that exists decides the account. */
    take_limits(0, "{`streams`:1,`limits`:{`max_streams`:2}}");
    setup.own[OWN_LOCK].state = OWN_EXISTS;
    err_reset(&err);
    assert_int_equal(setup_fit(&setup, &err), ST_REFUSED);
    assert_non_null(strstr(err.text, "FARSHORE_JOURNAL does not fit"));
    assert_null(strstr(err.text, "LOGS"));
}

/* ---- queues ---- */

#define ACCEPTS_MIRROR "`metadata`:{`farshore.mirror`:`always`}"

static void a_queue_gets_a_mirror_only_where_that_is_safe(void **state)
{
    (void)state;
    static const struct {
        const char *version, *members, *consumers;
        bool is_safe;
    } cases[] = {
        {"2.10.27", "`workqueue`", WORKER, false},
        {"2.12.15", "`workqueue`", WORKER, false},
        {"2.15.3", "`workqueue`,`num_replicas`:3", WORKER, true},
        {"2.15.3", "`workqueue`", "[]", false},
        {"2.15.3", "`workqueue`",
         "[{`config`:{`durable_name`:`w`,`ack_policy`:`explicit`,`inactive_threshold`:9}}]", false},
        {"2.15.3", "`workqueue`,`discard`:`new`,`max_msgs`:9", WORKER, false},
        {"2.15.3", "`workqueue`,`discard`:`new`,`max_msgs`:-1", WORKER, true},
        {"2.9.10", "`interest`", "[]", false},
        {"2.10.27", "`interest`,`num_replicas`:3", "[]", true},
        {"2.12.15", "`interest`,`num_replicas`:1", "[]", true},
        {"2.12.15", "`interest`,`num_replicas`:3", "[]", false},
        {"2.15.3", "`interest`,`num_replicas`:3", "[]", true},
        {"", "`interest`", "[]", false},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        char members[256];
        (void)snprintf(members, sizeof(members),
                       "`name`:`$MQTT_q`,`subjects`:[`q`]," ACCEPTS_MIRROR ",`retention`:%s",
                       cases[i].members);
        take_servers(cases[i].version, 9000, 9000);
        add_stream("east", members);
        give_consumers("$MQTT_q", cases[i].consumers);
        find_mirrors();
        setup_report_next(&setup, NULL, &out);
        assert_int_equal(setup.mirrors.rows[0].state,
                         cases[i].is_safe ? SETUP_MIRROR_MISSING : SETUP_MIRROR_SKIPPED);
        assert_int_equal(
            strstr(out.text, "{stream: \"R&D's/$MQTT_q\", risk: empty, limit: 1000,") == NULL,
            cases[i].is_safe);
        end(NULL);
        begin(NULL);
    }
}

static void the_mirror_of_a_queue_keeps_finished_messages_within_a_limit(void **state)
{
    (void)state;
    take_servers("2.12.15", 9000, 9000);
    add_stream("east", "`name`:`Q`,`retention`:`interest`,`max_msgs`:5,`max_age`:7");
    find_mirrors();
    assert_string_equal(
        setup.mirrors.rows[0].config.text,
        json("{`name`:`Q_MIRROR`,`retention`:`limits`,`max_msgs`:-1,`max_age`:7,"
             "`metadata`:{`farshore.auto`:`true`},"
             "`mirror`:{`name`:`Q`},`discard`:`old`,`max_msgs_per_subject`:-1,"
             "`placement`:{`cluster`:`west`},`num_replicas`:1,`max_bytes`:67108864}"));
}

static void an_accepted_queue_is_not_offered_again(void **state)
{
    (void)state;
    const struct accept_entry entry = {.stream = "KEY/J*", .risk = RISK_EMPTY};
    setup.accept = (struct accept_list){&entry, 1, sizeof(entry)};
    add_stream("east", "`name`:`JOBS`,`retention`:`interest`");
    find_mirrors();
    setup_report_next(&setup, NULL, &out);
    expect_text("skipped  R&D's/JOBS");
    assert_null(strstr(out.text, "risk: empty"));
}

static void a_queue_with_sources_is_offered_as_empty_and_a_sealed_one_is_not(void **state)
{
    (void)state;
    add_stream("east", "`name`:`FED`,`retention`:`interest`,`sources`:[{`name`:`A`}]");
    add_stream("east", "`name`:`SHUT`,`retention`:`interest`,`sealed`:true");
    find_mirrors();
    setup_report_next(&setup, NULL, &out);
    expect_text("skipped  R&D's/FED");
    expect_text("{stream: \"R&D's/FED\", risk: empty");
    assert_null(strstr(out.text, "SHUT\", risk: empty"));
}

static void a_queue_with_an_uncovered_subject_is_told_how_to_get_a_mirror(void **state)
{
    (void)state;
    (void)snprintf(setup.facts.lowest_version, sizeof(setup.facts.lowest_version), "2.15.2");
    add_stream("east",
               "`name`:`JOBS`,`retention`:`workqueue`,`subjects`:[`jobs.>`]," ACCEPTS_MIRROR);
    give_consumers("JOBS", "[]");
    find_mirrors();
    setup_report_next(&setup, NULL, &out);
    expect_text("To make a mirror of R&D's/JOBS safe, narrow the queue's subjects");
    expect_text("{stream: \"R&D's/JOBS\", risk: empty");
}

static void mqtts_unfinished_exchanges_are_offered_as_empty(void **state)
{
    (void)state;
    add_stream("east", "`name`:`$MQTT_qos2in`");
    find_mirrors();
    setup_report_next(&setup, NULL, &out);
    expect_text("{stream: \"R&D's/$MQTT_qos2in\", risk: empty");
}

static void a_lock_in_the_wrong_region_is_a_warning(void **state)
{
    (void)state;
    setup.own[OWN_LOCK] =
        (struct own_stream_report){.state = OWN_EXISTS, .region = "east", .replicas = 2};
    find_mirrors();
    expect_text("nats stream edit KV_FARSHORE_LOCK --replicas 2 --cluster west\n");
}

static void a_lock_in_an_account_without_a_login_is_found(void **state)
{
    (void)state;
    assert_null(setup_other_lock(&setup.facts));
    take(setup_take_jsz, "{`server`:{`name`:`e1`},`data`:{`account_details`:["
                         "{`id`:`LOGS`,`stream_detail`:["
                         "{`name`:`A`},{`name`:`KV_FARSHORE_LOCK`}]}]}}");
    assert_string_equal(setup_other_lock(&setup.facts)->name, "LOGS");
    setup.facts.accounts[0].has_lock = true;
    assert_null(setup_other_lock(&setup.facts));
}

static void nsc_commands_quote_names_and_subjects(void **state)
{
    (void)state;
    take(setup_take_accountz, "{`data`:{`system_account`:`" SYSTEM_KEY "`}}");
    take(setup_take_accountz, "{`data`:{`account_detail`:{`decoded_jwt`:{`name`:`my sys`}}}}");
    add_stream("east", "`name`:`A`,`subjects`:[`a.*`]");
    add_stream("east", "`name`:`B`,`subjects`:[`b,\\`$(c).*`]");
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    expect_text("add_user --account 'my sys' --name farshore-operator-sys \\\n");
    expect_text("add_observer 'R&D'\\''s' farshore-observe-rds \\\n");
    expect_text("add_user --account FARSHORE_GATE --name farshore-gate \\\n");
    expect_text("--allow-pub a.farshore-probe \\\n");
    expect_text("--allow-pub '\"b,\"\"$(c).farshore-probe\"' \\\n");
    expect_text("add_import FARSHORE_VIEW 'my sys' '$SYS.REQ.SERVER.PING'\n");
    assert_null(strstr(out.text, "LOGS"));
}

static void server_configuration_quotes_them_too(void **state)
{
    (void)state;
    take(setup_take_accountz, "{`data`:{`system_account`:`SYS`}}");
    setup_account_of(&setup.facts, "rd\"s")->has_login = true;
    setup_account_of(&setup.facts, "$G")->has_login = true;
    add_stream("east", "`name`:`A`,`subjects`:[`b\\`c.*`]");
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    expect_text("  \"R&D's\": {\n");
    expect_text("  'rd\"s': {\n");
    expect_text("\"b\\\"c.farshore-probe\"\n");
    expect_text("user: \"farshore-observe-rds-2\", password: $FARSHORE_OBSERVE_RDS_2_PASSWORD");
    expect_text("authorization {\n    users: [\n      { user: \"farshore-observe-g\"");
}

static void only_the_operator_may_publish_to_a_future_stream(void **state)
{
    (void)state;
    take(setup_take_accountz, "{`data`:{`system_account`:`SYS`}}");
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    const char *wildcard = strstr(out.text, "\">\"");
    const char *last_user = strstr(out.text, "\"farshore-operator-rds\"");
    assert_non_null(wildcard);
    assert_non_null(last_user);
    assert_true(last_user < wildcard && wildcard < strstr(last_user, "subscribe"));
    assert_null(strstr(wildcard + 1, "\">\""));
    expect_text("{user: farshore-view, password_file: farshore-view.password}");
}

static void only_a_new_lock_gets_an_account_of_its_own(void **state)
{
    (void)state;
    take(setup_take_accountz, "{`data`:{`system_account`:`SYS`}}");
    add_stream("east", "`name`:`A`,`subjects`:[`a`]");
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    expect_text("  \"FARSHORE\": {\n    jetstream: enabled\n");
    expect_text("#     app:\n#       - {user: farshore-operator-farshore,");
    assert_null(strstr(strstr(out.text, "\"R&D's\": {"), "$KV.FARSHORE_"));
    assert_null(strstr(out.text, "deny"));

    strbuf_reset(&out);
    setup.facts.accounts[0].has_lock = true;
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    assert_null(strstr(out.text, "\"FARSHORE\""));
    expect_text("#     app:\n#       - {user: farshore-operator-rds,");
    expect_text("deny: [\n#     \"$KV.FARSHORE_LOCK.>\"\n#     \"$KV.FARSHORE_STATE.>\"\n");
    expect_text("#     \"$JS.API.STREAM.*.FARSHORE_LOCK_east\"\n");

    /* The second output may replace the first. */
    strbuf_reset(&out);
    setup_account_of(&setup.facts, "FARSHORE")->has_login = true;
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    expect_text("  \"FARSHORE\": {\n    jetstream: enabled\n");
}

static void take_system(const char *system, const char *version)
{
    (void)snprintf(setup.facts.system.key, sizeof(setup.facts.system.key), "%s", system);
    (void)snprintf(setup.facts.lowest_version, sizeof(setup.facts.lowest_version), "%s", version);
}

static void expect_erasing(const char *flag, const char *stream, bool is_expected)
{
    char purge[128], delete[128];
    (void)snprintf(purge, sizeof(purge), "%s '$JS.API.STREAM.PURGE.%s'", flag, stream);
    (void)snprintf(delete, sizeof(delete), "%s '$JS.API.STREAM.MSG.DELETE.%s'", flag, stream);
    if ((strstr(out.text, purge) != NULL) != is_expected ||
        (strstr(out.text, delete) != NULL) != is_expected) {
        fail_msg("%s is wrongly %s", purge, is_expected ? "missing" : "present");
    }
}

static void the_observer_may_erase_only_from_mirrors_that_setup_makes(void **state)
{
    (void)state;
    const char *archives[] = {"KEY/AUDIT*", "R&D's/LATER_MIRROR"}, *accepted[] = {"KEY/CACHE"};
    const struct config config = {.copies.archives = {archives, 2},
                                  .objectives.accept_loss = {accepted, 1}};
    const char *const origins[] = {"NEW",   "OLD",   "TAKEN",  "TAKEN_MIRROR", "AUDIT",
                                   "LATER", "CACHE", "THEIRS", "{{x}}"};
    take_system(SYSTEM_KEY, "2.15.3");
    for (size_t i = 0; i < sizeof(origins) / sizeof(origins[0]); i++) {
        char members[64];
        (void)snprintf(members, sizeof(members), "`name`:`%s`,`subjects`:[`%s`]", origins[i],
                       origins[i]);
        add_stream("east", members);
    }
    add_stream("west", "`name`:`OLD_MIRROR`,`mirror`:{`name`:`OLD`}");
    add_stream("east", "`name`:`FARSHORE_TAIL_OLD`,`sources`:[{`name`:`OLD`}]");
    add_stream("west", "`name`:`AUDIT_MIRROR`,`mirror`:{`name`:`AUDIT`}");
    add_stream("west", "`name`:`THEIRS_DR`,`mirror`:{`name`:`THEIRS`}");
    add_stream("west", "`name`:`PROMOTED_MIRROR`,`subjects`:[`p`]");
    add_stream("west", "`name`:`FAR_MIRROR`,`mirror`:{`name`:`FAR`,`external`:{`api`:`other`}}");
    setup_advise_users(&config, &setup.facts, &out);

    const char *const allowed[] = {"NEW_MIRROR", "OLD_MIRROR"};
    const char *const withdrawn[] = {"TAKEN_MIRROR", "AUDIT_MIRROR", "LATER_MIRROR",
                                     "PROMOTED_MIRROR", "FAR_MIRROR"};
    const char *const others[] = {"NEW", "CACHE_MIRROR", "THEIRS_MIRROR", "THEIRS_DR",
                                  "FARSHORE_TAIL_OLD"};
    for (size_t i = 0; i < sizeof(allowed) / sizeof(allowed[0]); i++) {
        expect_erasing("--allow-pub", allowed[i], true);
        expect_erasing("--rm", allowed[i], false);
    }
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        expect_erasing("--allow-pub", others[i], false);
    }
    for (size_t i = 0; i < sizeof(withdrawn) / sizeof(withdrawn[0]); i++) {
        expect_erasing("--allow-pub", withdrawn[i], false);
        expect_erasing("--rm", withdrawn[i], true);
    }
    assert_null(strstr(out.text, "{{x}}"));

    /* A stream that did not respond may have the name of a missing mirror. */
    strbuf_reset(&out);
    setup.facts.accounts[0].lacks_subjects = true;
    setup_advise_users(&config, &setup.facts, &out);
    expect_erasing("--allow-pub", "OLD_MIRROR", true);
    expect_erasing("--allow-pub", "NEW_MIRROR", false);
}

static void only_servers_that_reserve_the_prefix_get_the_mirrors_import(void **state)
{
    (void)state;
    add_stream("east", "`name`:`A`,`subjects`:[`a`]");
    take_system("SYS", "2.15.0");
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    expect_text("      { service: \"$JS.API.CONSUMER.>\" }\n    ]\n");
    const char *import = strstr(out.text, "to: \"$NRG.FARSHORE.CONSUMER.>\"");
    assert_non_null(import);
    assert_true(import > strstr(out.text, "\"R&D's\": {"));

    strbuf_reset(&out);
    take_system(SYSTEM_KEY, "2.15.3");
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    expect_text("\ncompare_account 'R&D'\\''s' ");
    expect_text("\nadd_mirror_import 'R&D'\\''s' " SYSTEM_KEY " '$JS.API.CONSUMER.>' ");
    assert_null(strstr(out.text, "\nadd_mirror_import FARSHORE"));

    strbuf_reset(&out);
    take_system(SYSTEM_KEY, "2.10.29");
    setup_advise_users(&(struct config){0}, &setup.facts, &out);
    assert_null(strstr(out.text, "\nadd_mirror_import '"));
}

static void the_unit_runs_an_installed_program(void **state)
{
    (void)state;
    setup_advise_unit(SETUP_UNIT_OBSERVE, "/usr/bin/farshore", &out);
    expect_text("\nExecStart=/usr/bin/farshore observe --config /etc/farshore/farshore.yaml "
                "--check-interval 5m\n");
    assert_null(strstr(out.text, "Install it as"));
    expect_text("copies.auto_mirror");
    setup_advise_unit(SETUP_UNIT_OBSERVE, "/opt/100% x/farshore", &out);
    expect_text("\nExecStart=/usr/local/bin/farshore observe ");
    expect_text("Install it as /usr/local/bin/farshore first");
    setup_advise_unit(SETUP_UNIT_WALL, "/opt/farshore", &out);
    expect_text("/farshore-wall@.service\n#   useradd --system --user-group farshore-wall\n");
    setup_advise_unit(SETUP_UNIT_REHEARSE, "/opt/farshore", &out);
    expect_text("\nExecStopPost=/opt/farshore drill streams --clean ");
    setup_advise_unit(SETUP_UNIT_TIMER, "/opt/farshore", &out);
    expect_text("/farshore-rehearse.timer\n[Unit]\nDescription=weekly");
    assert_null(strstr(out.text, "man:"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

static void after_a_switchover_the_mirrors_belong_in_the_primary(void **state)
{
    (void)state;
    setup.facts.primary_servers = 1;
    add_stream("west", "`name`:`A`,`num_replicas`:3");
    add_stream("west", "`name`:`B`");
    add_stream("east", "`name`:`B_MIRROR`,`mirror`:{`name`:`B`}");
    find_mirrors();
    assert_int_equal(setup.mirrors.count, 1);
    assert_string_equal(setup.mirrors.rows[0].region, "east");
    assert_non_null(strstr(setup.mirrors.rows[0].config.text, json("`cluster`:`east`")));
    assert_non_null(strstr(setup.mirrors.rows[0].config.text, json("`num_replicas`:1")));
}

static void each_origin_gets_its_mirror_in_the_other_region(void **state)
{
    (void)state;
    setup.facts.primary_servers = 1;
    add_stream("west", "`name`:`A`");
    add_stream("east", "`name`:`B`");
    add_stream("east", "`name`:`C`");
    add_stream("west", "`name`:`C_MIRROR`,`mirror`:{`name`:`C`}");
    add_stream("west", "`name`:`GONE_MIRROR`,`mirror`:{`name`:`GONE`}");
    add_stream("west", "`name`:`FARSHORE_CANARY`");
    add_stream("west", "`name`:`FARSHORE_COPY_west_C`");
    add_stream("arbiter", "`name`:`D`");
    find_mirrors();
    assert_int_equal(setup.mirrors.count, 2);
    expect_text("ok       1 stream has a mirror\nmissing  mirror R&D's/B_MIRROR of B (west)\n"
                "missing  mirror R&D's/A_MIRROR of A (east)\n");
}

static void what_a_failover_has_left_gets_no_second_mirror(void **state)
{
    (void)state;
    setup.facts.primary_servers = 1;
    setup.facts.moves = "[{\"move\":{\"account_key\":\"KEY\",\"stream\":\"M\",\"mirror\":\"DR\"}}]";
    add_stream("west", "`name`:`NEW`");
    add_stream("west", "`name`:`B`");
    add_stream("west", "`name`:`B_DR`,`mirror`:{`name`:`B`},`metadata`:{`farshore.home`:`{}`}");
    add_stream("west", "`name`:`EMPTIED`");
    add_stream("west", "`name`:`FARSHORE_HOME_EMPTIED`");
    add_stream("east", "`name`:`C`,`subjects`:[`_FENCED.C.>`]");
    add_stream("west", "`name`:`C_MIRROR`,`subjects`:[`c`]");
    add_stream("west", "`name`:`DR`,`subjects`:[`m`]");
    add_stream("west", "`name`:`R`,`subjects`:[`_RESTORED.R`]");
    find_mirrors();
    assert_int_equal(setup_missing_mirrors(&setup), 1);
    expect_text("missing  mirror R&D's/NEW_MIRROR of NEW (east)");
    expect_text("/B gets no mirror: it is failed over, and has no copy in east");
    expect_text("/EMPTIED gets no mirror: it is failed over");
    expect_text("/C gets no mirror: it is fenced");
    expect_text("/C_MIRROR gets no mirror: it is the promoted mirror of C in east");
    expect_text("/DR gets no mirror: it is in an unfinished move");
    expect_text("/R gets no mirror: it is not open yet");
}

static void a_fenced_origin_without_a_named_successor_holds_back_every_candidate(void **state)
{
    (void)state;
    setup.facts.primary_servers = 1;
    add_stream("east", "`name`:`C`,`subjects`:[`_FENCED.C.>`]");
    add_stream("west", "`name`:`DR`,`subjects`:[`c`]");
    find_mirrors();
    assert_int_equal(setup_missing_mirrors(&setup), 0);
    expect_text("/DR gets no mirror: it is possibly the promoted mirror of C");
}

static void a_dead_region_gets_nothing_and_the_unprotected_streams_are_named(void **state)
{
    (void)state;
    add_stream("west", "`name`:`A`");
    take_page("{`missing`:[`OLD`]}");
    find_mirrors();
    assert_int_equal(setup_missing_mirrors(&setup), 0);
    expect_text("unknown  mirror R&D's/A_MIRROR of A (east): the stream is unprotected while no "
                "JetStream server of east responds");
    assert_int_equal(setup_exit_code(&setup), SETUP_EXIT_UNKNOWN);
}

static void patterns_limit_the_mirrors_and_the_command_to_run_next(void **state)
{
    (void)state;
    const char *patterns[] = {"KEY/T_*", "R&D's/B"};
    setup.patterns = (struct config_list){patterns, 2};
    add_stream("east", "`name`:`A`");
    add_stream("east", "`name`:`B`");
    add_stream("east", "`name`:`T_1`");
    assert_true(setup_mirrors_find(&setup.facts, &(struct config_list){0}, &setup.mirrors));
    setup_mirrors_limit(&setup.mirrors, &setup.patterns);
    setup_report_streams(&setup, &out);
    assert_string_equal(out.text, "missing  mirror R&D's/B_MIRROR of B (west)\n"
                                  "missing  mirror R&D's/T_1_MIRROR of T_1 (west)\n");
    setup_report_next(&setup, NULL, &out);
    expect_text("--mirrors --tail-mirror-size 2MiB --streams 'KEY/T_*' --streams 'R&D'\\''s/B'");
}

/* A stream of 40 MiB. */
static void add_large(const char *region, const char *name)
{
    char page[256];
    (void)snprintf(page, sizeof(page),
                   "{`streams`:[{`config`:{`name`:`%s`},`cluster`:{`name`:`%s`},"
                   "`state`:{`messages`:1,`bytes`:41943040}}]}",
                   name, region);
    take_page(page);
}

static void each_destination_has_its_own_space(void **state)
{
    (void)state;
    take_servers("2.15.0", 30, 100);
    add_large("east", "A");
    add_large("west", "B");
    find_mirrors();
    expect_text("missing  mirror R&D's/A_MIRROR of A (west)");
    expect_text("failed   mirror R&D's/B_MIRROR of B (east): it does not fit");
}

static void an_unattended_mirror_leaves_the_space_of_every_second_copy(void **state)
{
    (void)state;
    setup.erases_origins = setup.is_unattended = true;
    setup.share = 100;
    take_limits(0, "{`limits`:{`max_storage`:157286400},`storage`:0}");
    add_large("east", "A");
    add_large("east", "B");
    find_mirrors();
    assert_int_equal(setup_missing_mirrors(&setup), 1);
    expect_text("/B_MIRROR of B (west): it does not fit: it needs 40");
    expect_text("beside what a failover needs");
    assert_string_equal(setup.shortages != NULL ? setup.shortages : "", "");
}

/* ---- the observer's budget ---- */

/* One turn of the observer. Returns how many mirrors and tail mirrors it would create. */
static size_t take_turn(const char *limits)
{
    setup_mirrors_end(&setup.tails);
    setup_mirrors_end(&setup.mirrors);
    setup.is_unattended = true;
    setup.share = 50;
    setup.tail_bytes = 0;
    if (limits != NULL) {
        take_limits(0, limits);
    }
    find_mirrors();
    strbuf_reset(&out);
    setup_report_streams(&setup, &out);
    setup_report_warnings(&setup, &out);
    return setup_missing_mirrors(&setup);
}

static void all_that_farshore_has_made_counts_against_the_streams(void **state)
{
    (void)state;
    add_stream("west", "`name`:`FARSHORE_JOURNAL`");
    add_stream("west", "`name`:`DELETED_MIRROR`,`mirror`:{`name`:`DELETED`}");
    add_stream("west", "`name`:`MARKED`,`mirror`:{`name`:`X`},`metadata`:{`farshore.auto`:`true`}");
    add_stream("west", "`name`:`THEIRS`,`mirror`:{`name`:`X`}");
    add_stream("east", "`name`:`A`");
    add_stream("east", "`name`:`B`");
    add_stream("east", "`name`:`C`");
    assert_int_equal(take_turn("{`streams`:7,`limits`:{`max_streams`:12}}"), 2);
    expect_text("no-room the mirror of R&D's/C does not fit: 10 of the 12 streams of account R&D's "
                "would be in use");
    assert_true(auto_mark_is_set(json_span_buf(&setup.mirrors.rows[0].config)));
    assert_int_equal(take_turn("{`streams`:3,`limits`:{`max_streams`:8}}"), 1);
    expect_text("R&D's/B does not fit (and 1 more): farshore would use 5 of the 8 streams");
    expect_text("over-budget\n");
    assert_null(strstr(out.text, "C_MIRROR"));
    assert_int_equal(take_turn("{`streams`:3,`limits`:{`max_streams`:5}}"), 0);
    expect_text("over-budget the mirrors have outgrown their budget: farshore uses 3 of the 5");
}

static void replicas_reservations_and_snapshots_count_against_the_bytes(void **state)
{
    static const char *const limits = "{`limits`:{`max_storage`:104857600,`max_memory`:10485760}}";
    (void)state;
    add_stream("east", "`name`:`A`,`num_replicas`:2,`max_bytes`:12582912");
    add_stream("east", "`name`:`B`,`storage`:`memory`,`max_bytes`:4194304");
    assert_int_equal(take_turn(limits), 1);
    expect_text("R&D's/B does not fit: 8.0 MiB of the 10.0 MiB of memory of account R&D's would");
    setup.facts.accounts[0].snapshot_bytes = 30 * MIB;
    assert_int_equal(take_turn(limits), 0);
    expect_text("R&D's/A does not fit (and 1 more): farshore would use 54.0 MiB of the 100.0 MiB");
}

static void each_tier_has_its_own_budget(void **state)
{
    (void)state;
    add_stream("west", "`name`:`FARSHORE_JOURNAL`,`num_replicas`:2");
    add_stream("east", "`name`:`A`,`num_replicas`:2");
    add_stream("east", "`name`:`B`,`num_replicas`:1");
    assert_int_equal(take_turn("{`tiers`:{`R1`:{`streams`:1,`limits`:{`max_streams`:3}},"
                               "`R2`:{`streams`:2,`limits`:{`max_streams`:3}}}}"),
                     1);
    expect_text("R&D's/A does not fit: farshore would use 2 of the 3 streams of tier R2 of");
}

static void the_servers_bound_an_account_without_limits(void **state)
{
    (void)state;
    take_servers("2.15.3", 9000, 99);
    setup.wants_tails = setup.erases_origins = false;
    for (const char *name = "ABCD"; *name != '\0'; name++) {
        add_large("east", (const char[]){*name, '\0'});
    }
    assert_int_equal(take_turn(NULL), 0);
    expect_text("the limits of account R&D's are unknown");
    assert_int_equal(take_turn("{`limits`:{}}"), 3);
    expect_text("would use 160.0 MiB of the 300.0 MiB of file storage of the servers in west");
    take_servers("2.15.3", 9000, 59);
    setup.wants_tails = setup.erases_origins = false;
    assert_int_equal(take_turn("{`limits`:{}}"), 0);
    expect_text("would use 40.0 MiB of the 60.0 MiB of file storage of server w");
}

static void a_tail_mirror_leaves_budget_for_later_streams(void **state)
{
    (void)state;
    take_servers("2.15.3", 9000, 9000);
    add_stream("east", "`name`:`A`");
    assert_int_equal(take_turn("{`limits`:{`max_storage`:104857600}}"), 2);
    assert_int_equal(setup.tails.rows[0].max_bytes, 4 * MIB);
    assert_true(auto_mark_is_set(json_span_buf(&setup.tails.rows[0].config)));
}

static void the_observer_protects_a_work_queue_only_where_it_can_have_a_copy(void **state)
{
    (void)state;
    take_servers("2.15.3", 9000, 9000);
    add_stream("east", "`name`:`SMALL`,`subjects`:[`s`],`retention`:`workqueue`,`max_msgs`:100");
    give_consumers("SMALL", WORKER);
    assert_int_equal(take_turn("{`limits`:{}}"), 0);
    expect_text("SMALL gets no mirror: it is a queue, whose jobs a mirror can take or hold back");
    setup.erases_origins = setup.facts.copies_queues = true;
    assert_int_equal(take_turn(NULL), 1);
    assert_string_equal(setup.mirrors.rows[0].name, "SMALL_COPY");
}

/* With three replicas in its config, a leader, and these followers. */
static void add_replicated(const char *name, const char *retention, const char *followers)
{
    char page[512];
    (void)snprintf(
        page, sizeof(page),
        "{`streams`:[{`config`:{`name`:`%s`,`subjects`:[`j`],`retention`:`%s`," ACCEPTS_MIRROR
        ",`num_replicas`:3},`cluster`:{`name`:`east`,`leader`:`e`,`replicas`:[%s]},"
        "`state`:{`last_seq`:0}}]}",
        name, retention, followers);
    take_page(page);
    give_consumers(name, WORKER);
}

static void a_queue_gets_no_mirror_while_it_lacks_a_server(void **state)
{
    (void)state;
    take_servers("2.15.3", 9000, 9000);
    add_replicated("A", "workqueue", "{`name`:`f`}");
    add_replicated("B", "interest", "{`name`:`f`}");
    add_replicated("C", "limits", "{`name`:`f`}");
    add_replicated("D", "workqueue", "{`name`:`f`},{`name`:`g`,`offline`:true}");
    find_mirrors();
    assert_int_equal(setup.mirrors.count, 4);
    assert_int_equal(setup.mirrors.rows[0].state, SETUP_MIRROR_FAILED);
    assert_int_equal(setup.mirrors.rows[1].state, SETUP_MIRROR_FAILED);
    assert_int_equal(setup.mirrors.rows[2].state, SETUP_MIRROR_MISSING);
    assert_int_equal(setup.mirrors.rows[3].state, SETUP_MIRROR_MISSING);
    expect_text("the origin has fewer servers than replicas");
}

static void print_nack(bool has_existing)
{
    find_mirrors();
    strbuf_reset(&out);
    setup_nack_put(&(struct setup_nack){.state = &setup, .has_existing = has_existing}, &out);
}

static void a_nack_object_has_the_mirrors_settings_and_cannot_change_it(void **state)
{
    (void)state;
    add_stream("east", "`name`:`A`,`subjects`:[`a`],`storage`:`file`,`max_age`:0,`max_msgs`:-1,"
                       "`max_bytes`:9007199254740993,`future`:1,`other_future`:false,"
                       "`consumer_limits`:{`inactive_threshold`:1500},`metadata`:{`team`:`x`}");
    add_stream("east", "`name`:`JOBS`,`retention`:`workqueue`");
    give_consumers("JOBS", "[]");
    add_stream("east", "`name`:`B`");
    add_stream("west", "`name`:`B_DR`,`mirror`:{`name`:`B`}");
    print_nack(false);
    expect_text("set kubernetes.nack");
    expect_text("# R&D's/JOBS gets no object: a work queue");
    expect_text(
        json("spec:\n  preventUpdate: true\n  preventDelete: true\n  account: `r-d-s` # an Account "
             "object; needs --control-loop or --crd-connect\n"
             "  storage: file\n  maxAge: 0s\n  name: `A_MIRROR`\n  mirror:\n    name: `A`\n"
             "  placement:\n    cluster: `west`\n  replicas: 1\n  maxMsgs: -1\n"
             "  maxBytes: 9007199254740993\n  consumerLimits:\n    inactiveThreshold: 1500ns\n"
             "  metadata: {`team`: `x`}\n# NACK has no field for these settings, so a mirror "
             "that it creates lacks them: future\n"));
    assert_null(strstr(out.text, "B_DR"));
}

static void nack_objects_have_distinct_names_and_their_text_stays_text(void **state)
{
    (void)state;
    add_stream("east", "`name`:`A_B`,`description`:`x\\n---\\n\\`y\\`: \xc2\x85\\ud83d\\ude00`");
    add_stream("east", "`name`:`a-b`");
    add_stream("west", "`name`:`DR`,`mirror`:{`name`:`a-b`,`subject_transforms`:[{`src`:`a`}]},"
                       "`metadata`:{`_nats.ver`:`2`,`farshore.tail`:`{}`,`a: b`:`#`}");
    add_stream("east", "`name`:`a_b`");
    print_nack(true);
    expect_text(json("description: `x\\u000a---\\u000a\\`y\\`: \\u0085\\U0001f600`\n"));
    expect_text(
        json("    subjectTransforms:\n      -\n        source: `a`\n  metadata: {`a: b`: `#`}"));
    const char *start = "  name: \"r-d-s-a-b-mirror-";
    const char *first = strstr(out.text, start);
    assert_non_null(first);
    const char *second = strstr(first + 1, start);
    assert_non_null(second);
    assert_memory_not_equal(first, second, strcspn(first, "\n"));
}

static void a_pattern_that_matches_no_stream_is_reported(void **state)
{
    (void)state;
    const char *patterns[] = {"KEY/A*", "KEY/NOPE"};
    setup.patterns = (struct config_list){patterns, 2};
    add_stream("east", "`name`:`A`");
    setup_report(&setup, &out);
    expect_text("warning  --streams KEY/NOPE matches no known stream");
    assert_null(strstr(out.text, "KEY/A*"));
}

static const struct CMUnitTest tests[] = {
    TEST(after_a_switchover_the_mirrors_belong_in_the_primary),
    TEST(each_origin_gets_its_mirror_in_the_other_region),
    TEST(what_a_failover_has_left_gets_no_second_mirror),
    TEST(a_fenced_origin_without_a_named_successor_holds_back_every_candidate),
    TEST(a_dead_region_gets_nothing_and_the_unprotected_streams_are_named),
    TEST(patterns_limit_the_mirrors_and_the_command_to_run_next),
    TEST(a_nack_object_has_the_mirrors_settings_and_cannot_change_it),
    TEST(nack_objects_have_distinct_names_and_their_text_stays_text),
    TEST(each_destination_has_its_own_space),
    TEST(an_unattended_mirror_leaves_the_space_of_every_second_copy),
    TEST(a_mirror_keeps_limits_and_unknown_members_byte_for_byte),
    TEST(the_mirror_of_a_sealed_object_store_takes_rollups),
    TEST(some_streams_need_or_get_no_mirror),
    TEST(a_mirror_of_another_domain_only_takes_the_name),
    TEST(a_silent_stream_makes_the_mirrors_unknown),
    TEST(a_silent_tail_mirror_hides_no_subject_from_the_users),
    TEST(a_tail_mirror_starts_beside_its_origin_after_the_slowest_mirror),
    TEST(an_origin_whose_mirror_is_planned_gets_a_tail_mirror_too),
    TEST(existing_tail_mirrors_are_left_alone),
    TEST(some_origins_get_no_tail_mirror),
    TEST(a_work_queue_with_unknown_consumers_is_unknown),
    TEST(one_server_before_2_10_rules_out_tail_mirrors),
    TEST(keep_names_without_the_option_is_only_a_warning),
    TEST(a_gate_protects_neither_memory_nor_a_counter_s_dropped_increments),
    TEST(gates_count_only_with_a_working_watcher_on_each_server),
    TEST(a_tail_mirror_holds_15_minutes_within_its_origins_limits),
    TEST(tail_mirrors_share_half_of_what_a_failover_leaves),
    TEST(a_short_tail_mirror_says_what_it_would_need),
    TEST(older_servers_multiply_the_reservations_of_tail_mirrors),
    TEST(the_servers_space_and_tags_bound_a_tail_mirror),
    TEST(what_does_not_fit_is_named_with_its_numbers),
    TEST(an_account_need_not_reserve_max_bytes_twice),
    TEST(a_second_copy_takes_over_the_reservation_of_its_mirror),
    TEST(a_mirror_may_take_a_failovers_space_and_a_tail_mirror_may_not),
    TEST(the_given_size_overrides_and_gates_make_a_misfit_harmless),
    TEST(the_buckets_fit_their_account_or_another_is_named),
    TEST(a_queue_gets_a_mirror_only_where_that_is_safe),
    TEST(the_mirror_of_a_queue_keeps_finished_messages_within_a_limit),
    TEST(an_accepted_queue_is_not_offered_again),
    TEST(a_queue_with_sources_is_offered_as_empty_and_a_sealed_one_is_not),
    TEST(a_queue_with_an_uncovered_subject_is_told_how_to_get_a_mirror),
    TEST(mqtts_unfinished_exchanges_are_offered_as_empty),
    TEST(a_lock_in_the_wrong_region_is_a_warning),
    TEST(a_lock_in_an_account_without_a_login_is_found),
    TEST(nsc_commands_quote_names_and_subjects),
    TEST(server_configuration_quotes_them_too),
    TEST(all_that_farshore_has_made_counts_against_the_streams),
    TEST(replicas_reservations_and_snapshots_count_against_the_bytes),
    TEST(each_tier_has_its_own_budget),
    TEST(the_servers_bound_an_account_without_limits),
    TEST(a_tail_mirror_leaves_budget_for_later_streams),
    TEST(the_observer_protects_a_work_queue_only_where_it_can_have_a_copy),
    TEST(a_queue_gets_no_mirror_while_it_lacks_a_server),
    TEST(only_the_operator_may_publish_to_a_future_stream),
    TEST(only_a_new_lock_gets_an_account_of_its_own),
    TEST(the_observer_may_erase_only_from_mirrors_that_setup_makes),
    TEST(only_servers_that_reserve_the_prefix_get_the_mirrors_import),
    TEST(the_unit_runs_an_installed_program),
    TEST(a_pattern_that_matches_no_stream_is_reported),
};

int main(void)
{
    return cmocka_run_group_tests(tests, NULL, NULL);
}

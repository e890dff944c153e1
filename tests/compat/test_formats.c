/*
 * test_formats.c - today's decoders read what 0.4.0 to 0.6.0 stored.
 *
 * The make_fixtures scripts in tests/integration/released say how each file came about.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/journal_state.h"
#include "farshore/actions/orphan_snapshots.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/formats/meta_members.h"
#include "farshore/core/formats/orphan.h"
#include "farshore/core/formats/outcome_counts.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/formats/reduced_mirror.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"

#define OF_0_4_0 FS_FIXTURES "/2a889339/"
#define OF_0_5_0 FS_FIXTURES "/eee7351d/"
#define OF_0_6_0 FS_FIXTURES "/09adbdd6/"
#define FILE_BYTES (64 << 10)
#define MIRRORED 10 /* messages of each stream */

static const char *const regions[] = {"east", "west"};

/* Valid until the next call. */
static struct json_span read_fixture(const char *path)
{
    static char text[FILE_BYTES];
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        fail_msg("cannot open %s", path);
        return (struct json_span){0};
    }
    size_t length = fread(text, 1, sizeof(text) - 1, file);
    assert_true(feof(file) && fclose(file) == 0);
    text[length] = '\0';
    return json_span(text, length);
}

/* Valid until the next call. */
static const char *text_of(struct json_span object, const char *member)
{
    static char text[FILE_BYTES];
    assert_true(json_get_text(json_member(object, member), "", text, sizeof(text)));
    return text;
}

static struct lock_value read_lock(struct json_span stream, const char *subject)
{
    const char *text = text_of(json_get(stream, "messages"), subject);
    struct lock_value lock;

    lock_value_read(text, strlen(text), &lock);
    assert_true(lock.is_held && lock.epoch > 0 && lock.at_ns > 0);
    assert_string_equal(lock.host, "ops-1");
    assert_non_null(strstr(lock.run, "-leader-"));
    return lock;
}

static void each_region_has_the_lock_of_one_holder_and_its_copies(void **state)
{
    const struct json_span streams = read_fixture(OF_0_4_0 "locks.json");
    const struct json_span bucket = json_member(streams, "KV_FARSHORE_LOCK");
    const struct lock_value shown = read_lock(bucket, "$KV.FARSHORE_LOCK.lock");
    const int64_t deployment_ns = own_read_deployment_time(json_get(bucket, "config"));
    char name[OWN_NAME_BYTES], subject[OWN_NAME_BYTES];
    (void)state;

    assert_true(shown.is_regional && shown.holding[0] != '\0' && deployment_ns > 0);
    assert_true(json_lists_text(bucket, "config.subjects", OWN_HOLDER_SUBJECT));
    for (size_t i = 0; i < 2; i++) {
        struct json_span stream = json_member(streams, own_name(name, OWN_LOCK_STREAM, regions[i]));
        struct lock_value held = read_lock(stream, own_name(subject, OWN_LOCK_SUBJECT, regions[i]));
        assert_true(own_is_regional_lock(name));
        assert_string_equal(held.holding, shown.holding);
        assert_int_equal(own_read_deployment_time(json_get(stream, "config")), deployment_ns);
        assert_true(json_has(streams, own_name(name, OWN_STATE_COPY, regions[i])) &&
                    own_is_copy(name));
        assert_true(json_has(streams, own_name(name, OWN_JOURNAL_COPY, regions[i])) &&
                    own_is_copy(name));
    }
}

static void the_record_of_replaced_origins_names_them_in_their_region(void **state)
{
    const struct json_span fixture = read_fixture(OF_0_4_0 "replaced.json");
    const struct json_span entries = replaced_read(json_get(fixture, "config"));
    const char *account = text_of(fixture, "account_key");
    (void)state;

    assert_true(json_is_text(fixture, "config.name", REPLACED_STREAM));
    assert_true(replaced_has(entries, replaced_entry_of(account, "ORDERS", "east")));
    assert_true(replaced_has(entries, replaced_entry_of(account, "JOBS", "east")));
    assert_false(replaced_has(entries, replaced_entry_of(account, "ORDERS", "west")));
}

static void the_pairs_have_the_reservations_and_the_promotions(void **state)
{
    const struct json_span fixture = read_fixture(OF_0_4_0 "domains.json");
    const struct json_span before = json_get(fixture, "pairs_after_setup.west");
    const struct json_span after = json_get(fixture, "pairs_after_failover");
    const struct json_span subjects = json_span_text("[\"orders.>\"]");
    struct promoted promoted;
    (void)state;

    assert_true(json_is_text(before, "name", PAIR_NOTES));
    assert_true(pair_is_reserved(before, subjects));
    assert_false(pair_is_reserved(after, subjects));
    assert_true(promoted_read_note(pair_note_find(after, NOTE_PROMOTED, "ORDERS"), 1, &promoted));
    assert_string_equal(promoted.from, "east");
    assert_string_equal(promoted.origin, "ORDERS");
    assert_int_equal(promoted.seq, MIRRORED);
    assert_true(promoted.at_ns > 0);
}

static void the_stream_of_refused_messages_has_its_name_and_record(void **state)
{
    const struct json_span config = json_get(read_fixture(OF_0_4_0 "refused.json"), "config");
    struct tail_record record;
    char name[STREAM_NAME_BYTES];
    (void)state;

    assert_true(tail_refused_name("ORDERS", name) && json_is_text(config, "name", name));
    assert_true(tail_record_read_any(config, &record) && record.is_late);
    assert_int_equal(record.after_seq, MIRRORED);
}

static void the_observers_copies_have_its_mark(void **state)
{
    const struct json_span streams = read_fixture(OF_0_5_0 "marks.json");
    (void)state;

    assert_true(auto_mark_is_set(json_get(streams, "KV_T_LIVE_MIRROR.config")));
    assert_true(auto_mark_is_set(json_get(streams, "FARSHORE_TAIL_KV_T_LIVE.config")));
    assert_false(auto_mark_is_set(json_get(streams, "KV_T_LIVE.config")));
}

static void the_copies_of_a_deleted_stream_are_kept_from_the_noted_time(void **state)
{
    static const char *const copies[] = {"KV_T_GONE_MIRROR", "FARSHORE_TAIL_KV_T_GONE"};
    const struct json_span streams = read_fixture(OF_0_5_0 "marks.json");
    (void)state;

    for (size_t i = 0; i < 2; i++) {
        struct orphan_evidence evidence = {.copy = json_member(streams, copies[i]),
                                           .keep_ns = 60 * NS_PER_S};
        assert_int_equal(orphan_judge(&evidence), ORPHAN_WAIT);
        evidence.keep_ns = NS_PER_S; /* the streams were read some seconds after the deletion */
        assert_int_equal(orphan_judge(&evidence), ORPHAN_EXPIRE);
    }
}

static void the_observers_snapshots_are_counted(void **state)
{
    (void)state;
    /* stream.tar.s2 and backup.json, of the mirror and of the tail mirror */
    assert_int_equal(orphan_snapshots_bytes(OF_0_5_0 ORPHAN_SNAPSHOTS_FOLDER, "APP"),
                     270 + 678 + 325 + 805);
}

static void the_record_of_a_comparison_counts_only_for_its_origin(void **state)
{
    const struct json_span streams = read_fixture(OF_0_5_0 "notes.json");
    const int64_t compared_ns = copy_read_compared(json_get(streams, "SAME_MIRROR.config"));
    struct copy_state origin;
    (void)state;

    assert_true(copy_state_read(json_member(streams, "SAME"), &origin));
    assert_true(copy_is_compared(compared_ns, origin.created_ns));
    assert_false(copy_is_compared(compared_ns, origin.created_ns + 60 * NS_PER_S));
}

static void a_mirror_with_a_lowered_limit_has_its_full_limit_and_its_record(void **state)
{
    const struct json_span streams = read_fixture(OF_0_5_0 "notes.json");
    const struct json_span config = json_get(streams, "LARGE_MIRROR.config");
    struct tail_record record;
    (void)state;

    assert_int_equal(reduced_read_full(config), 1400 << 20);
    assert_true(tail_record_read_any(config, &record) && record.has_earlier);
    assert_int_equal(record.after_seq, 3);
}

static void the_record_of_a_removed_server_names_it_and_its_region(void **state)
{
    const struct json_span config = json_get(read_fixture(OF_0_6_0 "notes.json"), REPLACED_STREAM);
    char record[REMOVED_RECORD_BYTES];
    struct removed_server removed;
    (void)state;

    assert_true(removed_server_find(config, record));
    assert_true(removed_server_read(record, &removed));
    assert_string_equal(removed.server, "east-n3");
    assert_string_equal(removed.region, "east");
    assert_int_equal(removed.members, 3);
}

/* The list has hashes, so a change of the hash would let a failover remove that server. */
static void a_saved_server_lists_the_stream_of_its_sole_durable(void **state)
{
    const char *text = read_fixture(OF_0_6_0 "bucket/servers.jsonl").text;
    size_t servers = 0;
    (void)state;

    while (text != NULL && (text = strstr(text, "\n{")) != NULL) { /* skips the header */
        text++;
        const struct json_span line = json_span(text, strcspn(text, "\n"));
        const char *list = text_of(line, "sole_durables");
        assert_int_equal(sole_durables_have(list, "APP", "ORDERS"),
                         json_is_text(line, "server", "east-n1"));
        assert_false(sole_durables_have(list, "APP", "SCRATCH"));
        servers++;
    }
    assert_int_equal(servers, 6);
}

static void a_recreated_ephemeral_consumer_is_recognised(void **state)
{
    (void)state;
    assert_true(ephemeral_is_recreated(json_get(read_fixture(OF_0_6_0 "notes.json"), "dashboard")));
}

/* Reads no text, so that the numbers can only come from `counts`. */
static struct outcome_counts read_outcome(const char *path)
{
    struct journal_state *journal = NULL;

    assert_int_equal(journal_read(path, &journal, NULL), ST_OK);
    assert_int_equal(journal->state, RUN_DONE);
    const struct outcome_counts counts = outcome_counts_read(journal->counts, "");
    journal_state_free(journal);
    return counts;
}

static void the_journals_have_the_numbers_of_their_outcomes(void **state)
{
    const struct outcome_counts failover = read_outcome(OF_0_6_0 "failover.journal");
    const struct outcome_counts switchover = read_outcome(OF_0_6_0 "switchover.journal");
    (void)state;

    assert_true(failover.streams == 2 && failover.has_estimate);
    assert_true(failover.lost.low == 0 && failover.lost.high == 4);
    assert_true(switchover.streams == 1 && !switchover.has_estimate);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_region_has_the_lock_of_one_holder_and_its_copies),
        cmocka_unit_test(the_record_of_replaced_origins_names_them_in_their_region),
        cmocka_unit_test(the_pairs_have_the_reservations_and_the_promotions),
        cmocka_unit_test(the_stream_of_refused_messages_has_its_name_and_record),
        cmocka_unit_test(the_observers_copies_have_its_mark),
        cmocka_unit_test(the_copies_of_a_deleted_stream_are_kept_from_the_noted_time),
        cmocka_unit_test(the_observers_snapshots_are_counted),
        cmocka_unit_test(the_record_of_a_comparison_counts_only_for_its_origin),
        cmocka_unit_test(a_mirror_with_a_lowered_limit_has_its_full_limit_and_its_record),
        cmocka_unit_test(the_record_of_a_removed_server_names_it_and_its_region),
        cmocka_unit_test(a_saved_server_lists_the_stream_of_its_sole_durable),
        cmocka_unit_test(a_recreated_ephemeral_consumer_is_recognised),
        cmocka_unit_test(the_journals_have_the_numbers_of_their_outcomes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

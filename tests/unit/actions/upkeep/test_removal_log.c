/*
 * test_removal_log.c - the times of the removals, and which messages a mirror loses for them.
 */
#include "support/cmocka_all.h"

#include "actions/steps/mirrors/repair_impl.h"
#include "actions/upkeep/removal_log.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "support/random.h"

#define START_NS (INT64_C(1800000000) * NS_PER_S)
#define DAY_NS (1440 * NS_PER_MINUTE)
#define MIRRORS 3
#define SEQS 300

/* One origin and its mirror, with what the log can only estimate. */
struct pair {
    bool is_in_origin[SEQS], is_in_mirror[SEQS];
    int64_t removed_ns[SEQS];
    uint64_t last_seq;
    int64_t bytes_each;
    bool is_ordered;
    struct removal_log log;
};

static void change_origin(struct pair *pair, struct test_random *random, int64_t now_ns)
{
    for (uint64_t n = test_random_below(random, 12); n > 0 && pair->last_seq + 1 < SEQS; n--) {
        pair->last_seq++;
        pair->is_in_origin[pair->last_seq] = pair->is_in_mirror[pair->last_seq] = true;
    }
    uint64_t first = test_random_below(random, 3) == 0 ? 1 : test_random_below(random, SEQS);
    uint64_t end = first + test_random_below(random, first == 1 ? pair->last_seq + 1 : 8);
    for (uint64_t seq = first; seq < end && seq <= pair->last_seq; seq++) {
        pair->removed_ns[seq] = pair->is_in_origin[seq] ? now_ns : pair->removed_ns[seq];
        pair->is_in_origin[seq] = false;
    }
}

static void compare(struct pair *pair, int64_t now_ns)
{
    struct seq_set removed = {0};
    for (uint64_t seq = 1; seq <= pair->last_seq; seq++) {
        if (pair->is_in_mirror[seq] && !pair->is_in_origin[seq]) {
            seq_set_add(&removed, (struct seq_range){seq, seq, seq});
        }
    }
    assert_true(removal_log_update(&pair->log, &removed, pair->last_seq, pair->is_ordered, now_ns));
    seq_set_end(&removed);
}

static void restart(struct removal_log *log, size_t most)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    struct json_out out = json_out(&text);
    removal_log_put(log, most, &out, NULL);
    removal_log_read(log, json_span_buf(&text));
    strbuf_destroy(&text);
}

static int64_t logged_ns(const struct removal_log *log, uint64_t seq)
{
    for (size_t i = 0; i < log->count; i++) {
        if (log->rows[i].first <= seq && seq <= log->rows[i].last) {
            return log->rows[i].at_ns;
        }
    }
    fail();
    return 0;
}

struct effect {
    int64_t freed_bytes;
    int64_t newest_erased_ns, oldest_kept_ns; /* by the logs */
    int64_t newest_removal_ns;                /* in truth, of the erased messages */
};

static void erase(struct pair *pair, struct removal_quota quota, struct effect *effect)
{
    struct seq_set chosen = {0};
    uint64_t purge_end = removal_log_select(&pair->log, quota, &chosen);
    for (uint64_t seq = 1; seq < SEQS; seq++) {
        bool is_removed = pair->is_in_mirror[seq] && !pair->is_in_origin[seq];
        int64_t at_ns = is_removed ? logged_ns(&pair->log, seq) : 0;
        assert_true(!is_removed || at_ns >= pair->removed_ns[seq]);
        if (seq_set_has(&chosen, seq)) {
            assert_true(is_removed);
            assert_true(!pair->is_ordered || seq < purge_end);
            pair->is_in_mirror[seq] = false;
            effect->freed_bytes += pair->bytes_each;
            effect->newest_erased_ns = wide_later(effect->newest_erased_ns, at_ns);
            effect->newest_removal_ns =
                wide_later(effect->newest_removal_ns, pair->removed_ns[seq]);
        } else if (is_removed) {
            assert_true(seq >= purge_end);
            effect->oldest_kept_ns = wide_least(effect->oldest_kept_ns, at_ns);
        }
    }
    seq_set_end(&chosen);
}

static void take_turn(struct pair *pairs, int64_t wanted_bytes, int64_t due_ns)
{
    struct removal_source sources[MIRRORS] = {0};
    struct effect effect = {.oldest_kept_ns = INT64_MAX};
    int64_t left = wanted_bytes;
    for (size_t i = 0; i < MIRRORS; i++) {
        sources[i] = (struct removal_source){
            .log = &pairs[i].log, .limits = {{&left, pairs[i].bytes_each}}, .limit_count = 1};
    }
    assert_true(removal_choose(sources, MIRRORS, due_ns));
    for (size_t i = 0; i < MIRRORS; i++) {
        erase(&pairs[i], sources[i].quota, &effect);
    }
    assert_true(effect.newest_erased_ns <= effect.oldest_kept_ns);
    assert_true(effect.oldest_kept_ns > due_ns);
    assert_true(effect.freed_bytes >= wanted_bytes || effect.oldest_kept_ns == INT64_MAX);
    if (effect.newest_removal_ns > due_ns) { /* early, so less than one message too many */
        assert_true(wanted_bytes > 0 && effect.freed_bytes < wanted_bytes + 100);
    }
}

static void only_removed_messages_go_the_oldest_first_and_no_more_than_needed(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct test_random random = {seed};
        struct pair pairs[MIRRORS] = {0};
        int64_t now_ns = START_NS;
        for (size_t i = 0; i < MIRRORS; i++) {
            pairs[i].bytes_each = 1 + (int64_t)test_random_below(&random, 100);
            pairs[i].is_ordered = i == 0;
        }
        for (int turn = 0; turn < 50; turn++) {
            now_ns += NS_PER_S + (int64_t)test_random_below(&random, DAY_NS);
            for (size_t i = 0; i < MIRRORS; i++) {
                removal_log_shorten(&pairs[i].log, now_ns);
                change_origin(&pairs[i], &random, now_ns);
                if (test_random_below(&random, 10) == 0) {
                    restart(&pairs[i].log, test_random_below(&random, 20));
                }
                compare(&pairs[i], now_ns);
            }
            bool is_full = test_random_below(&random, 4) == 0;
            take_turn(pairs, is_full ? (int64_t)test_random_below(&random, 2000) : 0,
                      now_ns - 7 * DAY_NS);
        }
        for (size_t i = 0; i < MIRRORS; i++) {
            removal_log_end(&pairs[i].log);
        }
    }
}

static void update(struct removal_log *log, uint64_t last, uint64_t known_seq, int64_t now_ns)
{
    struct seq_set removed = {0};
    seq_set_add(&removed, (struct seq_range){1, last, 1});
    assert_true(removal_log_update(log, &removed, known_seq, false, now_ns));
    seq_set_end(&removed);
}

static void a_week_of_purges_is_a_short_log_whose_times_still_age(void **state)
{
    struct removal_log log = {0};
    (void)state;
    for (int64_t minute = 0; minute < 7 * 1440; minute += 2) {
        update(&log, (uint64_t)minute + 1, (uint64_t)minute + 1, START_NS + minute * NS_PER_MINUTE);
        removal_log_shorten(&log, START_NS + minute * NS_PER_MINUTE);
        if (minute % 1000 == 0) {
            restart(&log, SIZE_MAX);
        }
    }
    assert_in_range(log.count, 100, 300);
    assert_in_range(log.rows[0].at_ns, START_NS, START_NS + 70 * NS_PER_MINUTE);
    removal_log_end(&log);
}

static uint64_t count_chosen(const struct removal_log *log, int64_t due_ns)
{
    struct removal_source source = {.log = log};
    struct seq_set chosen = {0};
    assert_true(removal_choose(&source, 1, due_ns));
    (void)removal_log_select(log, source.quota, &chosen);
    uint64_t count = chosen.total;
    seq_set_end(&chosen);
    return count;
}

static void a_stored_time_is_kept_but_erases_nothing_until_a_comparison_confirms_it(void **state)
{
    struct removal_log log = {0};
    (void)state;
    update(&log, 50, 100, START_NS);
    restart(&log, SIZE_MAX);
    assert_int_equal(count_chosen(&log, INT64_MAX), 0);
    update(&log, 10, 10, START_NS + 2 * DAY_NS);
    assert_int_equal(count_chosen(&log, INT64_MAX), 10);
    update(&log, 70, 100, START_NS + 2 * DAY_NS);
    assert_int_equal(count_chosen(&log, START_NS + DAY_NS), 50);
    removal_log_end(&log);
}

static void the_comparison_before_an_erasure_leaves_its_quota_whole(void **state)
{
    struct removal_log log = {0};
    struct removal_source source = {.log = &log};
    struct seq_set chosen = {0};
    (void)state;
    update(&log, 50, 100, START_NS + NS_PER_S);
    assert_true(removal_choose(&source, 1, START_NS + DAY_NS));
    update(&log, 60, 100, START_NS + DAY_NS);
    assert_int_equal(removal_log_select(&log, source.quota, &chosen), 51);
    seq_set_end(&chosen);
    removal_log_end(&log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_removed_messages_go_the_oldest_first_and_no_more_than_needed),
        cmocka_unit_test(a_week_of_purges_is_a_short_log_whose_times_still_age),
        cmocka_unit_test(a_stored_time_is_kept_but_erases_nothing_until_a_comparison_confirms_it),
        cmocka_unit_test(the_comparison_before_an_erasure_leaves_its_quota_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

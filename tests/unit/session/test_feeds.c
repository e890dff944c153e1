/*
 * test_feeds.c - walks the list of a session's feeds.
 */
#include "farshore/session/feed.h"
#include "support/cmocka_all.h"

static const struct session_feed *const listed[] = {
#define FEED(name) &feed_##name,
    SESSION_FEEDS
#undef FEED
};
#define LISTED (sizeof(listed) / sizeof(listed[0]))

static void every_feed_is_listed_once_and_can_be_opened_and_ended(void **state)
{
    (void)state;
    for (size_t i = 0; i < LISTED; i++) {
        const struct session_feed *feed = listed[i];
        bool has_threads = feed->join != NULL || feed->disconnect != NULL;
        assert_true(feed->open != NULL);
        /* State that a thread uses can only be freed by close(). */
        assert_true(feed->close != NULL || (feed->stop != NULL && !has_threads));
        for (size_t other = 0; other < i; other++) {
            assert_ptr_not_equal(feed, listed[other]);
        }
    }
}

/* It has no loop and no sink here, so a feed that started anything would crash. */
static void only_the_nats_feed_runs_without_being_configured(void **state)
{
    (void)state;
    static const struct config config;
    const struct session_options options = {
        .config = &config, .mode = "live", .is_view_only = true};
    const struct feed_env env = {.options = &options, .config = &config};
    for (size_t i = 0; i < LISTED; i++) {
        void *opened = NULL;
        if (listed[i] != &feed_nats) {
            assert_int_equal(listed[i]->open(&env, &opened, NULL), ST_OK);
            assert_null(opened);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_feed_is_listed_once_and_can_be_opened_and_ended),
        cmocka_unit_test(only_the_nats_feed_runs_without_being_configured),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

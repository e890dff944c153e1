/*
 * test_payload.c - the filters, and payloads of the longest texts. tests/doubles/webhooks.py checks the schemas.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/text.h"
#include "webhooks/payload.h"

static bool wants(enum webhook_type type, struct notice notice)
{
    const struct config_webhook webhook = {.type = type, .min_severity = NOTICE_CRITICAL};
    return payload_is_wanted(&webhook, &notice);
}

static void whoever_got_a_problem_gets_its_end(void **state)
{
    const struct notice warning = {.severity = NOTICE_WARNING, .peak = NOTICE_WARNING};
    const struct notice improved = {.severity = NOTICE_WARNING, .peak = NOTICE_CRITICAL};
    const struct notice resolved = {.peak = NOTICE_CRITICAL, .is_resolved = true};
    const struct notice quiet = {.is_resolved = true, .is_quiet = true, .may_be_open = true};
    (void)state;
    assert_false(wants(WEBHOOK_SLACK, warning) || wants(WEBHOOK_PAGERDUTY, warning));
    assert_true(wants(WEBHOOK_SLACK, improved) && !wants(WEBHOOK_PAGERDUTY, improved));
    assert_true(wants(WEBHOOK_SLACK, resolved) && wants(WEBHOOK_PAGERDUTY, resolved));
    assert_true(wants(WEBHOOK_PAGERDUTY, quiet));
    assert_false(payload_is_wanted(&(struct config_webhook){.type = WEBHOOK_JSON}, &quiet));
    struct notice readiness = quiet;
    readiness.kind = NOTICE_CHECK;
    assert_true(wants(WEBHOOK_JSON, readiness));
    assert_false(wants(WEBHOOK_SLACK, readiness));
}

/* "+KEY " for each trigger and "-KEY " for each resolve that PagerDuty gets. */
static void assert_events(enum notice_severity least, struct notice notice, const char *wanted)
{
    const struct config_webhook webhook = {.type = WEBHOOK_PAGERDUTY, .min_severity = least};
    struct notice messages[PAYLOAD_MESSAGES_MOST];
    struct strbuf events, body;
    strbuf_init(&events, alloc_heap());
    strbuf_init(&body, alloc_heap());
    notice.kind = NOTICE_RUN;
    for (size_t i = 0; i < payload_messages(&webhook, &notice, messages); i++) {
        strbuf_reset(&body);
        payload_print(WEBHOOK_PAGERDUTY, &(struct notice_origin){"prod", "host"}, 0, &messages[i],
                      "key", &body);
        const char *key = strstr(body.text, "farshore/prod/") + strlen("farshore/prod/");
        strbuf_printf(&events, "%c%.*s ", strstr(body.text, "\"resolve\"") != NULL ? '-' : '+',
                      (int)strcspn(key, "\""), key);
    }
    assert_string_equal(events.text, wanted);
    strbuf_destroy(&events);
    strbuf_destroy(&body);
}

static void warnings_have_their_own_pagerduty_key(void **state)
{
    const struct notice running = {.severity = NOTICE_WARNING, .peak = NOTICE_WARNING};
    const struct notice stopped = {.severity = NOTICE_CRITICAL, .peak = NOTICE_CRITICAL};
    const struct notice done = {.peak = NOTICE_CRITICAL, .is_resolved = true};
    const struct notice refused = {.peak = NOTICE_WARNING, .is_resolved = true};
    const struct notice restart = {.is_resolved = true, .may_be_open = true};
    (void)state;
    assert_events(NOTICE_WARNING, running, "+run/warning ");
    assert_events(NOTICE_WARNING, stopped, "+run ");
    assert_events(NOTICE_WARNING, done, "-run -run/warning ");
    assert_events(NOTICE_WARNING, restart, "-run -run/warning ");
    assert_events(NOTICE_WARNING, refused, "-run/warning "); /* an earlier run may have stopped */
    assert_events(NOTICE_CRITICAL, stopped, "+run ");
    assert_events(NOTICE_CRITICAL, done, "-run ");
}

/* The length of the string that follows `before`. */
static size_t length_after(const char *json, const char *before)
{
    const char *at = strstr(json, before);
    assert_non_null(at);
    return strcspn(at + strlen(before), "\"");
}

static void slack_text_is_escaped_and_cut_at_a_whole_entity(void **state)
{
    struct notice notice = {.at_ns = 1, .summary = "<!here>"};
    struct strbuf out;
    (void)state;
    memset(notice.run.reason, '&', sizeof(notice.run.reason) - 1);
    strbuf_init(&out, alloc_heap());
    payload_print(WEBHOOK_SLACK, &(struct notice_origin){"prod", "host"}, 0, &notice, NULL, &out);
    assert_null(strpbrk(out.text, "<>"));
    assert_non_null(strstr(out.text, "prod: &lt;!here&gt;"));
    assert_non_null(strstr(out.text, "&amp;...\""));
    assert_in_range(length_after(out.text, "\"Reason: ") + strlen("Reason: "), 2990, 3000);
    strbuf_destroy(&out);
}

static void long_names_fit_pagerduty_and_keep_their_keys_apart(void **state)
{
    struct notice notice = {.at_ns = 1};
    char name[CONFIG_MAX_TEXT] = "";
    char keys[2][256];
    (void)state;
    memset(notice.subject, 'r', sizeof(notice.subject) - 1);
    memset(notice.summary, 's', sizeof(notice.summary) - 1);
    memset(name, 'n', sizeof(name) - 1);
    for (size_t i = 0; i < 2; i++) {
        struct strbuf out;
        strbuf_init(&out, alloc_heap());
        name[sizeof(name) - 2] = (char)('0' + i);
        payload_print(WEBHOOK_PAGERDUTY, &(struct notice_origin){name, "host"}, 0, &notice, "key",
                      &out);
        size_t length = length_after(out.text, "\"dedup_key\":\"");
        assert_in_range(length, 200, 255);
        assert_in_range(length_after(out.text, "\"summary\":\""), 800, 1024);
        text_copy(keys[i], length + 1, strstr(out.text, "farshore/"));
        assert_non_null(strstr(keys[i], notice.subject));
        strbuf_destroy(&out);
    }
    assert_string_not_equal(keys[0], keys[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whoever_got_a_problem_gets_its_end),
        cmocka_unit_test(warnings_have_their_own_pagerduty_key),
        cmocka_unit_test(slack_text_is_escaped_and_cut_at_a_whole_entity),
        cmocka_unit_test(long_names_fit_pagerduty_and_keep_their_keys_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

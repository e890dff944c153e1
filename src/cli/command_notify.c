/*
 * command_notify.c - `farshore notify test`: send a test message to the configured webhooks.
 *
 * See: docs/tasks/monitoring.md
 */
#include <stdio.h>
#include <string.h>

#include "commands.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/webhooks/post.h"

/* PagerDuty gets a trigger and its resolve, so that the test leaves no incident open. */
static bool test_webhook(const struct config *config, const struct config_webhook *webhook)
{
    const struct post_target target = post_target_of(config, webhook);
    struct notice notice = {.kind = NOTICE_TEST,
                            .at_ns = clock_wall_ns(),
                            .state = "TEST",
                            .summary =
                                "This is a test of farshore's notifications; no action is needed"};
    struct post_result result;
    const char *outcome = "delivered";
    post_notice(&target, &notice, &result);
    if (result.outcome != POST_DELIVERED) {
        outcome = "FAILED";
    } else if (webhook->type == WEBHOOK_PAGERDUTY) {
        notice.is_resolved = true;
        post_notice(&target, &notice, &result);
        outcome = result.outcome == POST_DELIVERED
                      ? "triggered and resolved"
                      : "FAILED to resolve the test alert; resolve it in PagerDuty";
    }
    printf("%s (%s): %s: %s\n", webhook->name, name_of(&config_webhook_types, webhook->type),
           outcome, result.text);
    (void)fflush(stdout);
    return result.outcome == POST_DELIVERED;
}

static int unknown_webhook(const char *name, const struct config_webhook *rows, size_t count)
{
    TEXT_BUF(names);
    for (size_t i = 0; i < count; i++) {
        strbuf_printf(&names, "%s%s", i > 0 ? ", " : "", rows[i].name);
    }
    int code = usage_error("no webhook is named \"%s\"; the names are: %s", name, names.text);
    return code;
}

static int test_webhooks(const struct options *options, struct config *config)
{
    const struct config_webhook *rows = config->notifications.webhooks.rows;
    size_t count = config->notifications.webhooks.count;
    bool is_chosen[CONFIG_MAX_WEBHOOKS] = {false};
    if (count == 0) {
        return command_fail(EXIT_CONFIG,
                            "%s has no notifications.webhooks; see docs/tasks/monitoring.md",
                            config->path);
    }
    for (size_t k = 1; k < options->operand_count; k++) {
        size_t i = 0;
        while (i < count && !text_equal(rows[i].name, options->operands[k])) {
            i++;
        }
        if (i == count) {
            return unknown_webhook(options->operands[k], rows, count);
        }
        is_chosen[i] = true;
    }
    int code = 0;
    for (size_t i = 0; i < count; i++) {
        if ((is_chosen[i] || options->operand_count == 1) && !test_webhook(config, &rows[i])) {
            code = 1;
        }
    }
    return code;
}

static int run_notify(const struct options *options)
{
    static const char *const words[] = {"test"};
    if (options->operand_count == 0) {
        return usage_error("notify needs a subcommand: test");
    }
    if (strcmp(options->operands[0], words[0]) != 0) {
        return unknown_word("notify", options->operands[0], words, 1);
    }
    return with_config(options, CONFIG_FROM_FILE, test_webhooks);
}

const struct command cmd_notify = {
    .name = "notify",
    .arguments = "test [WEBHOOK...]",
    .summary = "send a test message to the observer's webhooks",
    .details =
        "Sends one message to each webhook of notifications.webhooks, or to the named ones, "
        "whatever\n"
        "their filters are, and does not retry. PagerDuty gets an alert of severity info that is "
        "resolved\n"
        "at once; it may still page. Exits with 1 if a webhook did not accept the message.\n",
    .needs_config_file = true,
    .run = run_notify,
};

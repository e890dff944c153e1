/*
 * guard_link.c - was the link between the JetStream domains closed when `check` last tested it?
 *
 * Why:   the test needs both regions, so a failover can only go by the stored result.
 * See:   include/farshore/core/guards/leaf_link.h; tests/unit/core/guards/domains/test_leaf_link.c
 */
#include "core/guards/guard_impl.h"
#include "farshore/core/guards/leaf_link.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account_api.h"

#define VALID_NS (INT64_C(30) * 24 * 3600 * NS_PER_S)
#define RISK(plan)                                                                                 \
    ": if the link is open when ", (plan)->from, " returns, ", (plan)->from,                       \
        " stores every publish a second time and takes acks"

/* The first stream with a subject that the result does not cover; NULL none. */
static const char *find_untested(const struct plan *plan, const struct leaf_result *result)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        struct json_list list = json_list(json_span_text(stream->subjects), "");
        while (stream->mirror != NULL && !stream->is_left_out && json_list_string(&list)) {
            (void)json_get_text(list.item, "", subject, sizeof(subject));
            if (!leaf_result_covers(result, stream->account_key, subject)) {
                return stream->name;
            }
        }
    }
    return NULL;
}

static void judge_result(struct guard_ctx *ctx, const struct leaf_result *result)
{
    char age[DURATION_TEXT_BYTES];
    int64_t age_ns = wide_count(model_at_ns(ctx->model) - result->at_ns);
    const char *untested = find_untested(ctx->plan, result);
    (void)duration_print_age(age, age_ns);
    if (!result->is_closed) {
        FIND_REASON(ctx, "open", NULL, NULL, GUARD_WARN, age_ns, "the link was open for ",
                    result->crossing, " ", age, " ago", RISK(ctx->plan));
    } else if (age_ns > VALID_NS) {
        FIND_REASON(ctx, "unverified", NULL, NULL, GUARD_WARN, age_ns,
                    "the link was last verified ", age, " ago", RISK(ctx->plan));
    } else if (untested != NULL) {
        FIND_REASON(ctx, "unverified", NULL, NULL, GUARD_WARN, age_ns, "the link was verified ",
                    age, " ago, but not for the subjects of ", untested, RISK(ctx->plan));
    } else {
        FIND(ctx, GUARD_GO, age_ns, "the link was closed when `farshore check` tested it ", age,
             " ago");
    }
}

static void check_closed_link(struct guard_ctx *ctx)
{
    struct leaf_result result;

    if (!ctx->facts->logins.is_asked) {
        NOT_CHECKED(ctx, "the link's last test is read with the operator's logins");
    } else if (leaf_result_read(json_span_text(ctx->facts->link_result), &result)) {
        judge_result(ctx, &result);
    } else {
        FIND_REASON(ctx, "unverified", NULL, NULL, GUARD_WARN, -1,
                    "no test of the link is on record in ", ctx->plan->to, RISK(ctx->plan));
        guard_day(ctx)->outlook =
            view_has_system_account(ctx->model) ? OUTLOOK_HOLDS : OUTLOOK_UNAVOIDABLE;
    }
}

const struct guard guard_closed_link = {
    .id = "G60",
    .risk = "open-link",
    .title = "Closed link",
    .variant = {&strategy_domains, .judge = check_closed_link},
    .day =
        {.check = "link",
         .remedy =
             "run `farshore check` on a schedule, so that a failover knows the state of the link"},
    .verbs = VERB_LOSES_MESSAGES,
    .waiver = WAIVE_WARN,
    .accepts = "that the link between the regions may be open",
    .remedy = "Before the old region returns, limit the leaf node's user to replication (`farshore "
              "setup link`), or keep the link down. Accept the risk with --waive G60.",
    .console_remedy = "Before the old region returns, limit the leaf node's user to replication, "
                      "or keep the link down.",
    .go = "Across JetStream domains: `farshore check` found the link closed within 30 days, for "
          "every subject of the plan.",
    .warn = "The link was open, or is not verified. `farshore check` reports an open link as STOP.",
    .not_checked = "The operator's logins are not in use.",
};

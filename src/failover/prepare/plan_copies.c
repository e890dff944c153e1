/*
 * plan_copies.c - compare each mirror of a repair's plan with its origin, and review the overrides.
 *
 * See: plan_query.h; core/plan/plan_repair.h
 */
#include <stdlib.h>

#include "farshore/actions/copy_scan.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/failover/plan_query.h"
#include "plan_each.h"

/* An origin's tail mirror is repaired together with the first of its mirrors. */
static bool is_first_mirror(const struct plan *plan, const struct plan_stream *stream)
{
    return plan_find_stream(plan, stream->account, stream->origin) == stream;
}

static bool scan_mirror(struct plan_each *each, uint32_t at)
{
    const struct plan *plan = each->plan;
    const struct plan_stream *stream = &plan->streams[at];
    struct copy_scan *scan = &((struct copy_scan *)each->context)[at];
    if (stream->lack != NULL) {
        return true;
    }
    const struct copy_pair pair = {.api = api_in_account(each->api, stream->account_key),
                                   .account_key = stream->account_key,
                                   .origin = {plan_route_to(plan, plan->from), stream->origin},
                                   .mirror = {plan->to, stream->mirror},
                                   .rollback = stream->rollback,
                                   .with_tail = strategy_has_verb(plan->strategy, VERB_RECLAIM) &&
                                                is_first_mirror(plan, stream)};
    copy_scan(&pair, scan);
    return scan->obstacle.status != ST_TIMEOUT;
}

static const char *keep(struct plan_live_facts *received, const char *text)
{
    return text[0] != '\0' ? ready_text(&received->texts, text) : NULL;
}

static int compare(const void *a, const void *b)
{
    const struct plan_copy *first = a, *second = b;
    return plan_compare_names(first->account, first->mirror, second->account, second->mirror);
}

static void take_scan(struct plan_live_facts *received, const struct plan_stream *stream,
                      const struct copy_scan *scan)
{
    const struct plan_copy row = {.account = keep(received, stream->account),
                                  .mirror = keep(received, stream->mirror),
                                  .tail = keep(received, scan->tail),
                                  .settings = keep(received, scan->settings.text),
                                  .differences = keep(received, scan->differences.text),
                                  .keeps_more = scan->keeps_more,
                                  .messages = scan->mirror.msgs,
                                  .excess = scan->excess.total,
                                  .tail_excess = scan->tail_excess.total,
                                  .obstacle =
                                      scan->obstacle.status != ST_OK
                                          ? ready_text(&received->texts, scan->obstacle.text)
                                          : NULL,
                                  .is_trusted = scan->is_trusted};
    if (!received->texts.has_failed) {
        received->copy_rows[received->copies.count++] = row;
    }
}

/* False if no server replied. */
static bool fetch_overridden(struct api *api, const struct plan_step *step,
                             struct plan_live_facts *received)
{
    const struct api_request request = {.region = step->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, step->expect)};
    API_REPLY(reply);
    AUTO(overrides_review_end) struct overrides_review review = {0};
    bool is_silent =
        api_read(api_in_account(api, step->account_key), &request, &reply, NULL) == ST_OK &&
        reply.outcome == OUTCOME_UNKNOWN;
    const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
    if (overrides_review(&info, alloc_heap(), &review) && info.is_led) {
        received->overridden_rows[received->copies.overridden_count++] =
            (struct plan_overridden){keep(received, step->account), keep(received, step->expect),
                                     keep(received, review.obsolete.text)};
    }
    return !is_silent;
}

static void fetch_overrides(struct api *api, const struct plan *plan,
                            struct plan_live_facts *received)
{
    received->overridden_rows = calloc(plan->step_count + 1, sizeof(*received->overridden_rows));
    received->copies.overridden = received->overridden_rows;
    for (uint32_t i = 0; i < plan->step_count && received->overridden_rows != NULL; i++) {
        if (plan->steps[i].kind == DO_REVERT && !fetch_overridden(api, &plan->steps[i], received)) {
            return;
        }
    }
}

void plan_fetch_copies(struct api *api, const struct plan *plan, struct plan_live_facts *received)
{
    if (!verb_has(plan->verb, VERB_REPAIRS)) {
        return;
    }
    fetch_overrides(api, plan, received);
    if (plan->stream_count == 0) {
        return;
    }
    AUTO_FREE struct copy_scan *scans = calloc(plan->stream_count, sizeof(*scans));
    received->copy_rows = calloc(plan->stream_count, sizeof(*received->copy_rows));
    received->copies.is_asked = true;
    received->copies.rows = received->copy_rows;
    if (scans != NULL && received->copy_rows != NULL) {
        struct plan_each each = {.api = api, .plan = plan, .ask = scan_mirror, .context = scans};
        plan_query_each(&each, plan->stream_count);
        for (uint32_t i = 0; i < plan->stream_count; i++) {
            if (scans[i].pair.api != NULL) {
                take_scan(received, &plan->streams[i], &scans[i]);
                copy_scan_end(&scans[i]);
            }
        }
        qsort(received->copy_rows, received->copies.count, sizeof(*received->copy_rows), compare);
    }
}

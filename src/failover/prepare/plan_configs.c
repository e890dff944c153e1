/*
 * plan_configs.c - fetch the mirror configs that a plan needs and the model does not cache.
 *
 * Why:   with thousands of mirrors the model drops their configs (core/model/config_kept.c), but each
 *        promotion is built from one. Sequential requests over a WAN would take minutes.
 * Rules: configs that the plan already has are not fetched again. A mirror without a leader does
 *        not reply, so fetching stops after several timeouts.
 * See:   plan_query.h; guard G7
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/failover/plan_query.h"
#include "plan_each.h"

#define WAIT_NS (2 * NS_PER_S)

/* Fetch one mirror's config if the plan lacks it. Returns false if no server replied. */
static bool fetch_config(struct plan_each *each, uint32_t at)
{
    const struct plan_stream *stream = &each->plan->streams[at];
    char **raws = each->context; /* one config for each stream of the plan; NULL if not fetched */
    API_REPLY(reply);
    if (!stream->is_unread) {
        return true;
    }
    const struct api_request request = {.region = each->plan->to,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, stream->mirror),
                                        .wait_ns = WAIT_NS};
    bool is_answered =
        api_read(api_in_account(each->api, stream->account_key), &request, &reply, NULL) == ST_OK &&
        reply.outcome != OUTCOME_UNKNOWN && !reply.is_unsent;
    TEXT_BUF(config);
    struct json_span reported = json_get(json_span_buf(&reply.body), "config");
    if (reply.outcome == OUTCOME_OK && reported.length > 0 &&
        plan_read_config(reported.text, reported.length, &config, NULL) == ST_OK) {
        raws[at] = strdup(config.text);
    }
    return is_answered;
}

static int compare(const void *a, const void *b)
{
    const struct plan_original *first = a;
    const struct plan_original *second = b;
    int order = plan_compare_names(first->account, first->stream, second->account, second->stream);
    return order != 0 ? order : plan_compare_regions(first->region, second->region);
}

/* Copy the new configs and those that the plan already had into received->configs, sorted. */
static void store_configs(struct plan_live_facts *received, const struct plan *plan,
                          char *const *raws)
{
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        const char *raw = raws[i] != NULL ? raws[i] : stream->read_config;
        struct plan_original row = {
            ready_text(&received->texts, raw != NULL ? stream->account : NULL),
            ready_text(&received->texts, raw != NULL ? stream->mirror : NULL),
            ready_text(&received->texts, raw),
            ready_text(&received->texts, raw != NULL ? stream->mirror_region : NULL)};
        if (row.account != NULL && row.stream != NULL && row.raw != NULL) {
            received->configs[received->config_count++] = row;
        }
    }
    qsort(received->configs, received->config_count, sizeof(*received->configs), compare);
}

void plan_fetch_configs(struct api *api, const struct plan *plan, struct plan_live_facts *received)
{
    struct plan_each each = {.api = api, .plan = plan, .ask = fetch_config};
    size_t unread = 0, read = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        unread += plan->streams[i].is_unread ? 1 : 0;
        read += plan->streams[i].read_config != NULL ? 1 : 0;
    }
    if (unread + read == 0) {
        return;
    }
    AUTO_FREE char **raws = calloc(plan->stream_count, sizeof(*raws));
    received->configs = calloc(unread + read, sizeof(*received->configs));
    if (raws != NULL && received->configs != NULL) {
        each.context = raws;
        plan_query_each(&each, unread);
        store_configs(received, plan, raws);
    }
    for (uint32_t i = 0; raws != NULL && i < plan->stream_count; i++) {
        free(raws[i]);
    }
}

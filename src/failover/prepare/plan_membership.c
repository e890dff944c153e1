/*
 * plan_membership.c - query the meta leader for its peers and for the names of all streams.
 *
 * Why:   no running server reports what a dead region has, but the leader answers from its assignments.
 * See:   plan_query.h; core/plan/plan_retire.h
 */
#include <stdlib.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "farshore/failover/plan_query.h"

#define WAIT_NS (2 * NS_PER_S)

static const char *query_meta(struct api *api, const char *region, struct plan_live_facts *received)
{
    API_REPLY(reply);
    const struct api_request request = {.region = region,
                                        .is_system = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = "{\"leader_only\":true}",
                                        .wait_ns = WAIT_NS};
    const char *kept = NULL;
    TEXT_BUF(text);
    if (api_read(api, &request, &reply, NULL) == ST_OK) {
        struct json_span meta = json_get(json_span_buf(&reply.body), "data.meta_cluster");
        if (json_has(meta, "replicas") || json_u64(meta, "cluster_size") == 1) {
            strbuf_put_bytes(&text, meta.text, meta.length);
            kept = text.has_failed ? NULL : ready_text(&received->texts, text.text);
        }
    }
    return kept;
}

const char *plan_query_names(struct api *api, const char *region, struct plan_live_facts *received)
{
    API_REPLY(reply);
    bool is_whole = true;
    TEXT_BUF(text);
    struct json_out out = json_out(&text);
    json_open(&out, NULL, '[');
    for (uint64_t offset = 0, total = 1; is_whole && offset < total;) {
        const char *body = JSON_BODY(JSON_UINT("offset", offset));
        const struct api_request request = {
            .region = region, .subject = JS_STREAM_NAMES, .body = body, .wait_ns = WAIT_NS};
        is_whole = api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK;
        struct json_span page = json_span_buf(&reply.body);
        for (struct json_list names = json_list(page, "streams"); json_list_string(&names);) {
            json_raw_span(&out, NULL, names.item);
        }
        is_whole = is_whole && json_u64(page, "limit") > 0;
        total = json_u64(page, "total");
        offset += json_u64(page, "limit");
    }
    json_close(&out, ']');
    return is_whole && !text.has_failed ? ready_text(&received->texts, text.text) : NULL;
}

void plan_fetch_membership(struct api *api, const struct plan *plan,
                           struct plan_live_facts *received)
{
    struct plan_membership *out = &received->membership;
    const struct plan_logins *logins = &received->logins;
    if (!verb_has(plan->verb, VERB_RETIRES) || plan->to == NULL) {
        return;
    }
    received->assigned = calloc(logins->count + 1, sizeof(*received->assigned));
    *out = (struct plan_membership){.is_asked = true,
                                    .meta = query_meta(api, plan->to, received),
                                    .accounts = received->assigned};
    out->error = received->assigned == NULL ? "out of memory"
                 : out->meta == NULL        ? "no meta leader responds to the operator.sys login"
                                            : logins->unknown;
    for (size_t i = 0; i < logins->count && out->error == NULL; i++) {
        const char *names =
            plan_query_names(api_in_account(api, logins->keys[i]), plan->to, received);
        received->assigned[out->account_count++] = (struct plan_assigned){logins->keys[i], names};
        out->error = names == NULL ? "the meta leader does not respond to STREAM.NAMES" : NULL;
    }
}

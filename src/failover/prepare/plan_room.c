/*
 * plan_room.c - query the free capacity of the servers and of the streams' accounts.
 *
 * See:   plan_query.h; guard G34; src/core/plan/moves/plan_move_copy.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/json_out.h"
#include "farshore/failover/plan_query.h"

#define GATHER_NS (150 * NS_PER_MS) /* doubled until enough servers have answered */
#define GATHER_MOST_NS (3 * NS_PER_S)

static const char *keep_text(struct plan_live_facts *received, struct json_span value)
{
    AUTO_FREE char *copy = value.length > 0 ? strndup(value.text, value.length) : NULL;
    return copy != NULL ? ready_text(&received->texts, copy) : NULL;
}

static void add_store(struct plan_live_facts *received, struct json_span answer)
{
    char cluster[STREAM_NAME_BYTES] = "";
    struct json_span data = json_get(answer, "data");
    size_t count = received->room.servers.count;
    struct server_store *stores = reallocarray(received->stores, count + 1, sizeof(*stores));
    if (stores != NULL) {
        (void)json_get_text(answer, "server.cluster", cluster, sizeof(cluster));
        stores[count] =
            (struct server_store){ready_text(&received->texts, cluster),
                                  keep_text(received, json_get(answer, "server.tags")),
                                  {server_space_read(data, false), server_space_read(data, true)}};
        received->stores = stores;
        received->room.servers = (struct server_stores){stores, count + 1};
    }
}

/* cluster: NULL for all servers. */
static void gather(struct api *api, const char *region, const char *cluster, int64_t wait_ns,
                   size_t reply_count, struct plan_live_facts *received)
{
    API_REPLY(reply);

    TEXT_BUF(body);
    struct json_out filter = json_out_object(&body);
    json_text_if_any(&filter, "cluster", cluster);
    json_close(&filter, '}');
    const struct api_request request = {.region = region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = body.text,
                                        .wait_ns = wait_ns,
                                        .reply_count = reply_count};

    bool is_read = !body.has_failed && api_read(api, &request, &reply, NULL) == ST_OK;
    struct json_lines lines = json_lines(json_span_text(is_read ? reply.body.text : NULL));
    while (json_lines_next(&lines)) {
        struct json_span answer = lines.item;
        if ((cluster == NULL || json_is_text(answer, "server.cluster", cluster)) &&
            json_has(answer, "data.config")) {
            add_store(received, answer);
        }
    }
}

static void query_server_capacity(struct api *api, const char *region, const char *cluster,
                                  int64_t wanted, struct plan_live_facts *received)
{
    static const struct server_store none; /* no reply is a known result too */
    for (int64_t wait_ns = GATHER_NS; wait_ns < GATHER_MOST_NS; wait_ns *= 2) {
        received->room.servers = (struct server_stores){&none, 0};
        /* A server without JetStream replies too, so only the first try ends at the count. */
        bool is_counted = cluster != NULL && wanted > 0 && wait_ns == GATHER_NS;
        gather(api, region, cluster, wait_ns, is_counted ? (size_t)wanted : 0, received);
        if ((int64_t)received->room.servers.count >= wanted) {
            break;
        }
    }
}

static void query_account_usage(struct api *api, const char *region,
                                const struct plan_stream *stream, struct plan_live_facts *received)
{
    API_REPLY(reply);
    const struct api_request request = {.region = region, .subject = JS_ACCOUNT_INFO};
    if (api_read(api_in_account(api, stream->account_key), &request, &reply, NULL) == ST_OK &&
        reply.outcome == OUTCOME_OK) {
        const struct plan_usage row = {ready_text(&received->texts, stream->account),
                                       ready_text(&received->texts, reply.body.text)};
        if (row.account != NULL && row.raw != NULL) {
            received->usages[received->room.usage_count++] = row;
        }
    }
}

/* The streams of an account need not be adjacent: failover.priority moves some to the front. */
static bool has_usage(const struct plan_live_facts *received, const char *account)
{
    for (size_t i = 0; i < received->room.usage_count; i++) {
        if (text_equal(received->usages[i].account, account)) {
            return true;
        }
    }
    return false;
}

static void query_usages(struct api *api, const struct plan *plan, const char *region,
                         const struct plan_live_facts *logins, struct plan_live_facts *received)
{
    const char *account = NULL;
    received->room.usages = received->usages =
        calloc(plan->stream_count + 1, sizeof(*received->usages));
    for (uint32_t i = 0; received->usages != NULL && i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (!text_equal(account, stream->account) && !has_usage(received, stream->account) &&
            plan_live_facts_has_login(logins, stream)) {
            query_account_usage(api, region, stream, received);
        }
        account = stream->account;
    }
}

static bool makes_second_copies(const struct plan *plan)
{
    return plan->keeps_names && verb_has(plan->verb, VERB_LOSES_MESSAGES);
}

void plan_fetch_usage_after_rescue(struct api *api, const struct plan *plan,
                                   const struct plan_live_facts *planned,
                                   struct plan_live_facts *received)
{
    if (makes_second_copies(plan)) {
        query_usages(api, plan, plan_route_to(plan, plan->to), planned, received);
        received->is_after_rescue = true;
    }
}

void plan_fetch_capacity(struct api *api, const struct plan *plan, struct plan_live_facts *received)
{
    bool is_move = verb_has(plan->verb, VERB_MOVES_LIVE) && plan_count_relocated(plan) > 0;
    const char *region =
        plan_route_to(plan, verb_has(plan->verb, VERB_DEMOTES) ? plan->from : plan->to);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_move = is_move || plan->streams[i].is_unpaired;
    }
    if ((!makes_second_copies(plan) && !is_move) || plan->lack != NULL) {
        return;
    }
    if (!plan->awaits_rescue) {
        query_usages(api, plan, region, received, received);
    }
    /* A planned move may put its copies into both regions. */
    query_server_capacity(api, region, is_move ? NULL : api_strategy(api)->cluster(plan->to),
                          plan->standby_servers, received);
}

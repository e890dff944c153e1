/*
 * plan_room.c - query the free capacity of the standby's servers and of the streams' accounts.
 *
 * See:   plan_query.h; guard G34
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"
#include "plan_query.h"

#define GATHER_NS (150 * NS_PER_MS) /* doubled until enough servers have answered */
#define GATHER_MOST_NS (3 * NS_PER_S)

/* A server's storage, with the cluster and the tags that a placement selects it by. */
static void put_server(struct json_out *list, struct json_span answer)
{
    static const char *const members[] = {
        "server.cluster", "server.tags",          "data.config",          "data.storage",
        "data.memory",    "data.reserved_memory", "data.reserved_storage"};
    json_open(list, NULL, '{');
    for (size_t i = 0; i < ARRAY_COUNT(members); i++) {
        if (json_has(answer, members[i])) {
            json_raw_span(list, strchr(members[i], '.') + 1, json_get(answer, members[i]));
        }
    }
    json_close(list, '}');
}

/* Append the region's servers as a JSON array. Returns their number. */
static int64_t gather(struct api *api, const char *region, int64_t wait_ns, struct strbuf *out)
{
    struct api_reply reply = {0};
    struct strbuf body;
    int64_t count = 0;
    strbuf_init(&body, alloc_heap());
    struct json_out filter = json_out_object(&body);
    json_text_if_any(&filter, "cluster", api_has_domains(api) ? NULL : region);
    json_close(&filter, '}');
    const struct api_request request = {.region = region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = "$SYS.REQ.SERVER.PING.JSZ",
                                        .body = body.text,
                                        .wait_ns = wait_ns};
    struct json_out list = json_out(out);
    json_open(&list, NULL, '[');
    bool is_read = !body.has_failed && api_read(api, &request, &reply, NULL) == ST_OK;
    for (const char *line = is_read ? reply.body.text : NULL; line != NULL && *line != '\0';) {
        struct json_span answer = json_span(line, strcspn(line, "\n"));
        if ((api_has_domains(api) || json_is_text(answer, "server.cluster", region)) &&
            json_has(answer, "data.config")) {
            put_server(&list, answer);
            count++;
        }
        line += answer.length + (line[answer.length] == '\n' ? 1 : 0);
    }
    json_close(&list, ']');
    api_reply_end(&reply);
    strbuf_destroy(&body);
    return count;
}

static void query_server_capacity(struct api *api, const char *region, int64_t wanted,
                                  struct plan_live_facts *received)
{
    struct strbuf list;
    strbuf_init(&list, alloc_heap());
    for (int64_t wait_ns = GATHER_NS; wait_ns < GATHER_MOST_NS; wait_ns *= 2) {
        strbuf_reset(&list);
        if (gather(api, region, wait_ns, &list) >= wanted) {
            break;
        }
    }
    received->room.servers = list.has_failed ? NULL : ready_text(&received->texts, list.text);
    strbuf_destroy(&list);
}

static void query_account_usage(struct api *api, const char *region,
                                const struct plan_stream *stream, struct plan_live_facts *received)
{
    struct api_reply reply = {0};
    const struct api_request request = {.region = region, .subject = "$JS.API.INFO"};
    if (api_read(api_in_account(api, stream->account_key), &request, &reply, NULL) == ST_OK &&
        reply.outcome == OUTCOME_OK) {
        const struct plan_usage row = {ready_text(&received->texts, stream->account),
                                       ready_text(&received->texts, reply.body.text)};
        if (row.account != NULL && row.raw != NULL) {
            received->usages[received->room.usage_count++] = row;
        }
    }
    api_reply_end(&reply);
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

void plan_fetch_capacity(struct api *api, const struct plan *plan, struct plan_live_facts *received)
{
    const char *account = NULL;
    if (!plan->keeps_names || !verb_has(plan->verb, VERB_LOSES_MESSAGES) || plan->lack != NULL) {
        return;
    }
    received->room.usages = received->usages =
        calloc(plan->stream_count + 1, sizeof(*received->usages));
    for (uint32_t i = 0; received->usages != NULL && i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (!text_equal(account, stream->account) && !has_usage(received, stream->account) &&
            plan_live_facts_has_login(received, stream)) {
            query_account_usage(api, plan->to, stream, received);
        }
        account = stream->account;
    }
    query_server_capacity(api, plan->to, plan->standby_servers, received);
}

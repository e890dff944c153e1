/*
 * plan_deployment.c - tie a plan to the deployment for which it was made.
 *
 * Why:   staging and production often have the same regions, streams and server names.
 * How:   the phrase has the configured name. The printed command also has the start of the ids of some
 *        running servers. A nats-server draws its id at random when it starts, so that needs no name and
 *        no set-up, and works in an outage.
 * See:   docs/guide/plan-and-run.md "A plan belongs to one deployment"; tests/unit/core/plan/test_plan_deployment.c
 */
#include "plan_deployment.h"

#include <string.h>

#include "farshore/base/text.h"

constexpr size_t NAME_BYTES = 40;
constexpr size_t ID_BYTES = 8;   /* an N, and then over 30 random bits */
constexpr uint32_t IDS_MOST = 2; /* so that one restart does not outdate the command */

/* The name as one word that can be typed, and that is no keyword of the phrase. */
static const char *name_as_word(struct plan *plan, const char *name)
{
    char word[NAME_BYTES + 1] = "";
    for (size_t i = 0; i < NAME_BYTES && name[i] != '\0'; i++) {
        bool is_plain = name[i] > ' ' && name[i] <= '~';
        word[i] = (char)(is_plain ? name[i] : '-');
    }
    bool is_keyword = text_equal(word, "accept") || text_equal(word, "waive");
    return JOIN(plan, word, is_keyword ? "-" : "");
}

/* Append the servers of the region that is to have the streams, or those of the others. */
static void add_ids(const struct plan_ctx *ctx, bool is_target, struct strbuf *ids, uint32_t *count)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; i < model->server_order_count && *count < IDS_MOST; i++) {
        const struct server_row *server = &model->servers[model->server_order[i]];
        if (server->state == SERVER_UP && server->id != NULL &&
            (server->region == ctx->to) == is_target) {
            strbuf_put(ids, *count > 0 ? "," : "");
            strbuf_put_bytes(ids, server->id, strnlen(server->id, ID_BYTES));
            (*count)++;
        }
    }
}

void plan_take_deployment(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const char *name = ctx->request->deployment;
    uint32_t count = 0;
    TEXT_BUF_IN(ids, plan->alloc);
    add_ids(ctx, true, &ids, &count);
    add_ids(ctx, false, &ids, &count);
    plan->planned_on = count > 0 ? plan_keep(plan, ids.text) : NULL;
    plan->deployment = name != NULL && name[0] != '\0' ? name_as_word(plan, name) : NULL;
    plan->has_failed = plan->has_failed || ids.has_failed;
}

static bool has_server(const struct model *model, const char *id, size_t length)
{
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const char *own = model->servers[model->server_order[i]].id;
        if (own != NULL && strnlen(own, ID_BYTES) == length && memcmp(own, id, length) == 0) {
            return true;
        }
    }
    return false;
}

bool plan_was_made_on(const struct model *model, const char *planned_on)
{
    for (const char *id = planned_on; *id != '\0'; id += *id == ',' ? 1 : 0) {
        size_t length = strcspn(id, ",");
        if (length > 0 && has_server(model, id, length)) {
            return true;
        }
        id += length;
    }
    return false;
}

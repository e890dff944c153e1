/*
 * connection_limits.c - is there room for the primary's clients in the standby?
 *
 * Facts: a server's max_connections counts its own clients. An account's limits count those of all servers
 *        that share the system account, and a crashed server's for another 150 to 240 s. Servers report an
 *        account's limits only as part of its JWT.
 * See:   core/plan/dead_connections.h; docs/reference/settings.md "Room for connections";
 *        tests/unit/core/guards/limits/test_readiness_settings.c
 */
#include "connection_limits.h"

#include "farshore/base/text.h"
#include "farshore/core/formats/setting_compare.h"
#include "farshore/core/guards/readiness_settings.h"
#include "farshore/core/util/wide.h"

#define LOCKED_OUT                                                                                 \
    "If {primary} crashes, some clients of {accounts} cannot connect to {standby} until a "        \
    "failover begins, or for up to 4 minutes."
#define NO_ROOM "If {primary} fails, {standby} has no room for the connections of all clients."

/* The lowest limit on the standby's servers, or with is_sum their total; -1 if none reports it. */
static int64_t read_limit(const struct ready_ctx *ctx, const struct ready_values_group *group,
                          const char *field, bool is_sum)
{
    struct setting at = setting_first(group->rows->source);
    int64_t found = -1;
    while (!text_equal(at.field, field)) {
        setting_next(&at);
    }
    for (uint32_t i = 0; i < group->count; i++) {
        struct json_span value = ready_value(&group->rows[i], field);
        if (value.length > 0 && text_equal(group->rows[i].region, ctx->standby)) {
            int64_t limit = setting_limit(at.rule, value);
            found = found < 0 ? limit : is_sum ? wide_add(found, limit) : wide_least(found, limit);
        }
    }
    return found;
}

static void judge_servers(struct ready_ctx *ctx, const struct ready_values_group *group)
{
    static const char fix[] = "raise max_connections of the standby's servers";
    struct ready_number present, moving, most;
    int64_t limit = read_limit(ctx, group, "max_connections", true);
    int64_t there = ready_sum_values(group, ctx->standby, "connections");
    int64_t coming = ready_sum_values(group, ctx->primary, "connections");
    if (limit >= 0 && wide_add(there, coming) > limit) {
        ctx->cause = (struct ready_cause){.consequence = NO_ROOM, .fix = fix};
        ITEM(ctx, READY_WARN, ctx->standby, "has ", ready_print(&present, there),
             " connections and would get ", ready_print(&moving, coming), " from ", ctx->primary,
             ", but its servers' max_connections add up to ", ready_print(&most, limit));
        ready_add_remedy_once(ctx, fix);
    }
}

struct kind {
    const char *count, *limit, *noun;
};

/* Returns the connections that the account needs room for if its limit is not reported, and else 0. */
static int64_t judge_account(struct ready_ctx *ctx, const struct ready_values_group *group,
                             const struct kind *kind)
{
    static const char fix[] = "raise the account's connection limit";
    char name[READY_NAME_BYTES];
    struct ready_number moving, needed, most;
    bool is_shared = !strategy_is_across_domains(ctx->strategy);
    int64_t limit = read_limit(ctx, group, kind->limit, false);
    int64_t coming = ready_sum_values(group, ctx->primary, kind->count);
    int64_t total =
        wide_add(coming, ready_sum_values(group, is_shared ? NULL : ctx->standby, kind->count));
    if (coming == 0 || total <= limit) {
        return 0;
    }
    ctx->item_account = group->rows->account;
    ready_stream_name(name, "account", ready_account_name(ctx, group->rows->account));
    if (limit >= 0) {
        ctx->cause =
            (struct ready_cause){.consequence = is_shared ? LOCKED_OUT : NO_ROOM, .fix = fix};
        ready_add_remedy_once(ctx, fix);
    }
    ITEM(ctx, limit >= 0 ? READY_WARN : READY_GO, name, "needs room for ",
         ready_print(&needed, total), kind->noun, ", because its ", ready_print(&moving, coming),
         " in ", ctx->primary, is_shared ? " count twice after a crash; " : " would move; ",
         limit >= 0 ? "its limit is " : "the servers do not report its limit",
         limit >= 0 ? ready_print(&most, limit) : "");
    return limit >= 0 ? 0 : total;
}

void ready_judge_connections(struct ready_ctx *ctx)
{
    static const struct kind clients = {"client_connections", "decoded_jwt.nats.limits.conn",
                                        " connections"};
    static const struct kind leaves = {"leafnode_connections", "decoded_jwt.nats.limits.leaf",
                                       " leaf node connections"};
    const struct ready_settings *settings = &ctx->facts->settings;
    struct ready_values_group group = {0};
    uint32_t warnings = ready_count(ctx, READY_WARN);
    struct ready_number number;
    int64_t most_needed = 0; /* by an account whose limit is not reported */
    bool is_known = true;
    if (!settings->is_surveyed) {
        return;
    }
    while (ready_next_values(ctx->facts, &group)) {
        if (group.rows->source == SETTINGS_OF_VARZ && settings->servers == READY_ALL_REPLIED) {
            judge_servers(ctx, &group);
        } else if (group.rows->source == SETTINGS_OF_ACCOUNTZ) {
            int64_t needed = judge_account(ctx, &group, &clients);
            most_needed = needed > most_needed ? needed : most_needed;
            /* Across domains the link itself is a leaf node connection, and does not move. */
            is_known = (strategy_is_across_domains(ctx->strategy) ||
                        judge_account(ctx, &group, &leaves) == 0) &&
                       is_known && needed == 0;
        }
    }
    EVIDENCE(ctx,
             ready_count(ctx, READY_WARN) > warnings ? "; too little room for connections" : "");
    if (!is_known || settings->servers != READY_ALL_REPLIED ||
        settings->accounts != READY_ALL_REPLIED || settings->unasked_accounts > 0) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "; not every connection limit is reported");
    }
    if (most_needed > 0) {
        EVIDENCE(ctx, ", and an account needs room for ", ready_print(&number, most_needed));
    }
}

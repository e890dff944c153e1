/*
 * problem_storage_low.c - a stream, an account or a server will soon refuse writes.
 */
#include "causes.h"
#include "farshore/core/health/view_coverage.h"

static void find_streams(const struct model *model, struct problem_search *search)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        const struct fill_view fill =
            row->traits.discards_new ? view_stream_fill(model, i) : (struct fill_view){0};
        if (fill.pct < FILL_WARN_PCT || coverage_is_own(row->stream) ||
            view_stream_writes(model, i).state == WRITES_NONE) {
            continue;
        }
        struct problem *problem = cause_add_of_stream(search, SEV_WARN, row, NULL);
        PROBLEM_PRINT(problem->text, "stream %s is %d %% full: %s", row->stream, fill.pct,
                      FILL_TEXT(&fill));
        PROBLEM_PRINT(problem->hurts, "At the limit, writes to %s will be refused", row->stream);
        cause_print_raise(problem, row, fill.is_msgs ? "max_msgs" : "max_bytes");
    }
}

static void find_accounts(const struct model *model, struct problem_search *search)
{
    for (size_t i = 0; i < view_account_fills(model); i++) {
        const struct account_fill_view view = view_account_fill(model, i);
        if (view.fill.pct < FILL_WARN_PCT) {
            continue;
        }
        struct problem *problem = problem_add(search, SEV_WARN, view.account);
        PROBLEM_PRINT(problem->account, "%s", view.account);
        PROBLEM_PRINT(problem->text, "account %s is %d %% full: %s", view.account, view.fill.pct,
                      FILL_TEXT(&view.fill));
        cause_print_filler(problem, view_account_filler(model, &view));
        PROBLEM_PRINT(problem->hurts, "At the limit, all its streams will refuse writes");
        PROBLEM_PRINT(problem->remedy, "Raise the storage limit of account %s", view.account);
    }
}

/* Servers fill together, so the fullest stands for all. */
static void find_servers(const struct model *model, struct problem_search *search)
{
    struct fill_view fullest = {0};
    const char *name = NULL;
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const char *server = model->servers[model->server_order[i]].name;
        const struct fill_view fill = view_server_fill(model, server);
        if (fill.pct > fullest.pct) {
            fullest = fill;
            name = server;
        }
    }
    if (fullest.pct < FILL_WARN_PCT) {
        return;
    }
    struct problem *problem = problem_add(search, SEV_WARN, "servers");
    problem->harms = HARMS_PROTECTION;
    PROBLEM_PRINT(problem->text, "server %s is %d %% full: %s", name, fullest.pct,
                  FILL_TEXT(&fullest));
    cause_print_filler(problem, view_server_filler(model, name));
    PROBLEM_PRINT(problem->hurts, "At the limit, all its replicas will stop");
    PROBLEM_PRINT(problem->remedy, "Raise %s on the servers", cause_server_limit(&fullest));
}

static void find(const struct model *model, struct problem_search *search)
{
    find_servers(model, search);
    find_accounts(model, search);
    find_streams(model, search);
}

const struct problem_kind problem_storage_low = {
    .id = "storage-low",
    .state = "NEARLY FULL",
    .help = "A server, an account, or a stream with `discard: new` has used 90 % of its limit.",
    .harms = HARMS_APPLICATION,
    .moving_helps = TRI_NO,
    .find = find,
    .lasting_ns = 10 * NS_PER_S,
    .is_shared = true,
    .is_hidden_by_outage = true,
};

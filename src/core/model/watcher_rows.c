/*
 * watcher_rows.c - match the watchers' rows with their servers.
 */
#include "farshore/base/text.h"
#include "model_impl.h"

static bool has_server_in(const struct model *model, const char *name, const char *region)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name != NULL && text_equal(row->name, name) &&
            text_equal(model->regions[row->region].name, region)) {
            return true;
        }
    }
    return false;
}

/* Two domains may have servers of one name, and a watcher may have been given the wrong region. */
struct watcher_row *watcher_of(const struct model *model, const struct server_row *server)
{
    struct watcher_row *found = NULL;
    for (uint32_t i = 0; i < model->watcher_count && server->name != NULL; i++) {
        struct watcher_row *row = &model->watchers[i];
        if (text_equal(row->server, server->name) &&
            (found == NULL || row->reply_mono_ns > found->reply_mono_ns) &&
            (text_equal(row->region, model->regions[server->region].name) ||
             !has_server_in(model, row->server, row->region))) {
            found = row;
        }
    }
    return found;
}

bool watcher_has_any_replied(const struct model *model)
{
    for (uint32_t i = 0; i < model->watcher_count; i++) {
        if (model->watchers[i].reply_mono_ns != NEVER) {
            return true;
        }
    }
    return false;
}

bool watcher_is_expected(const struct model *model, const struct server_row *server)
{
    const struct watcher_row *row = watcher_of(model, server);
    if (row != NULL && row->reply_mono_ns != NEVER) {
        return true;
    }
    return server->has_gate == TRI_YES &&
           (model->observer.has_seen_watcher || watcher_has_any_replied(model));
}

bool watcher_is_broken(const struct model *model, const struct server_row *server)
{
    const struct watcher_row *row = watcher_of(model, server);
    return row != NULL && (row->is_stalled || row->misses >= WATCHER_MISSES) &&
           watcher_is_expected(model, server);
}

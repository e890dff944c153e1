/*
 * view_watchers.c - the state of each server's watcher.
 *
 * See: include/farshore/core/views/view_watchers.h; tests/unit/core/views/test_watchers.c
 */
#include "farshore/core/views/view_watchers.h"

#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/watcher_report.h"

#define CURRENT_NS (45 * NS_PER_S) /* longer than the polls that make a watcher silent */

static const char *const state_names[] = {"UNKNOWN", "UP", "STALLED", "SILENT"};
const struct name_table names_watcher_state = {state_names, ARRAY_COUNT(state_names)};

static enum watcher_state state_of(const struct model *model, const struct server_row *server,
                                   const struct watcher_row *row)
{
    if (row == NULL || server->state != SERVER_UP) {
        return WATCHER_UNKNOWN;
    }
    if (row->misses >= WATCHER_MISSES) {
        return WATCHER_SILENT;
    }
    if (row->reply_mono_ns == NEVER || model_age(model, row->reply_mono_ns) > CURRENT_NS) {
        return WATCHER_UNKNOWN;
    }
    return row->is_stalled ? WATCHER_STALLED : WATCHER_UP;
}

bool view_has_seen_watcher(const struct model *model)
{
    return watcher_has_any_replied(model);
}

bool view_watcher(const struct model *model, size_t server, struct watcher_view *out)
{
    const struct server_row *own = &model->servers[model->server_order[server]];
    const struct watcher_row *row = watcher_of(model, own);
    *out = (struct watcher_view){.server = own->name,
                                 .region = model->regions[own->region].name,
                                 .state = state_of(model, own, row),
                                 .free_bytes = -1};
    bool is_expected = watcher_is_expected(model, own);
    if (row == NULL || !is_expected) {
        out->state = WATCHER_UNKNOWN;
        return is_expected;
    }
    bool responds = out->state == WATCHER_UP || out->state == WATCHER_STALLED;
    out->problem = responds ? row->problem : NULL;
    if (responds && row->free_bytes >= 0) {
        out->free_bytes = row->free_bytes;
        out->folders = row->folders;
        out->folder_bytes = row->folder_bytes;
        out->folder_streams = row->folder_streams;
    }
    return true;
}

bool view_faulty_gate(const struct model *model, size_t region, struct watcher_view *out)
{
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *server = &model->servers[model->server_order[i]];
        const struct watcher_row *row = server->region == region && server->state != SERVER_UP
                                            ? watcher_of(model, server)
                                            : NULL;
        if (row != NULL && watcher_is_gate_fault(row->problem)) {
            *out = (struct watcher_view){.server = server->name, .problem = row->problem};
            return true;
        }
    }
    return false;
}

bool view_watcher_warning(const struct model *model, char out[WATCHER_WARNING_BYTES])
{
    struct watcher_view first = {0}, watcher;
    int64_t count = 0;
    for (size_t i = 0; i < model->server_order_count; i++) {
        if (view_watcher(model, i, &watcher) && watcher.state >= WATCHER_STALLED && count++ == 0) {
            first = watcher;
        }
    }
    out[0] = '\0';
    if (count == 1) {
        LINE_ADD(out, WATCHER_WARNING_BYTES, "the watcher of ", first.server,
                 first.state == WATCHER_SILENT ? " does not respond" : " has stalled");
    } else if (count > 1) {
        line_count(out, WATCHER_WARNING_BYTES, count);
        LINE_ADD(out, WATCHER_WARNING_BYTES, " watchers do not work, such as that of ",
                 first.server);
    }
    return count > 0;
}

bool view_awaits_watchers(const struct model *model, bool wants_verdict)
{
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *server = &model->servers[model->server_order[i]];
        const struct watcher_row *row = watcher_of(model, server);
        if (server->has_gate == TRI_YES && server->state == SERVER_UP &&
            (row == NULL || (row->reply_mono_ns == NEVER && !row->is_denied &&
                             row->misses < (wants_verdict ? WATCHER_MISSES : 1)))) {
            return true;
        }
    }
    return false;
}

/*
 * source_watchers.c - the watchers' reports, and the polls that a watcher has missed.
 *
 * Rules: a poll counts against a watcher only while its server responds. A watcher that was silent
 *        stays so while its server is down, because a failover must not rely on it.
 * See:   core/views/view_watchers.c; tests/unit/core/views/test_watchers.c
 */
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "source.h"

static struct watcher_row *take_row(struct model *model, const char *server, const char *region)
{
    for (uint32_t i = 0; i < model->watcher_count; i++) {
        struct watcher_row *row = &model->watchers[i];
        if (text_equal(row->server, server) && text_equal(row->region, region)) {
            return row;
        }
    }
    if (!model_is_name(server) || model->watcher_count >= model->limits.servers ||
        !model_make_room(model, (void **)&model->watchers, model->watcher_count,
                         &model->watcher_capacity, sizeof(*model->watchers))) {
        return NULL;
    }
    struct watcher_row *row = &model->watchers[model->watcher_count++];
    *row = (struct watcher_row){.free_bytes = -1, .reply_mono_ns = NEVER};
    model_set_text(model, &row->server, server);
    model_set_text(model, &row->region, region);
    return row;
}

static void apply_watcher(struct model *model, const struct event *any)
{
    const struct evt_watcher *event = &any->u.watcher;
    struct watcher_row *row = take_row(model, event->server, event->region);
    if (row == NULL) {
        return;
    }
    if (event->was_silent) {
        row->misses = WATCHER_MISSES;
        model_set_text(model, &row->problem, event->problem);
        return;
    }
    if (event->is_stalled && !row->is_stalled) {
        CHANGE_OF(model, TOPIC_SERVER, SEV_WARN, "the watcher of ", event->server, " has stalled");
    } else if (!event->is_stalled && (row->is_stalled || row->misses >= WATCHER_MISSES)) {
        CHANGE_OF(model, TOPIC_SERVER, SEV_INFO, "the watcher of ", event->server, " works again");
    }
    model_set_text(model, &row->problem, event->problem);
    model_set_text(model, &row->folder_streams, event->folder_streams);
    row->free_bytes = event->free_bytes;
    row->folders = wide_count(event->folders);
    row->folder_bytes = wide_count(event->folder_bytes);
    row->is_stalled = event->is_stalled;
    row->reply_mono_ns = model->mono_ns;
    row->has_replied = true;
    row->is_denied = false;
    row->misses = 0;
}

static void count_poll(struct model *model, const struct server_row *server,
                       const struct evt_watcher_poll *poll)
{
    struct watcher_row *row = watcher_of(model, server);
    if (row == NULL && server->has_gate == TRI_YES) {
        row = take_row(model, server->name, poll->region);
    }
    if (row == NULL) {
        return;
    }
    if (row->has_replied || poll->is_denied) {
        row->misses = 0;
    } else if (server->state != SERVER_UP) {
        row->misses = row->misses < WATCHER_MISSES ? 0 : WATCHER_MISSES;
    } else if (row->misses < WATCHER_MISSES && ++row->misses == WATCHER_MISSES &&
               watcher_is_expected(model, server)) {
        CHANGE_OF(model, TOPIC_SERVER, SEV_WARN, "the watcher of ", server->name,
                  " does not respond");
    }
    row->has_replied = false;
    row->is_denied = poll->is_denied;
}

static void apply_poll(struct model *model, const struct event *any)
{
    uint32_t region = model_find_region(model, any->u.watcher_poll.region);
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *server = &model->servers[model->server_order[i]];
        if (server->region == region) {
            count_poll(model, server, &any->u.watcher_poll);
        }
    }
}

static const struct event_field watcher_fields[] = {
    KEY_TEXT("server", watcher.server),
    KEY_TEXT("region", watcher.region),
    TEXT("problem", watcher.problem),
    BOOL("is_stalled", watcher.is_stalled),
    I64("free_bytes", watcher.free_bytes, UNIT_BYTES),
    I64("folders", watcher.folders, UNIT_COUNT),
    I64("folder_bytes", watcher.folder_bytes, UNIT_BYTES),
    TEXT("folder_streams", watcher.folder_streams),
    BOOL("was_silent", watcher.was_silent),
};

static const struct event_field poll_fields[] = {
    KEY_TEXT("region", watcher_poll.region),
    BOOL("is_denied", watcher_poll.is_denied),
};

static const struct event_info events[] = {
    {.type = EVT_WATCHER,
     .name = "watcher",
     BODY(watcher),
     FIELDS(watcher_fields),
     .apply = apply_watcher,
     .is_apart = true},
    {.type = EVT_WATCHER_POLL,
     .name = "watcher_poll",
     BODY(watcher_poll),
     FIELDS(poll_fields),
     .apply = apply_poll,
     .is_apart = true},
};

#define ROW struct watcher_row
static const struct state_field watcher_columns[] = {
    COLUMN("server", server, STATE_TEXT),
    COLUMN("region", region, STATE_TEXT),
    COLUMN("problem", problem, STATE_TEXT),
    COLUMN("folder_streams", folder_streams, STATE_TEXT),
    COLUMN("free_bytes", free_bytes, STATE_I64),
    COLUMN("folders", folders, STATE_I64),
    COLUMN("folder_bytes", folder_bytes, STATE_I64),
    COLUMN("reply_mono_ns", reply_mono_ns, STATE_TIME),
    COLUMN_BELOW("misses", misses, STATE_NUMBER, WATCHER_MISSES + 1),
    COLUMN("has_replied", has_replied, STATE_BOOL),
    COLUMN("is_stalled", is_stalled, STATE_BOOL),
    COLUMN("is_denied", is_denied, STATE_BOOL),
};
#undef ROW

static const struct state_table watcher_table = {
    .id = 51,
    .name = "watcher",
    FIELDS(watcher_columns),
    ARRAY(struct model, watchers, watcher_count, watcher_capacity),
    LIMIT(limits.servers),
};

const struct source source_watchers = {
    EVENTS(events),
    TABLES(&watcher_table),
};

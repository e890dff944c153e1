/*
 * view_watchers.h - the watchers beside the servers, and the disks that they report.
 *
 * Texts are borrowed from the model until its next event.
 * Source  docs/guide/fail-back.md "Disk space"
 */
#ifndef FARSHORE_CORE_VIEW_WATCHERS_H
#define FARSHORE_CORE_VIEW_WATCHERS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

#define WATCHER_WARNING_BYTES 160

enum watcher_state {
    WATCHER_UNKNOWN, /* not polled yet, the login may not poll it, or its server is not up */
    WATCHER_UP,
    WATCHER_STALLED, /* it responds, but reports that its work has stopped */
    WATCHER_SILENT,  /* it does not respond, although its server does */
};
extern const struct name_table names_watcher_state; /* "SILENT" */

struct watcher_view {
    const char *server, *region;
    enum watcher_state state;
    const char *problem; /* the first that it reports; NULL none */
    int64_t free_bytes;  /* -1 unknown; the members below are then 0 */
    int64_t folders, folder_bytes;
    const char *folder_streams; /* of the first few folders: "ORDERS, JOBS"; may be NULL */
};

/* By the index of view_server(). False if no watcher is expected there; out is filled anyway. */
bool view_watcher(const struct model *model, size_t server, struct watcher_view *out);

/* True if any watcher has ever responded to this model's polls. */
bool view_has_seen_watcher(const struct model *model);

/* "the watcher of rg1-n1 does not respond", for all that are silent or stalled. False, and "", if none is. */
bool view_watcher_warning(const struct model *model, char out[WATCHER_WARNING_BYTES]);

/* Would another poll tell more about a server with a gate? One miss is enough unless wants_verdict. */
bool view_awaits_watchers(const struct model *model, bool wants_verdict);

/* Find a server of the region that is down, and whose watcher last reported that its gate would not
 * work. Only `server` and `problem` are set. False if there is none. */
bool view_faulty_gate(const struct model *model, size_t region, struct watcher_view *out);

#endif

/*
 * events_watcher.h - bodies of events for the watchers beside the servers (watcher_report.h).
 *
 * Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_WATCHER_H
#define FARSHORE_CORE_EVENTS_WATCHER_H

#include <stdint.h>

struct evt_watcher {
    const char *server;
    const char *region;  /* as the watcher is configured */
    const char *problem; /* the first that it reports; NULL none */
    bool is_stalled;
    int64_t free_bytes; /* -1: it does not report its disk, and the rest is 0 */
    int64_t folders, folder_bytes;
    const char *folder_streams;
    bool was_silent; /* from the observer: it had stopped responding before its server did */
};

/* The time for the replies of a region's watchers is over. */
struct evt_watcher_poll {
    const char *region;
    bool is_denied; /* the login may not send the request */
};

#endif

/*
 * view_storage.h - how near streams, accounts and servers are to their storage limits, and what fills them.
 *
 * Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_STORAGE_H
#define FARSHORE_CORE_VIEW_STORAGE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model/model.h"

#define FILL_WARN_PCT 90

/* Of the nearest limit, where there are several. */
struct fill_view {
    int64_t used;
    int64_t limit;     /* 0: there is none, or no recent report has it */
    int pct;           /* at most 100 */
    bool is_msgs;      /* the numbers count messages; else bytes */
    bool is_in_memory; /* else on disk */
    bool refuses;      /* writes fail at the limit; else the oldest messages are discarded */
    bool is_full;      /* the next message does not fit */
};

/* index is that of view_stream(). Above 1,000 streams on a server, only origins of mirrors have limits. */
struct fill_view view_stream_fill(const struct model *model, size_t index);

/* JetStream's max_file_store or max_memory_store, not the disk's size. `used` is set without a limit too. */
struct fill_view view_server_fill(const struct model *model, const char *server);

struct account_fill_view {
    const char *account;
    int64_t tier; /* the replicas of the streams that this limit is for; 0: all */
    struct fill_view fill;
};

/* The accounts with a limit. One with tiers is known only through its `observe` login. */
size_t view_account_fills(const struct model *model);
struct account_fill_view view_account_fill(const struct model *model, size_t index);

/* The stream that takes most of a limit. In an account, its mirrors count as part of it. */
struct filler_view {
    const char *account, *stream; /* NULL: none */
    int pct;                      /* of what all known streams take */
    int mirror_pct;               /* the points of pct that its mirrors take */
};

struct filler_view view_account_filler(const struct model *model,
                                       const struct account_fill_view *account);
struct filler_view view_server_filler(const struct model *model, const char *server);

#endif

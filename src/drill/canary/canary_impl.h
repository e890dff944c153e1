/*
 * canary_impl.h - what the files of `farshore drill canary` share.
 */
#ifndef FARSHORE_DRILL_CANARY_IMPL_H
#define FARSHORE_DRILL_CANARY_IMPL_H

#include "farshore/actions/canary.h"
#include "farshore/actions/lock.h"
#include "farshore/config/config_types.h"
#include "farshore/config/options.h"
#include "farshore/connect/operator.h"
#include "farshore/drill/drill.h"
#include "farshore/setup/setup_facts.h"

/* The steps of the rehearsal's own journal. Each move has a journal of its own. */
#define CANARY_STEP_LEFTOVERS "remove-leftovers"
#define CANARY_STEP_CREATE "create"
#define CANARY_STEP_REMOVE "remove"
#define CANARY_STEP_STORE "store-result"

/* How the stream moves, and what the preview and the report call that. */
struct canary_mode {
    bool keeps_names;
    enum drill_names names;
    const char *preview, *setup;
};

struct canary {
    char user[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES], run[JOURNAL_RUN_BYTES];
    char folder[DRILL_PATH_BYTES]; /* of its journals and recordings */
    struct operator_link *link;
    struct api *root, *api; /* in the account of farshore's own streams; in the chosen one */
    struct setup_facts facts;
    const struct setup_account *account;
    struct canary_site site;
    const struct canary_mode *mode;
    unsigned leftovers; /* in all accounts */
    struct permit *permit;
    struct api_right right; /* owns the lock and the journal */
    bool has_created;       /* creation was attempted */
    bool is_clean;          /* none of its streams is left */
    struct canary_load *load;
    struct canary_counts counts;
    int64_t write_gap_ns; /* the longest of both moves */
};

/* ---- canary_preflight.c ---- */

/* Connect, choose the account, and check all that can be checked without a change. */
enum fs_status canary_preflight(struct canary *canary, const struct drill_settings *settings,
                                struct err *err);

/* Count the leftovers in every account, and refuse foreign streams and overlapping subjects. */
enum fs_status canary_scan(struct canary *canary, struct err *err);

/* ---- canary_confirm.c ---- */

/* Show what will happen; then get the confirmation, the journal and the lock, in this order. */
enum fs_status canary_confirm(struct canary *canary, const struct options *options,
                              struct err *err);

/* ---- canary_move.c ---- */

/* Run a switchover of the stream that accepts the writes, until it ends or a signal stops it. */
enum fs_status canary_move(struct drill *drill, const struct drill_phase *phase, const char *from,
                           const char *to, struct err *err);

#endif

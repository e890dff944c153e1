/*
 * step_state.h - the state of the step kinds that share it with another file or with a test.
 */
#ifndef FARSHORE_ACTIONS_STEP_STATE_H
#define FARSHORE_ACTIONS_STEP_STATE_H

#include "actions/reconcile/copying.h"
#include "actions/steps/mirrors/unfed_copy.h"
#include "step.h"

struct step_drain {
    bool is_shown;    /* every replica of the origin shows the fence */
    bool was_equal;   /* a check has found both streams equal */
    bool is_copy;     /* a message of the mirror has been compared with the origin's */
    int64_t since_ns; /* since when the origin is known to end at last_seq; 0 never */
    uint64_t last_seq;
    char leader[256];      /* which reported that */
    uint64_t goal;         /* the origin's last sequence at the first check after the fence */
    uint64_t mirror_first; /* the mirror's first sequence at the first check; 0 if it had none */
    struct unfed_copy unfed;
};

/* The state of COPY and ERASE. */
struct step_copy {
    struct copying *copying;    /* the comparison so far; NULL before the first */
    struct import_spool *spool; /* what was fetched from watchers; or NULL */
    bool is_compared;           /* COPY: the check has just compared the streams */
    bool has_saved_refused;     /* this process saved the refused messages to a file */
    bool has_saved_conflicts;   /* and the conflicting ones */
    bool is_kept;               /* the servers have what it saved last, too */
    bool has_cloned;            /* ERASE: it has sent the create of the next step */
    bool was_fenced;            /* ERASE: the meta leader has listed the origin as fenced */
    bool has_purged_names;      /* it has tried to purge the old names of renamed objects */
};

/* Copy the messages that only the step's stream has to `expect`, until none is missing. */
enum fs_status step_copy_all(struct step_ctx *ctx, struct err *err);
/* Save the conflicting messages that step_copy_all() has left, if any. */
enum fs_status step_save_conflicts(struct step_ctx *ctx, struct err *err);
/* Append to the step's text which messages conflict, and where they are. */
void step_append_conflicts(struct step_ctx *ctx);
/*
 * Purge the newest old names from `stream`, which is about to become the step's object store. A failure
 * must not keep the store closed, so it is only described in reply: the run's last PRUNE tries again.
 */
void step_purge_urgent_names(struct step_ctx *ctx, const char *stream, struct api_reply *reply);
/* Discard the comparison. */
void step_end_copying(struct step_ctx *ctx);

#endif

/*
 * setup_upgrade.h - find and replace the mirrors of `farshore setup` that are not of today's kind.
 *
 * No update can change how a mirror reads its origin, and no stream can be renamed. So a move copy
 * (core/formats/move_copy.h) protects the origin while its mirror is deleted and created again.
 * A queue's mirror gives way to the copy of core/formats/queue_copy.h instead.
 *
 * Source  docs/reference/mirrors.md "Replacing mirrors"
 */
#ifndef FARSHORE_SETUP_SETUP_UPGRADE_H
#define FARSHORE_SETUP_SETUP_UPGRADE_H

#include "farshore/actions/api.h"
#include "farshore/setup/setup_mirror.h"

struct setup_creation;

struct setup_upgrade {
    const struct setup_account *account;
    const struct ready_stream *origin;
    const char *region; /* of the mirror */
    char name[STREAM_NAME_BYTES];
    char copy[STREAM_NAME_BYTES]; /* the move copy's name; "" if it needs none */
    bool is_quiet;                /* the kind that it should have */
    bool is_tail;
    bool yields_to_copy; /* it is deleted for good, and `copy` is the queue's copy */
    int64_t stalled_ns;  /* `created` of a mirror that has refused messages; 0: it has not */
    bool is_begun;       /* an earlier setup has left the move copy */
    enum setup_mirror_state state; /* MISSING: still to do; CREATED: done; SKIPPED: it must stay */
    char why[ERR_TEXT_BYTES];      /* the reason for the state, or what the replacement changes */
};

struct setup_upgrades {
    struct setup_upgrade *rows;
    size_t count;
    size_t unadopted; /* the rows that are SKIPPED only because --adopt does not name them */
    int64_t found_ns; /* UTC */
};

/*
 * List the outdated mirrors and tail mirrors by the facts alone. Those that must stay are SKIPPED.
 *
 * patterns  of --streams; none: every stream.
 * adopted   of --adopt: the mirrors without farshore's mark that may be marked and replaced.
 * Returns   false without memory. The caller frees out->rows in any case; they borrow the facts.
 */
bool setup_upgrades_find(const struct setup_facts *facts, const struct config_list *archives,
                         const struct config_list *patterns, const struct config_list *adopted,
                         struct setup_upgrades *out);

/* Ask the servers whether each replacement is safe now, and add what its old mirror alone holds. */
void setup_upgrades_query(struct api *api, const struct setup_facts *facts,
                          struct setup_upgrades *upgrades);

/* Is this a replacement through a move copy that is still to do? */
bool setup_upgrade_replaces(const struct setup_upgrade *row);

/* Leave the mirror as it is, for this reason. */
void setup_upgrade_skip(struct setup_upgrade *row, const char *why);

/*
 * Mark and replace what is MISSING in creation->state->upgrades, and set its state. The lock is held only
 * for the changes, and not while a mirror copies. The next setup continues after a kill at any point.
 *
 * Returns  ST_OK: each was attempted. Else the journal or the lock is unavailable.
 */
enum fs_status setup_upgrades_run(const struct setup_creation *creation, struct err *err);

#endif

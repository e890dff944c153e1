/*
 * setup_mirror.h - which streams get a mirror from `farshore setup --mirrors`, and with what config.
 *
 * Source  docs/guide/mirrors.md "Mirrors"
 */
#ifndef FARSHORE_SETUP_SETUP_MIRROR_H
#define FARSHORE_SETUP_SETUP_MIRROR_H

#include "farshore/base/strbuf.h"
#include "farshore/config/config_login.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/plan/mirror_config.h"
#include "farshore/setup/setup_origin.h"

#define SETUP_MISFIT "it does not fit: " /* begins `why` with is_too_large */

enum setup_mirror_state {
    SETUP_MIRROR_MISSING,
    SETUP_MIRROR_SKIPPED, /* this kind of stream must not be mirrored */
    SETUP_MIRROR_FAILED,  /* it cannot be created */
    SETUP_MIRROR_UNKNOWN, /* the request was sent, and reading back did not settle it */
    SETUP_MIRROR_CREATED,
};

/* A mirror, a tail mirror or a reservation of its subjects that an origin lacks. */
struct setup_mirror {
    const struct setup_facts *facts; /* of the JetStream that gets it */
    const struct setup_account *account;
    const struct setup_account
        *far_account; /* the origin's, if that is in another domain; else NULL */
    const struct ready_stream *origin;
    enum setup_mirror_state state;
    char name[SETUP_NAME_BYTES + sizeof(TAIL_MIRROR_PREFIX)];
    const char *region;  /* where it belongs */
    const char *tail_of; /* of a tail mirror: the name of the origin's mirror; else NULL */
    const struct setup_mirror *planned; /* of a reservation: its mirror, if that is missing too */
    int64_t max_bytes;                  /* chosen by setup_fit(); 0: as in config */
    bool is_replacement;                /* its config is that of the mirror that it replaces */
    bool is_too_large;                  /* setup_fit() found no space for it */
    bool needs_opt_in;                  /* the observer leaves out this work queue */
    bool lacks_mirror;                  /* of a tail mirror: setup_fit() has left out its mirror */
    char why[ERR_TEXT_BYTES];           /* the reason for the state, or a caveat; "" if none */
    struct strbuf config;               /* the STREAM.CREATE body, where it was MISSING */
};

struct setup_mirrors {
    struct setup_mirror *rows;
    size_t count;
    size_t existing; /* origins that already have one */
};

/*
 * List the origins of the primary and of the standby that have no mirror in the other region, in every
 * account whose streams are all known. If that region does not respond, none is MISSING.
 *
 * facts        across domains, those of the region that gets the mirrors, joined with the other's.
 * accept_loss  objectives.accept_loss: these streams are left out.
 * Returns      false without memory. Give out to setup_mirrors_end() in any case; it borrows facts.
 */
bool setup_mirrors_find(const struct setup_facts *facts, const struct config_list *accept_loss,
                        struct setup_mirrors *out);

/* True if the origin gets a copy (core/formats/queue_copy.h) where it has no mirror. */
bool setup_wants_copy(const struct setup_facts *facts, const struct ready_stream *origin);

/* Does a pattern name the row's origin, in the account of either region? */
bool setup_names_origin(const struct config_list *patterns, const struct setup_mirror *row);

/* Drop the rows whose origins no pattern names. No patterns drop nothing. Pointers to rows become invalid. */
void setup_mirrors_limit(struct setup_mirrors *mirrors, const struct config_list *patterns);
void setup_mirrors_end(struct setup_mirrors *mirrors);

/*
 * Across domains: append the origins of `far` that have a mirror in `facts`, or get one by `planned`, and
 * whose subjects are not reserved there (core/formats/pair_notes.h). planned may be NULL. False without memory.
 */
bool setup_reservations_find(const struct setup_facts *facts, const struct setup_facts *far,
                             const struct setup_mirrors *planned, struct setup_mirrors *out);

/* Is it a stream of farshore's own, also a temporary one of a move or a drill? */
bool setup_is_own(const char *stream);

/* Why a stream must not be mirrored; NULL when it can be. A work queue needs its consumer_list. */
const char *setup_mirror_obstacle(const struct setup_facts *facts,
                                  const struct ready_stream *origin);

/* Does an entry, as in objectives.accept_loss, name this stream of the account? */
bool setup_is_named(const char *entry, const struct setup_account *account, const char *stream);
bool setup_is_listed(const struct config_list *entries, const struct setup_account *account,
                     const char *stream);

/* Can one of the patterns name a stream of the account? Any can if there is none. */
bool setup_is_concerned(const struct config_list *patterns, const struct setup_account *account);

/* Set max_bytes in a config; 0 changes nothing. False without memory. */
bool setup_put_limit(struct strbuf *config, int64_t max_bytes);

/* The same with the row's max_bytes. It also gets farshore's mark. */
bool setup_complete_config(const struct setup_mirror *row, struct strbuf *config);

/* Should the origin's mirror answer no gets, provided that its account has the import for that? */
bool setup_wants_quiet(const struct setup_facts *facts, const struct ready_stream *origin);

/* Has the account such an origin, but not the import on every server? */
bool setup_lacks_import(const struct setup_facts *facts, const struct setup_account *account);

/* Append the config of the origin's mirror in the other region. facts and the result are as for
 * setup_mirrors_find() and edit_object(). */
enum fs_status setup_mirror_config(const struct setup_facts *facts,
                                   const struct ready_stream *origin, struct strbuf *out,
                                   struct err *err);

#endif

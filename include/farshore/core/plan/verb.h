/*
 * verb.h - what a verb of `farshore plan` and `farshore run` is: its steps, its traits and its
 * wording.
 *
 * A verb is one line of VERB_LIST (plan_names.h) and one struct verb beside the code that plans it.
 * Its traits decide which guards apply (guard_impl.h), which options it takes, and its confirmation
 * phrase. Its effect on the model is a separate set: enum run_trait.
 */
#ifndef FARSHORE_CORE_VERB_H
#define FARSHORE_CORE_VERB_H

#include <stddef.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/plan_names.h"

enum verb_trait {
    /* The situation that it is for. */
    VERB_NEEDS_DEATH = 1 << 0,    /* the region `from` must be dead */
    VERB_MOVES_LIVE = 1 << 1,     /* both regions are alive, and streams swap roles with mirrors */
    VERB_AFTER_FAILOVER = 1 << 2, /* its streams are fenced origins whose mirrors were promoted */

    /* What it does. */
    VERB_PROMOTES = 1 << 3,       /* the mirrors in `to` become streams */
    VERB_LOSES_MESSAGES = 1 << 4, /* unmirrored messages are lost; the plan shows that */
    VERB_DEMOTES = 1 << 5,        /* fenced origins are saved, deleted and recreated as mirrors */
    VERB_RETURNS_HOME = 1 << 6,   /* the writes end in `from` */
    VERB_RECREATES_CONSUMERS = 1 << 7, /* of a dead origin; takes --unknown-floors */
    VERB_CHANGES_DNS = 1 << 8,         /* takes --without-dns, unless that is all it does */

    /* It does nothing else. */
    VERB_ONLY_FENCES = 1 << 9,
    VERB_ONLY_UNFENCES = 1 << 10,
    VERB_ONLY_RESCUES = 1 << 11,
    VERB_ONLY_ELECTS = 1 << 12, /* Raft leaders change, and no stream does */
    VERB_ONLY_DNS = 1 << 13,    /* its operands and its phrase's count are DNS records */

    /* How it is requested and confirmed. */
    VERB_LISTS_MIRRORS = 1 << 14,       /* its rows are mirrors */
    VERB_NAMES_FROM = 1 << 15,          /* the phrase names the region `from` instead of `to` */
    VERB_TAKES_STREAM_CONFIG = 1 << 16, /* --stream-config */
    VERB_TAKES_KEEP_NAMES = 1 << 17,    /* --keep-names, and failover.keep_names */
    VERB_RECLAIMS = 1 << 18, /* it always keeps names, and is about streams that were promoted */

    VERB_MOVES_WORKLOADS =
        1 << 19, /* it has the steps of kubernetes.steps; takes --without-kubernetes */
    VERB_ONLY_KUBERNETES = 1 << 20, /* its operands and its phrase's count are Kubernetes objects */
    VERB_RETIRES = 1 << 21, /* it gives up the region `from`, with all that only that region has */
    VERB_REPAIRS = 1 << 22, /* it changes only the copies of living origins; takes --max-erase */
    VERB_ONLY_FLAGS = 1 << 23,     /* it only flags servers offline; its phrase counts those */
    VERB_ONLY_CLEARS = 1 << 24,    /* it only deletes set-aside folders; its phrase counts those */
    VERB_RESCUES_QUORUM = 1 << 25, /* it may begin with a rescue; takes --remove-server */

    VERB_FAILS_OVER = 1 << 28,   /* it has all steps of a failover; takes --except */
    VERB_EVACUATES = 1 << 29,    /* `from` may respond: only its silent replicas must be dead */
    VERB_NAMES_SERVER = 1 << 30, /* its operand is one server, which its phrase names */
};

/* The verbs that can leave a stream's move unfinished, finish one, or be misled by one (move.h). */
#define VERB_CHANGES_ROLES                                                                         \
    (VERB_PROMOTES | VERB_MOVES_LIVE | VERB_AFTER_FAILOVER | VERB_RECLAIMS | VERB_ONLY_UNFENCES |  \
     VERB_RETIRES)

struct plan_ctx;

struct verb {
    unsigned traits;
    /* Fill in the plan's streams, or the reason why there are none. NULL if the verb has no
     * streams. */
    void (*select)(struct plan_ctx *ctx);
    /* Add its steps, in order. */
    void (*add_steps)(struct plan_ctx *ctx);

    const char *help;            /* its line in `farshore help plan` */
    const char *when_done;       /* what to do next, printed after a run; NULL nothing */
    const char *when_done_gated; /* instead, if the old region has gates; NULL the same */

    /* Its form in the console, which the verb's name opens at the prompt and in a keymap. */
    const char *form_help; /* on the help page; NULL: it has no form */
    const char *button;
    const char *undo;
    /* Around the successor's name, for a stream that was promoted before; NULL "has moved already". */
    const char *promoted_prefix, *promoted_suffix;
};

#define VERB(constant, name) extern const struct verb verb_##name;
VERB_LIST
#undef VERB

const struct verb *verb_of(enum plan_verb verb);

/* Does the verb have any of these traits? */
bool verb_has(enum plan_verb verb, unsigned traits);

/* The same by its name, as journals and events store it. False for NULL and for an unknown name. */
bool verb_name_has(const char *name, unsigned traits);

/* The verbs that have a form, in the list's order; index is below VERBS_WITH_FORM. */
#define VERBS_WITH_FORM (VERBS - 3) /* all but reopen, consumers and repair */
enum plan_verb verb_with_form(size_t index);

static inline bool verb_takes_except(enum plan_verb verb)
{
    return verb_has(verb, VERB_FAILS_OVER | VERB_MOVES_LIVE | VERB_DEMOTES);
}

#endif

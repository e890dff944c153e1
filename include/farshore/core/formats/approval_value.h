/*
 * approval_value.h - the key `approval` of the bucket FARSHORE_LOCK: what a run waits for, and the decision.
 *
 * The run writes a request with a random id. A second person replaces it, by compare-and-set, with the
 * same request and a decision. Pure; the text is from outside. Format: docs/tasks/custom-steps.md.
 */
#ifndef FARSHORE_CORE_APPROVAL_VALUE_H
#define FARSHORE_CORE_APPROVAL_VALUE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names.h"

#define APPROVAL_NAME_BYTES 64
#define APPROVAL_TEXT_BYTES 256
#define APPROVAL_PHRASE_BYTES 160
#define APPROVAL_ID_DIGITS 16
#define APPROVAL_OPERATORS_MOST 16
#define APPROVAL_NEXT_MOST 6

enum approval_state {
    APPROVAL_WAITING,
    APPROVAL_APPROVED,
    APPROVAL_OVERRIDDEN, /* the run continues without a second person */
    APPROVAL_REJECTED,
    APPROVAL_CLOSED, /* by the run, without a decision: it timed out or was stopped */
};
extern const struct name_table names_approval_state;

/* Every name under which a run was started or resumed. */
struct approval_operators {
    char names[APPROVAL_OPERATORS_MOST][APPROVAL_NAME_BYTES];
    size_t count;
};

struct approval_decision {
    enum approval_state state;
    char by[APPROVAL_NAME_BYTES], host[APPROVAL_NAME_BYTES];
    char reason[APPROVAL_TEXT_BYTES];
    int64_t at_ns; /* UTC, by the clock of `host` */
};

struct approval_value {
    /* What a decision is bound to. The id is new each time that the step runs. */
    char id[APPROVAL_ID_DIGITS + 1];
    char run[APPROVAL_NAME_BYTES], step[2 * APPROVAL_NAME_BYTES], hash[APPROVAL_NAME_BYTES + 1];
    struct approval_operators operators;

    /* What the second person is shown. "" is unknown. */
    char verb[APPROVAL_NAME_BYTES], from[APPROVAL_NAME_BYTES], to[APPROVAL_NAME_BYTES];
    char host[APPROVAL_NAME_BYTES];
    char reason[APPROVAL_TEXT_BYTES];
    char confirmed[2 * APPROVAL_TEXT_BYTES]; /* the run's confirmation phrase, with its waivers */
    char death[APPROVAL_TEXT_BYTES];         /* the reason of --assert-death */
    char prompt[2 * APPROVAL_TEXT_BYTES];
    char done[APPROVAL_TEXT_BYTES], remaining[APPROVAL_TEXT_BYTES]; /* "4 fence, 4 promote" */
    uint64_t done_count, remaining_count, irreversible_count;       /* the last: of the remaining */
    char next[APPROVAL_NEXT_MOST][APPROVAL_TEXT_BYTES];             /* titles of remaining steps */
    size_t next_count;
    int64_t at_ns, expires_at_ns; /* UTC, by the run's clock */

    struct approval_decision decision;
    bool is_acknowledged; /* the run has read the decision, and acts on it */
};

/* False, and out is zero, unless the text is a whole request in a known format and state. */
bool approval_value_read(const char *text, size_t length, struct approval_value *out);

/* Append the value as JSON. */
void approval_value_print(const struct approval_value *value, struct strbuf *out);

/* Are both the same request: the same id, run, step and plan hash? */
bool approval_is_same_request(const struct approval_value *a, const struct approval_value *b);

/* The phrase that confirms a decision on this request: "approve database 7c21". */
void approval_phrase(const struct approval_value *request, enum approval_state decision,
                     char out[APPROVAL_PHRASE_BYTES]);

/* Append "approved by bob on bastion-2: REASON". */
void approval_put_decision(const struct approval_decision *decision, struct strbuf *out);

/* Add a clean name unless it is NULL or empty. A full list gives up its last name. */
void approval_operators_add(struct approval_operators *operators, const char *name);

#endif

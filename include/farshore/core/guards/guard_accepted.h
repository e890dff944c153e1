/*
 * guard_accepted.h - the reasons that an operator saw and accepted when confirming a run.
 *
 * A waiver names a guard, but a guard can fire for many reasons. The run records the reasons that
 * were shown at confirmation. A reason that appears later is not waived, even if its guard is. A
 * reason is identified by its guard, kind, account key and subject, never by its text.
 *
 * Use from one thread at a time; functions that take a model must run on the model's thread.
 */
#ifndef FARSHORE_CORE_GUARD_ACCEPTED_H
#define FARSHORE_CORE_GUARD_ACCEPTED_H

#include "farshore/core/guards/guard.h"

/* To initialise, zero the struct and set alloc. */
struct guard_accepted {
    const struct fs_alloc *alloc;
    const char *
        *keys; /* sorted, each once: "G4 no-mirror APP ORDERS", with "-" for an absent part */
    uint32_t count, capacity;
    struct text_chunk *texts;
    bool has_failed; /* memory ran out: some keys are missing */
};

/* Add the reason of each finding that is waived, or accepted by failover.accept. */
void guard_accepted_add(struct guard_accepted *accepted, const struct model *model,
                        const struct guard_report *report);

/* Append the keys, each with a newline, as a journal stores them. */
void guard_accepted_print(const struct guard_accepted *accepted, struct strbuf *out);

/* Add the keys in a text from guard_accepted_print(). A malformed line matches no reason. */
void guard_accepted_parse(struct guard_accepted *accepted, const char *text);

/*
 * Withdraw the waiver from each finding whose reason was not accepted, and update the report's worst state.
 *
 * Returns  how many findings lost their waiver; each has is_new set.
 */
uint32_t guard_accepted_apply(const struct guard_accepted *accepted, const struct model *model,
                              struct guard_report *report);

/*
 * Once a run is confirmed: waive each reason that was accepted then, although its number may have
 * grown, or this machine's configuration may lack the entry of failover.accept. What the short
 * phrase accepted stays waived only while it is a WARN.
 */
void guard_accepted_keep_risks(const struct guard_accepted *accepted, const struct model *model,
                               struct guard_report *report);

void guard_accepted_end(struct guard_accepted *accepted);

#endif

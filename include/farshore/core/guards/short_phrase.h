/*
 * short_phrase.h - the confirmation phrase that a person types, whatever the number of streams.
 *
 *     failover rg2 201 accept loss,consumers,unrecoverable 7k3m9
 *
 * It names each guard that warns by one word. If a warning is about a stream, it ends with a digest
 * of all warnings' reasons and streams, so it does not confirm a plan with other ones. It waives
 * those WARNs without --waive. It waives no STOP, but names one that --waive has waived. Without
 * such findings it equals plan_phrase(), whose long form with guard ids is valid too.
 *
 * The functions are pure.
 */
#ifndef FARSHORE_CORE_SHORT_PHRASE_H
#define FARSHORE_CORE_SHORT_PHRASE_H

#include "farshore/core/guards/guard.h"

#define PHRASE_WAIVE " waive "         /* in the long form; only the comma-separated ids follow */
#define SHORT_PHRASE_ACCEPT " accept " /* the comma-separated words follow */
#define SHORT_PHRASE_UNKNOWN_LOSS "unknown-loss" /* in place of both loss and accept-unknown */

/* Append the phrase for a report of all guards. With worst = GUARD_STOP, it is the phrase of a
 * command that waives every STOP that can be waived; otherwise pass GUARD_WARN. */
void short_phrase(const struct plan *plan, const struct guard_report *report,
                  enum guard_state worst, struct strbuf *out);

/* Append what that phrase confirms and accepts, as lines of sorted hashes. */
void short_phrase_put_risks(const struct plan *plan, const struct guard_report *report,
                            enum guard_state worst, struct strbuf *out);

/* Is `typed` the report's short phrase, or an earlier one whose risks (or NULL) include all of its own? */
bool short_phrase_confirms(const struct plan *plan, const struct guard_report *report,
                           const char *typed, const char *earlier_risks);

/*
 * If `typed` confirms the plan, waive the report's WARNs and let the phrase's guard pass.
 * guard_evaluate() does this with plan_facts.typed. A form calls it with the phrase that it shows,
 * to see what would still block the run.
 */
void short_phrase_confirm(const struct plan *plan, struct guard_report *report, const char *typed,
                          const char *earlier_risks);

/* Does the phrase name this risk among those that it accepts? phrase may be NULL. */
bool short_phrase_accepts(const char *phrase, const char *risk);

/* The ids that the long form of a phrase waives; NULL if it has none. phrase may be NULL. */
const char *phrase_waivers(const char *phrase);

/* The id of the guard that a word of the phrase names, such as "G33"; NULL if there is none. */
const char *short_phrase_guard(const char *word, size_t length);

#endif

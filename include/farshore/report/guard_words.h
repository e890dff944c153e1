/*
 * guard_words.h - guard numbers and the tokens of a confirmation phrase, in words for people.
 *
 * Journals, JSON and phrases keep their own spelling, because scripts match on it.
 */
#ifndef FARSHORE_REPORT_GUARD_WORDS_H
#define FARSHORE_REPORT_GUARD_WORDS_H

#include "farshore/base/strbuf.h"

#define ACCEPT_LABEL "You accept"

/* Append why a run ended. "G1 Region verdict: rg1 is OK" becomes "Region verdict: rg1 is OK (G1)";
 * a step's id may come before the guard's. Any other text is appended as it is. */
void guard_put_number_last(const char *text, struct strbuf *out);

/* The length of the first waiver of a list like "G4,G23:JOBS". A stream's name may contain commas. */
size_t phrase_waiver_bytes(const char *list);

/* A word of a short phrase (core/guards/short_phrase.h). */
struct phrase_risk {
    const char *word; /* points into the phrase */
    size_t length;
    const char *guard; /* its id; NULL if this version does not know the word */
};

/* Where the words of a short phrase begin; "" for any other phrase, and for NULL. */
const char *phrase_risks(const char *phrase);
/* Read the word at *list, and advance *list. Returns false after the last one. */
bool phrase_next_risk(const char **list, struct phrase_risk *out);
/* True if a short phrase, which may be NULL, has the word of the guard with this id. */
bool phrase_names_guard(const char *phrase, const char *id);

/* `text` is like "that messages may be delivered again (G23:JOBS)", and valid during the call. */
typedef void phrase_token_fn(void *context, const char *text);

/* Call `add` for each token of the phrase that accepts something, and once for each waived guard. */
void phrase_explain(const char *phrase, phrase_token_fn *add, void *context);

#endif

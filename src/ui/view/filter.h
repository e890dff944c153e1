/*
 * filter.h - the filter that `/` applies to every list.
 *
 * A row is shown if it matches every word. Case is ignored.
 *
 *   settlement     a part of any of the row's texts
 *   !customer      rows that do not match
 *   PAY/orders     a part of the account, and a part of another text
 *   state:ok       the start of a word of the state; "-" and "_" match a blank
 *   settle*nl      "*" and ".*" match any text
 *   stalled|behind either one
 *
 * Every text is a valid filter, because it is applied while it is being typed.
 */
#ifndef FARSHORE_UI_PRIVATE_FILTER_H
#define FARSHORE_UI_PRIVATE_FILTER_H

#define FILTER_OTHERS 4

/* The texts of a row. Any of them may be NULL. */
struct filter_row {
    const char *account, *name;
    const char *state; /* as the row shows it */
    const char *others[FILTER_OTHERS];
};

bool filter_matches(const char *filter, const struct filter_row *row);

#endif

/*
 * setup_warnings.h - sum up one turn of copies.auto_mirror for `status`, in a few lines however many streams there are.
 */
#ifndef FARSHORE_SETUP_SETUP_WARNINGS_H
#define FARSHORE_SETUP_SETUP_WARNINGS_H

#include "farshore/setup/setup_report.h"

/*
 * Append "finding  ID TEXT" for each enum observer_warning, without a text if there is nothing to warn of. Appends
 * nothing if an account's streams are not all known.
 */
void setup_report_warnings(const struct setup_state *state, struct strbuf *out);

#endif

/*
 * setup_differences.h - the lines of `farshore setup` about mirrors that differ from their origins.
 */
#ifndef FARSHORE_SETUP_SETUP_DIFFERENCES_H
#define FARSHORE_SETUP_SETUP_DIFFERENCES_H

#include "farshore/base/strbuf.h"
#include "farshore/config/config_types.h"
#include "farshore/setup/setup_facts.h"

/* Append a line for each such mirror that is not under copies.archives, and how to repair them. */
void setup_report_differences(const struct setup_facts *facts, const struct config_list *archives,
                              struct strbuf *out);

#endif

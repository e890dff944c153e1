/*
 * setup_advice.h - files that `farshore setup` prints for the user to save: users and systemd unit.
 *
 * Source  docs/SETUP.md
 */
#ifndef FARSHORE_SETUP_SETUP_ADVICE_H
#define FARSHORE_SETUP_SETUP_ADVICE_H

#include "farshore/base/strbuf.h"
#include "setup_facts.h"

/*
 * Append the least-privilege users of the system account and of each account that has a login: a
 * shell script of nsc commands in operator mode, else server configuration.
 */
void setup_advise_users(const struct setup_facts *facts, struct strbuf *out);

/* Append the observer's unit. program is the path of this executable, or "". */
void setup_advise_unit(const char *program, struct strbuf *out);

/* The path at which a service finds farshore: `program` if that is installed, else the usual one. */
const char *setup_service_program(const char *program);

#endif

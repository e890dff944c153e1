/*
 * setup_advice.h - files that `farshore setup` prints for the user to save: users, link and unit.
 *
 * Source  docs/start/setup.md
 */
#ifndef FARSHORE_SETUP_SETUP_ADVICE_H
#define FARSHORE_SETUP_SETUP_ADVICE_H

#include "farshore/base/strbuf.h"
#include "farshore/setup/setup_facts.h"
#include "farshore/setup/setup_permissions.h"

/*
 * Append the least-privilege users of the system account and of each account that has a login: a
 * shell script of nsc commands in operator mode, else server configuration. Across domains
 * they are those of facts->region, and facts->far gives the subjects of the other region's streams.
 */
void setup_advise_users(const struct config *config, const struct setup_facts *facts,
                        struct strbuf *out);

/* Returns the user's password, which must last until the next call; NULL leaves the variable. */
typedef const char *setup_user_visitor(void *context, enum setup_role role, const char *user,
                                       const char *variable);

/* The same without the advice on farshore's configuration. The lock's account is visited before the others. */
void setup_put_users(const struct config *config, const struct setup_facts *facts,
                     setup_user_visitor *visit, void *context, struct strbuf *out);

struct setup_domains {
    const char *primary, *standby; /* the names of their JetStream domains */
};

/* Append the permissions of the leaf node user, and what applications should be denied. */
void setup_advise_link(const struct setup_domains *domains, bool is_nsc, struct strbuf *out);

/* Append the standby's mapping of the primary's API prefix to its own API. */
void setup_advise_mapping(const struct setup_domains *domains, bool is_nsc, struct strbuf *out);

/* Append subjects, one in each of the lines: as flags of nsc, or as a permission's allow list. */
void setup_put_nsc_subjects(struct strbuf *out, const char *flag, const char *lines);
void setup_put_conf_subjects(struct strbuf *out, const char *key, const char *lines);

/* Append a text as a string of the server configuration. */
void setup_put_conf_text(struct strbuf *out, const char *text, size_t length);

enum setup_unit {
    SETUP_UNIT_OBSERVE,
    SETUP_UNIT_WALL,
    SETUP_UNIT_REHEARSE,
    SETUP_UNIT_TIMER
};
#define SETUP_UNITS (SETUP_UNIT_TIMER + 1)

/* Append a unit, after how to install it. program is the path of this executable, or "". */
void setup_advise_unit(enum setup_unit unit, const char *program, struct strbuf *out);

/* The path at which a service finds farshore: `program` if that is installed, else the usual one. */
const char *setup_service_program(const char *program);

#endif

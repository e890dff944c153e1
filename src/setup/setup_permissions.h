/*
 * setup_permissions.h - the subjects that each of farshore's logins publishes and subscribes to.
 */
#ifndef FARSHORE_SETUP_SETUP_PERMISSIONS_H
#define FARSHORE_SETUP_SETUP_PERMISSIONS_H

#include "farshore/base/strbuf.h"
#include "farshore/core/strategy.h"
#include "setup_facts.h"

enum setup_role {
    SETUP_ACCOUNT_VIEW, /* `view` and `observe` without the system account, which poll streams */
    SETUP_ACCOUNT_OBSERVE,
    SETUP_VIEW,         /* in the system account */
    SETUP_OPERATOR_SYS, /* in the system account */
    SETUP_GATE,         /* in the system account: gates and watchers, which also respond */
    SETUP_OBSERVE,
    SETUP_OPERATOR_APP,
};

/*
 * Append the subjects, each once and followed by a line feed.
 *
 * account  of SETUP_OBSERVE and SETUP_OPERATOR_APP; else NULL.
 */
void setup_publish_subjects(enum setup_role role, const struct setup_account *account,
                            const struct strategy *strategy, struct strbuf *out);
/* Append those of them that come from the account's streams. account may be NULL. */
void setup_stream_subjects(enum setup_role role, const struct setup_account *account,
                           struct strbuf *out);
void setup_subscribe_subjects(enum setup_role role, struct strbuf *out);
/* Across domains: append what `check` needs of operator.app to test the link, and to store the result. */
void setup_link_test_subjects(const struct setup_facts *facts, const struct setup_account *account,
                              struct strbuf *publish, struct strbuf *subscribe);

#endif

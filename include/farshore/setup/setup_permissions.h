/*
 * setup_permissions.h - the subjects that each of farshore's logins publishes and subscribes to.
 */
#ifndef FARSHORE_SETUP_SETUP_PERMISSIONS_H
#define FARSHORE_SETUP_SETUP_PERMISSIONS_H

#include "farshore/base/strbuf.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/model/strategy.h"
#include "farshore/setup/setup_facts.h"

enum setup_role {
    SETUP_ACCOUNT_VIEW, /* `view` and `observe` without the system account, which poll streams */
    SETUP_ACCOUNT_OBSERVE,
    SETUP_VIEW,           /* in the view account of core/formats/account_shares.h */
    SETUP_OPERATOR_SYS,   /* in the system account */
    SETUP_GATE,           /* in the gate account: gates and watchers, which also respond */
    SETUP_DOMAIN_WATCHER, /* across domains, in each account */
    SETUP_OBSERVE,
    SETUP_OPERATOR_APP,
};

/* What actions/domain_keeper.h sends besides USER.INFO, one subject in a line after the prefix. */
/* clang-format off */
#define SETUP_DOMAIN_WATCHER_SUBJECTS(prefix)                                                      \
    prefix JS_DIRECT_GET "KV_FARSHORE_LOCK.>\n"                                                    \
    prefix JS_STREAM_NAMES "\n"                                                                    \
    prefix JS_STREAM_LIST "\n"                                                                     \
    prefix JS_STREAM_INFO "*\n"                                                                    \
    prefix JS_STREAM_UPDATE "*\n"                                                                  \
    prefix JS_STREAM_CREATE PAIR_NOTES "\n"                                                        \
    prefix JS_DURABLE_CREATE PAIR_NOTES ".unused\n"
/* clang-format on */

/* These functions append subjects, each once and followed by a line feed. */

/* Those that depend on no stream. is_home: the user's account has the lock and the state. */
void setup_publish_subjects(enum setup_role role, bool is_home, const struct strategy *strategy,
                            struct strbuf *out);
/* Those that come from the account's streams. account may be NULL. */
void setup_stream_subjects(enum setup_role role, const struct setup_account *account,
                           struct strbuf *out);
void setup_subscribe_subjects(enum setup_role role, struct strbuf *out);
/*
 * What the observer needs in an application's account of a super-cluster, to erase from the mirrors that
 * `setup` has created or would create.
 *
 * withdrawn  gets the subjects of streams that have a mirror's name but must not be erased, such as a
 *            promoted mirror. An earlier output may have allowed them.
 */
void setup_mirror_subjects(const struct config *config, const struct setup_facts *facts,
                           const struct setup_account *account, struct strbuf *publish,
                           struct strbuf *withdrawn);
/* Across domains: what `check` needs of operator.app to test the link, and to store the result. */
void setup_link_test_subjects(bool is_home, struct strbuf *publish, struct strbuf *subscribe);
/* Those that change farshore's own streams, which an application in their account must be denied. */
void setup_denied_subjects(const struct setup_facts *facts, struct strbuf *out);

#endif

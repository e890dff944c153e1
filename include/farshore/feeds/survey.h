/*
 * survey.h - ask once, slowly and by reads alone, what a readiness check must know.
 *
 * The feed asks small questions each second. A survey asks large ones once: every stream with its
 * configuration, its consumers' definitions, stores, clocks; and whether the operator's logins
 * work. It never publishes anything that changes a server.
 *
 * The account of each login is established by USER.INFO, else by CONNZ through a view connection.
 *
 * Thread   survey_run() blocks for seconds: any thread but the loop's. The library must be open
 *          (nats_lib.h). Connections are its own and closed when it returns.
 * Secrets  logins are borrowed during the call; no text it leaves holds a secret.
 */
#ifndef FARSHORE_FEEDS_SURVEY_H
#define FARSHORE_FEEDS_SURVEY_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/readiness_facts.h"
#include "farshore/net/nats_conn.h"

enum survey_use {
    SURVEY_VIEW, /* the console's own, system account: streams, stores, clocks */
    SURVEY_SYS,  /* the operator's two: only tested */
    SURVEY_APP,
    SURVEY_OBSERVE /* only its account is established */
};

struct survey_region {
    const char *name; /* its NATS cluster */
    enum region_role role;
    bool has_no_urls; /* it has no logins, and is queried through the other regions */
};

struct survey_login {
    size_t region; /* index of its region */
    enum survey_use use;
    uint32_t index;               /* among the region's logins of this use, from 0 */
    enum ready_login_state state; /* ABSENT, UNTESTED, REFUSED: with why; WORKS: to be tried */
    const char *why;
    const char *const *urls;
    size_t url_count;
    const char *inbox_prefix; /* NULL: _INBOX */
    struct nats_login login;
};

struct survey_options {
    const struct survey_region *regions;
    size_t region_count;
    const struct survey_login *logins;
    size_t login_count;
    bool has_no_system_account;     /* streams are read through the logins of their accounts */
    int64_t connect_ns;             /* how long connections may take; 0 is 9 s */
    int64_t answer_ns;              /* how long each round of answers may take; 0 is 5 s */
    const atomic_bool *is_stopping; /* set by another thread to end it early; NULL never */
};

/*
 * Ask everything; what did not answer is missing from the facts, and they say so.
 *
 * facts    begun; gets regions, streams, servers, logins and accounts, settled, and mono_ns.
 *
 * Returns  ST_OK also when nothing answered; ST_NO_MEMORY.
 */
enum fs_status survey_run(const struct survey_options *options, struct ready_facts *facts,
                          struct err *err);

#endif

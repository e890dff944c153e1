/*
 * survey.h - a one-time scan of everything that a readiness check needs.
 *
 * Unlike the feed, it sends large requests: every stream with its configuration and consumers,
 * stores and clocks. It also tests the operator's logins. Across JetStream domains it tests the link
 * and stores that result (leaf_link.h); it writes nothing else.
 *
 * The account of each login is established by USER.INFO, else by CONNZ through a view connection.
 *
 * Thread:  survey_run() blocks for seconds: any thread but the loop's, after nats_lib_open(). It
 *          opens and closes its own connections.
 * Secrets: logins are borrowed during the call; no resulting text holds a secret.
 */
#ifndef FARSHORE_FEEDS_SURVEY_H
#define FARSHORE_FEEDS_SURVEY_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/guards/readiness_facts.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/net/nats_conn.h"

enum survey_use {
    SURVEY_VIEW, /* the console's own, system account: streams, stores, clocks */
    SURVEY_SYS,  /* the operator's two logins are only tested */
    SURVEY_APP,
    SURVEY_OBSERVE /* only its account is established */
};

struct survey_region {
    const char *name;   /* its NATS cluster, unless the regions have domains */
    const char *domain; /* its JetStream domain, by which its servers are told apart; NULL none */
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
 * Add regions, streams, servers, logins, accounts and mono_ns to the initialized facts, and settle
 * them. The facts record what did not respond.
 * Returns ST_OK, even if nothing responded, or ST_NO_MEMORY.
 */
enum fs_status survey_run(const struct survey_options *options, struct ready_facts *facts,
                          struct err *err);

/* ---- for a caller with its own connections: any bytes, any thread; settle the facts after ---- */

/* Add the streams of a JSZ reply with configs and consumers, and the store to the server's row
 * (created if new). Returns whether the reply was complete and from that region; NULL is any.
 * The server's region is ready_region_of_server(), so add regions with domains first. */
bool survey_decode_jsz(const char *text, size_t length, const char *region,
                       struct ready_facts *facts);

/* Add the stream of a STREAM.INFO reply, with its raw config; its region is "" if unknown. Returns
 * the row, which moves when another is added; NULL without a config or without memory. */
struct ready_stream *survey_decode_stream(struct json_span info, const char *account,
                                          struct ready_facts *facts);

/* Add the streams of a page of STREAM.LIST. Returns its entries, including the streams that could
 * not be added; `why` then names one, and is otherwise left alone. */
size_t survey_decode_list(struct json_span page, const char *account, struct ready_facts *facts,
                          char why[ERR_TEXT_BYTES]);

#endif

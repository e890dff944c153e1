/*
 * account.h - which account a NATS connection is in, as the servers report it.
 *
 * An account is identified by its key: the public nkey in operator mode, else the name that the
 * server configuration gives it. Its name is for display.
 *
 * A connection asks for its own account with SYS_USER_INFO. Servers before 2.10 do not answer
 * that, and a user may be denied it; a user of the system account then looks the connection up with
 * SYS_PING_CONNZ.
 *
 * Source  nats-server events.go (UserInfo) and monitor.go (ConnInfo)
 */
#ifndef FARSHORE_CORE_ACCOUNT_H
#define FARSHORE_CORE_ACCOUNT_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"

#define ACCOUNT_BYTES 256
#define ACCOUNT_GLOBAL "$G" /* the account of users that are in no other one */

struct account_id {
    char key[ACCOUNT_BYTES];
    char name[ACCOUNT_BYTES]; /* "" when the reply has none; JSZ reports the name of each key */
    bool server_traces;       /* the connection's server honors Nats-Trace-Only */
};

/* Across a leaf connection the other end answers USER.INFO too, about that connection and not the user. */
bool account_is_from_other_server(const char *bytes, size_t length, const char *server_id);

/* Read a reply to SYS_USER_INFO. False, and out is zero, when it names no account. */
bool account_read_user_info(const char *body, size_t length, struct account_id *out);

#define USER_KEY_SHORT_BYTES 16

/* A user for people: a public nkey becomes "UABCDE...WXYZ" in `out`; any other name is returned as it is. */
const char *account_short_user(const char *user, char out[USER_KEY_SHORT_BYTES]);

/* Append the body of a SYS_PING_CONNZ request for one connection (nats_conn_report.client_id). */
void account_connz_request(uint64_t client_id, struct strbuf *out);

/*
 * Read one server's reply to that request. False, and out is zero, when it is another server's or
 * does not list the connection: client ids are unique only within one server.
 */
bool account_read_connz(const char *body, size_t length, const char *server_id, uint64_t client_id,
                        struct account_id *out);

#endif

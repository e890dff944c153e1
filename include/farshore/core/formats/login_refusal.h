/*
 * login_refusal.h - why a server refused a login, by the reason that the connection reports.
 *
 * Reasons are stored in recordings as text, so the kind is read from that. Pure.
 */
#ifndef FARSHORE_CORE_LOGIN_REFUSAL_H
#define FARSHORE_CORE_LOGIN_REFUSAL_H

/* Ends the reason of a login that the server refused only after seconds, or never answered. */
#define LOGIN_UNANSWERED_TEXT "an auth callout service or account resolver may not be responding"

/* In the reason of a connection that ends in another region: precedes its name and a comma. */
#define CONN_ELSEWHERE_TEXT "its URL connects to cluster "

/* Begins the reason of a connection that either side refused in TLS. */
#define LOGIN_TLS_TEXT "TLS handshake failed"

/* Precedes ": " and the cause, in the reason of a connection whose credentials cannot be read. */
#define LOGIN_UNREADABLE_TEXT "login"

enum login_refusal {
    LOGIN_NOT_REFUSED, /* there is no reason, or the connection itself failed */
    LOGIN_REJECTED,    /* the credentials are wrong */
    LOGIN_UNANSWERED,
    LOGIN_SERVER_FULL,  /* the server has reached its max_connections */
    LOGIN_ACCOUNT_FULL, /* the account has reached its connection limit */
};

/* reason may be NULL. */
enum login_refusal login_refusal_of(const char *reason);

/* What the operator can do about a refusal that is no fault of the credentials; else NULL. */
const char *login_refusal_remedy(const char *reason);

/* Does the reason, which may be NULL, begin with LOGIN_TLS_TEXT? */
bool login_failed_in_tls(const char *reason);

/* The cause after LOGIN_UNREADABLE_TEXT; NULL for any other reason, or none. */
const char *login_unreadable_cause(const char *reason);

#endif

/*
 * login_refusal.c - why a server refused a login.
 *
 * Facts: a server whose auth callout or resolver does not respond sends "Authorization Violation" too, but
 *        only after its timeout. nats.c passes a server's text on in either case of letters.
 * See:   nats-server errors.go, auth_callout.go; tests/unit/core/health/test_login_fault.c
 */
#include "farshore/core/formats/login_refusal.h"

#include <stddef.h>
#include <string.h>

/* part is in lower case. */
static bool contains(const char *text, const char *part)
{
    for (; *text != '\0'; text++) {
        size_t i = 0;
        while (part[i] != '\0' && text[i] != '\0' && (text[i] | 0x20) == part[i]) {
            i++;
        }
        if (part[i] == '\0') {
            return true;
        }
    }
    return false;
}

enum login_refusal login_refusal_of(const char *reason)
{
    if (reason == NULL) {
        return LOGIN_NOT_REFUSED;
    }
    if (strstr(reason, LOGIN_UNANSWERED_TEXT) != NULL) {
        return LOGIN_UNANSWERED;
    }
    if (contains(reason, "maximum account active connections exceeded")) {
        return LOGIN_ACCOUNT_FULL;
    }
    if (contains(reason, "maximum connections exceeded")) {
        return LOGIN_SERVER_FULL;
    }
    return contains(reason, "authorization") || contains(reason, "authentication")
               ? LOGIN_REJECTED
               : LOGIN_NOT_REFUSED;
}

bool login_failed_in_tls(const char *reason)
{
    return reason != NULL && strncmp(reason, LOGIN_TLS_TEXT, strlen(LOGIN_TLS_TEXT)) == 0;
}

const char *login_unreadable_cause(const char *reason)
{
    static const char prefix[] = LOGIN_UNREADABLE_TEXT ": ";
    bool is_unreadable = reason != NULL && strncmp(reason, prefix, strlen(prefix)) == 0;
    return is_unreadable ? reason + strlen(prefix) : NULL;
}

const char *login_refusal_remedy(const char *reason)
{
    switch (login_refusal_of(reason)) {
    case LOGIN_UNANSWERED:
        return "restore the auth callout service or account resolver";
    case LOGIN_SERVER_FULL:
        return "raise the servers' max_connections";
    case LOGIN_ACCOUNT_FULL:
        return "raise the account's connection limit";
    case LOGIN_NOT_REFUSED:
    case LOGIN_REJECTED:
        break;
    }
    return NULL;
}

/*
 * login.h - how a client reaches the lab's servers and logs in as one of its users.
 */
#ifndef FARSHORE_LAB_LOGIN_H
#define FARSHORE_LAB_LOGIN_H

#include <stddef.h>

#include "lab/env/layout.h"

#define LOGIN_PATH_BYTES (LAB_PATH_BYTES + 32)
#define LOGIN_URLS_BYTES 512

struct lab_login {
    const char *user;             /* borrowed; without creds it is the password, too */
    char creds[LOGIN_PATH_BYTES]; /* "" with passwords */
    char ca[LOGIN_PATH_BYTES];    /* "" without TLS */
};

void login_of_user(const struct lab_layout *layout, const char *user, struct lab_login *out);

/* "tls" or "nats". */
const char *login_scheme(const struct lab_layout *layout);

/* The URLs of count regions from first on, with commas between them; port is a client port. */
void login_urls(const struct lab_layout *layout, int first, int count, enum lab_port port,
                char out[LOGIN_URLS_BYTES]);

#endif

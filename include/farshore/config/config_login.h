/*
 * config_login.h - places in the file, and where a login's secrets come from.
 *
 * Nothing here is a secret but the text of an inline one; secret.h fetches the others late.
 */
#ifndef FARSHORE_CONFIG_CONFIG_LOGIN_H
#define FARSHORE_CONFIG_CONFIG_LOGIN_H

#include <stddef.h>

/* A position in the file, counted from 1; line 0 means "not given". */
struct config_place {
    unsigned line;
    unsigned column;
};

/* Rows of one type: `rows` points at `count` of them. */
struct config_list {
    void *rows;
    size_t count;
};

enum secret_source {
    SECRET_NONE,
    SECRET_INLINE,
    SECRET_FILE,
    SECRET_ENV,
    SECRET_COMMAND
};

/* Where a secret comes from; text is a path, a variable, a command or (inline) the secret. */
struct config_secret {
    enum secret_source source;
    const char *text;
    struct config_place place;
    const char *written; /* for messages, if a path or name was expanded from ${NAME}; else NULL */
};

struct config_login {
    struct config_place place;
    struct config_secret user, password, token;
    struct config_secret nkey;  /* a seed */
    struct config_secret creds; /* JWT and seed as `nsc` writes them */
    const char *context;        /* a nats CLI context whose credentials and TLS settings are used */
    bool is_anonymous;          /* connect without credentials */
};

struct config_tls {
    struct config_place place;
    const char *ca, *cert, *key; /* paths */
    bool is_first;               /* the handshake comes before the server's INFO */
};

/*
 * The first login of a list of struct config_login. farshore's own buckets are stored in its
 * account. Never NULL: for an empty list it is a login whose place has line 0.
 */
const struct config_login *config_first_login(const struct config_list *logins);

#endif

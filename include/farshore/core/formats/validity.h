/*
 * validity.h - the time for which a JWT or a certificate is valid.
 */
#ifndef FARSHORE_CORE_VALIDITY_H
#define FARSHORE_CORE_VALIDITY_H

#include <stdint.h>

/* In Unix seconds, because a certificate may end in the year 9999, which nanoseconds cannot hold. */
struct validity {
    int64_t from_s;  /* 0: unknown */
    int64_t until_s; /* 0: it does not expire, or that is unknown */
};

struct login_validity {
    struct validity jwt, certificate;
};

#endif

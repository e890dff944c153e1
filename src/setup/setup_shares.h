/*
 * setup_shares.h - print the exports, imports and mappings of core/formats/account_shares.h as nsc commands.
 */
#ifndef FARSHORE_SETUP_SETUP_SHARES_H
#define FARSHORE_SETUP_SETUP_SHARES_H

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/account_shares.h"

/* The names of the applications' accounts that the script changes too. The home account may be one. */
struct share_applications {
    const char **names;
    size_t count;
};

/*
 * Append the part of a shell script that stops it if one of the accounts differs between the servers and
 * the nsc store in more than these additions. It must come before the script's first change.
 */
void setup_put_nsc_comparison(const struct share_names *names,
                              const struct share_applications *applications, struct strbuf *out);

/* Append the part of a shell script that adds them to all accounts, and pushes those. */
void setup_put_nsc_shares(const struct share_names *names,
                          const struct share_applications *applications, struct strbuf *out);

#endif

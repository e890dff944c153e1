/*
 * listed.h - the configs of streams in a server's own list of them.
 *
 * A server tells each stream that it holds with the config that it knows itself ("config" of JSZ, over
 * the system account or its monitoring port). After a return that may be an old one, whatever the meta
 * group has.
 */
#ifndef FARSHORE_CORE_LISTED_H
#define FARSHORE_CORE_LISTED_H

#include <stdbool.h>
#include <stddef.h>

struct listed_config {
    const char *account, *stream; /* clean */
    const char *account_key;      /* the name, where the server reports no other */
    const char *config;           /* the server's own bytes; no NUL behind them */
    size_t length;
    const char *state; /* its numbers, the same way; NULL: not told */
    size_t state_length;
};

/*
 * Call take for each stream of a JSZ answer that has a config, in their order.
 *
 * data  the object with "account_details"; anything else has no streams.
 * take  what it is given is borrowed until it returns.
 */
void listed_configs(const char *data, size_t length,
                    void (*take)(void *context, const struct listed_config *row), void *context);

/* Is it this stream? key identifies its account; where that is NULL, the account's name does. */
bool listed_is_stream(const struct listed_config *row, const char *key, const char *account,
                      const char *stream);

/* Are all its subjects ones that a fence leaves a stream with? False where it has none. */
bool config_is_fenced(const char *config, size_t length);

#endif

/*
 * listed.h - the stream configs in a server's JSZ reply.
 *
 * Each server reports its local copy of a config. After a region returns, that copy may be older
 * than the meta group's.
 */
#ifndef FARSHORE_CORE_LISTED_H
#define FARSHORE_CORE_LISTED_H

#include <stddef.h>

struct listed_config {
    const char *account, *stream; /* clean */
    const char *account_key;      /* the name, where the server reports no other */
    const char *config;           /* the server's raw bytes; not NUL-terminated */
    size_t length;
    const char *state; /* raw like config; NULL if not reported */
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

/* True if the config has subjects, and all of them are parking subjects of a fence. */
bool config_is_fenced(const char *config, size_t length);

#endif

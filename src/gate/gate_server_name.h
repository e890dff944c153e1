/*
 * gate_server_name.h - find the server_name in a nats-server's arguments or configuration.
 *
 * The functions accept any bytes, and do no I/O.
 */
#ifndef FARSHORE_GATE_GATE_SERVER_NAME_H
#define FARSHORE_GATE_GATE_SERVER_NAME_H

#include <stddef.h>

#include "farshore/base/strbuf.h"

/*
 * The value of an option in NUL-separated arguments, given with one dash or two; NULL if there is none.
 *
 * names  ends with NULL.
 */
const char *gate_find_option(const struct strbuf *args, const char *const *names);

/* environment is NUL-separated, for a name such as $POD_NAME. False if the text has no plain name. */
bool gate_parse_server_name(const char *config, const struct strbuf *environment, char *out,
                            size_t out_bytes);

#endif

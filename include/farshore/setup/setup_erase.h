/*
 * setup_erase.h - erase the chunks of replaced and deleted objects from the mirrors of object stores.
 *
 * Source  docs/reference/configuration.md "Object stores"
 */
#ifndef FARSHORE_SETUP_SETUP_ERASE_H
#define FARSHORE_SETUP_SETUP_ERASE_H

#include "farshore/setup/setup_create.h"

/*
 * Append a line for each mirror that was changed or could not be examined. The lock is taken only if there is
 * something to erase, and nothing is begun after job->hold_ns.
 *
 * archives  copies.archives: these mirrors are left alone.
 * Returns   SETUP_EXIT_MISSING if more is to be erased; SETUP_EXIT_UNKNOWN after an error.
 */
enum setup_exit setup_erase_replaced(const struct setup_creation *job,
                                     const struct config_list *archives, struct strbuf *out);

#endif

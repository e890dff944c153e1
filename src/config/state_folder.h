/*
 * state_folder.h - where what this program keeps for its user lies.
 */
#ifndef FARSHORE_CONFIG_STATE_FOLDER_H
#define FARSHORE_CONFIG_STATE_FOLDER_H

#include <stdbool.h>
#include <stddef.h>

#include "config_types.h"

/*
 * $XDG_STATE_HOME/farshore/NAME, else ~/.local/state/farshore/NAME; it need not be there.
 *
 * Returns  false when nothing names a home, or out is too small.
 */
bool state_folder(const char *name, char *out, size_t out_bytes);

/* Of recordings: the configuration's, or that of the user's state. */
bool recording_folder(const struct config *config, char *out, size_t out_bytes);

#endif

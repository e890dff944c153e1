/*
 * state_folder.h - the folders for the user's journals, recordings and other state.
 */
#ifndef FARSHORE_CONFIG_STATE_FOLDER_H
#define FARSHORE_CONFIG_STATE_FOLDER_H

#include <stddef.h>

#include "farshore/config/config_types.h"

/*
 * $XDG_STATE_HOME/farshore/NAME, else ~/.local/state/farshore/NAME; it need not exist.
 *
 * Returns false if no home directory is set, or out is too small.
 */
bool state_folder(const char *name, char *out, size_t out_bytes);

/* The folder for recordings: the configured one, else the default in the user's state folder. */
bool recording_folder(const struct config *config, char *out, size_t out_bytes);

#endif

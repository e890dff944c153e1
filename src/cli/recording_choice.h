/*
 * recording_choice.h - which recording a command means.
 */
#ifndef FARSHORE_CLI_RECORDING_CHOICE_H
#define FARSHORE_CLI_RECORDING_CHOICE_H

#include <stddef.h>

#include "config/options.h"

/*
 * The file that is named; of a folder, or without a name, the newest recording.
 *
 * Without a name the folder is the configuration's, where there is one, else that of the user's
 * state.
 * Returns  0, or the exit code after it was said what is wrong.
 */
int recording_choose(const struct options *options, const char *named, char *path,
                     size_t path_bytes);

#endif

/*
 * output.h - a file that a command writes: whole, or not at all.
 */
#ifndef FARSHORE_CLI_OUTPUT_H
#define FARSHORE_CLI_OUTPUT_H

#include <stdio.h>

#include "farshore/base/file.h"

struct output {
    bool is_open;
    struct file_draft draft;
};

/*
 * Start writing to `path`. An existing file needs `force`, and stays until output_close(). `option`
 * names the flag in error messages.
 *
 * Returns 0, or EXIT_USAGE or EXIT_OUTPUT after printing the error.
 */
int output_open(struct output *output, const char *option, const char *path, bool force,
                FILE **out);

/* Close the file; discard it unless is_done. Returns 0, or EXIT_OUTPUT after printing why. */
int output_close(struct output *output, FILE *out, bool is_done);

#endif

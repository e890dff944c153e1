/*
 * output.h - a file that a command writes: whole, or not at all.
 */
#ifndef FARSHORE_CLI_OUTPUT_H
#define FARSHORE_CLI_OUTPUT_H

#include <stdbool.h>
#include <stdio.h>

#include "farshore/base/file.h"

struct output {
    bool is_open;
    struct file_draft draft;
};

/*
 * Begin to write to path. What is there stays until all is written; without force it is refused.
 *
 * option  that named it, for what is said.
 *
 * Returns  0; EXIT_USAGE or EXIT_OUTPUT, and why was said.
 */
int output_open(struct output *output, const char *option, const char *path, bool force,
                FILE **out);

/* Close it; where not is_done nothing of it stays. Returns 0 or EXIT_OUTPUT, and why was said. */
int output_close(struct output *output, FILE *out, bool is_done);

#endif

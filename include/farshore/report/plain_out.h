/*
 * plain_out.h - non-blocking line output for a reader that may stop reading.
 *
 * Thread: the event loop. The buffer is unbounded: check plain_out_is_free() before adding lines.
 */
#ifndef FARSHORE_REPORT_PLAIN_OUT_H
#define FARSHORE_REPORT_PLAIN_OUT_H

#include <stddef.h>

#include "farshore/base/status.h"
#include "farshore/base/strbuf.h"

struct plain_out {
    int fd;             /* stdout, or its terminal reopened with O_NONBLOCK */
    struct strbuf text; /* whole lines; append new ones here */
    size_t sent;        /* bytes of text already written */
};

void plain_out_begin(struct plain_out *out);

/*
 * Write as much as possible without blocking. Returns ST_OK if all is written, ST_AGAIN if the
 * reader is stalled, or ST_IO if the output is broken: pending text is then dropped and
 * ferror(stdout) is set.
 */
enum fs_status plain_out_send(struct plain_out *out);

/* True if no text is pending. */
bool plain_out_is_free(const struct plain_out *out);

/* Flush and close. Gives up after one second without progress, unless is_patient. */
void plain_out_end(struct plain_out *out, bool is_patient);

#endif

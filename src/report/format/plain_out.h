/*
 * plain_out.h - lines for a reader that may stop reading, without ever waiting for it.
 *
 * Thread: the loop's. Memory: the lines that nobody took yet; whoever adds more asks
 * plain_out_is_free() first.
 */
#ifndef FARSHORE_REPORT_PLAIN_OUT_H
#define FARSHORE_REPORT_PLAIN_OUT_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/base/status.h"
#include "farshore/base/strbuf.h"

struct plain_out {
    int fd;             /* standard output, or a description of our own of its terminal */
    struct strbuf text; /* whole lines; put new ones here */
    size_t sent;        /* bytes of them that were taken */
};

void plain_out_begin(struct plain_out *out);

/*
 * Hand over what waits, as far as it is taken at once.
 *
 * Returns ST_OK nothing waits any more; ST_AGAIN the reader does not read; ST_IO the output is gone
 * or broken: then what waited is dropped, and stdout has the error, too.
 */
enum fs_status plain_out_send(struct plain_out *out);

/* Does nothing wait? */
bool plain_out_is_free(const struct plain_out *out);

/* One that reads slowly gets the rest while it takes some of it each second; is_patient: whenever it does. */
void plain_out_end(struct plain_out *out, bool is_patient);

#endif

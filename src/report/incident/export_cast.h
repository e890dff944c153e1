/*
 * export_cast.h - asciicast, versions 2 and 3: lines of JSON that terminal players understand.
 *
 * Source  https://docs.asciinema.org/manual/asciicast/v2/ and …/v3/
 */
#ifndef FARSHORE_REPORT_EXPORT_CAST_H
#define FARSHORE_REPORT_EXPORT_CAST_H

#include <stdint.h>

#include "farshore/base/strbuf.h"

struct cast {
    int version;     /* 2: absolute times; 3: relative to the previous line */
    int64_t last_ms; /* of the line written last */
};

/* Write the header line. at_ns is the UTC start time. */
void cast_head(struct cast *cast, int cols, int rows, int64_t at_ns, const char *title,
               struct strbuf *out);

/* Write one event. code is 'o' (output), 'm' (marker) or 'r' (resize); data is UTF-8. */
void cast_line(struct cast *cast, int64_t time_ns, char code, const char *data, struct strbuf *out);

#endif

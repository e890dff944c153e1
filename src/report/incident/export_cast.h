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
    int version;     /* 2: times since the begin; 3: since the line before */
    int64_t last_ms; /* of the line written last */
};

/* The first line. at_ns: UTC, when the film begins. */
void cast_head(struct cast *cast, int cols, int rows, int64_t at_ns, const char *title,
               struct strbuf *out);

/* One event at a time of the film: code 'o' output, 'm' marker, 'r' resize. data is UTF-8. */
void cast_line(struct cast *cast, int64_t time_ns, char code, const char *data, struct strbuf *out);

#endif

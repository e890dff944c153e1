/*
 * json_lines.h - the values of a text that has one on each line, such as the replies of several servers.
 *
 *   for (struct json_lines lines = json_lines(json_span_buf(&reply.body)); json_lines_next(&lines);) {
 *       servers += json_has(lines.item, "server");
 *   }
 */
#ifndef FARSHORE_CORE_JSON_LINES_H
#define FARSHORE_CORE_JSON_LINES_H

#include <string.h>

#include "farshore/core/util/json_decode.h"

struct json_lines {
    struct json_span rest;
    struct json_span item; /* without its newline; it may be empty */
};

static inline struct json_lines json_lines(struct json_span text)
{
    return (struct json_lines){.rest = text};
}

/* Move to the next line. The last one needs no newline. */
static inline bool json_lines_next(struct json_lines *lines)
{
    struct json_span rest = lines->rest;
    if (rest.length == 0) {
        return false;
    }
    const char *newline = memchr(rest.text, '\n', rest.length);
    size_t length = newline != NULL ? (size_t)(newline - rest.text) : rest.length;
    size_t used = newline != NULL ? length + 1 : length;
    lines->item = json_span(rest.text, length);
    lines->rest = json_span(rest.text + used, rest.length - used);
    return true;
}

#endif

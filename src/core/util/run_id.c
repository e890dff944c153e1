/*
 * run_id.c - read a run's id, which is the only record of its start that every process has.
 */
#include "run_id.h"

#include <string.h>

#include "farshore/base/duration.h"

int64_t run_id_time(const char *run)
{
    static const char form[] = "dddd-dd-ddTdd:dd:ddZ"; /* d: the next character of the id */
    char text[sizeof(form)] = "";
    int64_t at_ns = 0;
    for (size_t i = 0; i < sizeof(form) - 1 && *run != '\0'; i++) {
        text[i] = form[i] == 'd' || form[i] == 'T' || form[i] == 'Z' ? *run++ : form[i];
    }
    return time_parse_rfc3339(text, strlen(text), &at_ns) ? at_ns : 0;
}

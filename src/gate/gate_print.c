/*
 * gate_print.c - write a line that may have names from a store or a server.
 */
#include "farshore/gate/gate_print.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"

/* The variable is inherited, so it counts only if it names this very file: systemd.exec(5). */
static bool is_journal(FILE *out)
{
    char own[48];
    struct stat info;
    if (fstat(fileno(out), &info) != 0) {
        return false;
    }
    (void)snprintf(own, sizeof(own), "%ju:%ju", (uintmax_t)info.st_dev, (uintmax_t)info.st_ino);
    return text_equal(getenv("JOURNAL_STREAM"), own); /* NOLINT(concurrency-mt-unsafe) */
}

void gate_print(FILE *out, const char *format, ...)
{
    char raw[FILE_PATH_BYTES], clean[sizeof(raw)], now[DURATION_TEXT_BYTES] = "";
    va_list args;
    va_start(args, format);
    (void)vsnprintf(raw, sizeof(raw), format, args);
    va_end(args);
    (void)text_clean(clean, sizeof(clean), raw, strlen(raw));
    if (!is_journal(out)) {
        (void)time_print_iso(now, clock_wall_ns());
    }
    fprintf(out, "%s%sfarshore gate: %s\n", now, now[0] != '\0' ? " " : "", clean);
    (void)fflush(out);
}

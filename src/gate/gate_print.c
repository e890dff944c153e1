/*
 * gate_print.c - write a line that may have names from a store or a server.
 */
#include "gate_print.h"

#include <stdarg.h>
#include <string.h>

#include "farshore/base/file.h"
#include "farshore/base/text.h"

void gate_print(FILE *out, const char *format, ...)
{
    char raw[FILE_PATH_BYTES], clean[sizeof(raw)];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(raw, sizeof(raw), format, args);
    va_end(args);
    (void)text_clean(clean, sizeof(clean), raw, strlen(raw));
    fprintf(out, "farshore gate: %s\n", clean);
    (void)fflush(out);
}

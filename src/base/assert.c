/*
 * assert.c - report a failed assertion and abort.
 *
 * Why:   a console that continues after a broken invariant may show a wrong state.
 * How:   the hook restores the terminal; then one write(2), without heap or stdio buffers.
 * See:   tests/unit/base/test_assert.c
 */
#include "farshore/base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Global because an assertion has no context. Set once, before threads start. */
static void (*before_print)(void);

void fs_assert_before_print(void (*hook)(void))
{
    before_print = hook;
}

void fs_assert_failed(const char *condition, const char *file, int line)
{
    if (before_print != NULL) {
        before_print();
    }
    char text[512];
    int length = snprintf(text, sizeof text, "farshore: bug: %s:%d: %s\n", file, line, condition);
    if (length > 0) {
        size_t count = (size_t)length < sizeof text ? (size_t)length : sizeof text - 1;
        /* Nothing is left to do when standard error is gone too. */
        ssize_t written = write(STDERR_FILENO, text, count);
        (void)written;
    }
    abort();
}

/*
 * step_describe.c - the texts in which a step reports what it has seen and done.
 *
 * See:   step.h; tests/unit/actions/steps/test_step_describe.c
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "step.h"

/* Replace the text from `at` on. The arguments may point into it. */
__attribute__((format(printf, 3, 0))) static void print_at(char text[ERR_TEXT_BYTES], size_t at,
                                                           const char *format, va_list arguments)
{
    char printed[ERR_TEXT_BYTES] = "";
    (void)vsnprintf(printed, sizeof(printed) - at, format, arguments);
    memcpy(text + at, printed, strlen(printed) + 1);
}

void step_note(struct step_ctx *ctx, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_at(ctx->text, 0, format, arguments);
    va_end(arguments);
}

void step_append(struct step_ctx *ctx, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_at(ctx->text, strlen(ctx->text), format, arguments);
    va_end(arguments);
}

enum step_check step_report(struct step_ctx *ctx, enum step_check result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_at(ctx->text, 0, format, arguments);
    va_end(arguments);
    return result;
}

void step_show_status(const struct step_ctx *ctx, const char *format, ...)
{
    char text[ERR_TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    print_at(text, 0, format, arguments);
    va_end(arguments);
    if (ctx->on_status != NULL) {
        ctx->on_status(ctx->listener, text);
    }
}

bool step_await_link(const struct step_ctx *ctx)
{
    struct wait wait = step_wait(ctx, WAIT_LINK_TURN);
    while (ctx->ticket != NULL && !link_pace_enter(ctx->link, ctx->ticket, wait.time.pause_ns)) {
        if (wait_is_over(&wait)) {
            return false;
        }
    }
    return true;
}

enum fs_status step_done(struct api_reply *reply, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_at(reply->text, 0, format, arguments);
    va_end(arguments);
    reply->outcome = OUTCOME_OK;
    return ST_OK;
}

enum fs_status step_check_status(enum step_check checked)
{
    if (checked == STEP_CHECK_YES) {
        return ST_OK;
    }
    return checked == STEP_CHECK_NO ? ST_REFUSED : ST_TIMEOUT;
}

enum fs_status step_require(const struct step_ctx *ctx, enum step_check checked, struct err *err)
{
    enum fs_status status = step_check_status(checked);
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", ctx->text);
}

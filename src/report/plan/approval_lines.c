/*
 * approval_lines.c - what the second person reads before deciding.
 *
 * See: approval_lines.h
 */
#include "farshore/report/approval_lines.h"

#include "farshore/base/duration.h"
#include "farshore/core/formats/plan_phase.h"

struct lines_ctx {
    const struct approval_line_sink *sink;
    struct strbuf text;
};

/* Emit the collected text as a line, unless it is empty. */
static void end_line(struct lines_ctx *ctx, enum severity severity, const char *label)
{
    if (ctx->text.length > 0) {
        ctx->sink->put(ctx->sink->context, severity, label, ctx->text.text);
    }
    strbuf_reset(&ctx->text);
}

static void put_line(struct lines_ctx *ctx, enum severity severity, const char *label,
                     const char *text)
{
    strbuf_put(&ctx->text, text);
    end_line(ctx, severity, label);
}

static void put_count(struct lines_ctx *ctx, uint64_t count, const char *kinds)
{
    if (count == 0) {
        strbuf_put(&ctx->text, "no steps");
        return;
    }
    phase_put_count(count < INT64_MAX ? (int64_t)count : INT64_MAX, "step", &ctx->text);
    strbuf_printf(&ctx->text, ": %s", kinds);
}

static void put_run(struct lines_ctx *ctx, const struct approval_value *request)
{
    strbuf_put(&ctx->text, request->verb);
    if (request->from[0] != '\0' && request->to[0] != '\0') {
        strbuf_printf(&ctx->text, " %s -> %s", request->from, request->to);
    }
    for (size_t i = 0; i < request->operators.count; i++) {
        strbuf_printf(&ctx->text, "%s%s", i == 0 ? " by " : ", ", request->operators.names[i]);
    }
    strbuf_printf(&ctx->text, " on %s", request->host[0] != '\0' ? request->host : "?");
    end_line(ctx, SEV_INFO, "Run");
    put_line(ctx, SEV_INFO, "Reason", request->reason);
    put_line(ctx, SEV_INFO, "Confirmed", request->confirmed);
    if (request->death[0] != '\0') {
        strbuf_printf(&ctx->text, "the operator asserts that the region is dead: %s",
                      request->death);
        end_line(ctx, SEV_WARN, "Asserted");
    }
}

static void put_steps(struct lines_ctx *ctx, const struct approval_value *request)
{
    put_count(ctx, request->done_count, request->done);
    end_line(ctx, SEV_INFO, "Done");
    put_count(ctx, request->remaining_count, request->remaining);
    if (request->irreversible_count > 0) {
        strbuf_printf(&ctx->text, "; %llu cannot be undone",
                      (unsigned long long)request->irreversible_count);
    }
    end_line(ctx, request->irreversible_count > 0 ? SEV_WARN : SEV_INFO, "Remaining");
    for (size_t i = 0; i < request->next_count; i++) {
        put_line(ctx, SEV_INFO, i == 0 ? "Next" : "", request->next[i]);
    }
    if (request->remaining_count > request->next_count && request->next_count > 0) {
        strbuf_printf(&ctx->text, "and %llu more",
                      (unsigned long long)(request->remaining_count - request->next_count));
        end_line(ctx, SEV_INFO, "");
    }
}

void approval_lines(const struct approval_value *request, const struct approval_line_sink *sink)
{
    struct lines_ctx ctx = {.sink = sink};
    char time[DURATION_TEXT_BYTES];
    strbuf_init(&ctx.text, alloc_heap());
    put_line(&ctx, SEV_WARN, "Check", request->prompt);
    put_run(&ctx, request);
    put_steps(&ctx, request);
    if (request->expires_at_ns > 0) {
        (void)time_print_clock(time, request->expires_at_ns);
        strbuf_printf(&ctx.text, "%s; without a decision the run stops then", time);
        end_line(&ctx, SEV_INFO, "Deadline");
    }
    put_line(&ctx, SEV_INFO, "Plan hash", request->hash);
    strbuf_destroy(&ctx.text);
}

const char *approval_effect(enum approval_state decision)
{
    return decision == APPROVAL_REJECTED
               ? "The run stops. Completed steps stay in effect, and its operator can resume it."
           : decision == APPROVAL_OVERRIDDEN
               ? "The run continues WITHOUT a second person's approval, and its journal says so."
               : "The run continues with the remaining steps.";
}

/*
 * step_source.c - SOURCE: check that a stream has copied a mirror, and map consumer positions into
 * it.
 *
 * Why:   a sourcing stream renumbers its messages. Each copy has its old sequence in a header:
 *        `Nats-Stream-Source: MIRROR 4711 ...`.
 * How:   copies are in the order of their old sequences, so a binary search finds the first one
 *        after a consumer's ack floor.
 * Rules: the search ends at the last copy from before the stream accepted writes. A message without
 *        that header fails the search; nothing is guessed.
 * See:   core/plan/plan_step.h; docs/guide/plan-and-run.md "Plans"
 */
#include <inttypes.h>
#include <string.h>

#include "actions/steps/step.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/number.h"
#include "farshore/net/nats_secret.h"

#define HEADER "Nats-Stream-Source: "

static enum step_check check_copied(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    struct stream_state copy = {0}, mirror = {0};
    char last[NUMBER_TEXT_BYTES];
    struct err err = {0};
    enum step_check checked = step_query_state(ctx, step->stream, &copy);
    if (checked != STEP_CHECK_YES) {
        return checked;
    }
    if (step_query_state(ctx, step->expect, &mirror) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    ctx->progress = copy.last_seq;
    step_note(ctx, "%" PRIu64 " of %" PRIu64 " messages", copy.messages, mirror.messages);
    if (copy.messages < mirror.messages) {
        return STEP_CHECK_NO;
    }
    number_print_u64(last, copy.last_seq);
    if (step_value(ctx, "copied") == NULL && step_keep(ctx, "copied", last, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return STEP_CHECK_YES;
}

static uint64_t find_source(const char *text)
{
    const char *last = NULL;
    uint64_t number = 0;
    for (const char *at = strstr(text, HEADER); at != NULL; at = strstr(at + 1, HEADER)) {
        last = at + strlen(HEADER); /* use the last: the message may have been sourced before */
    }
    last = last != NULL ? strpbrk(last, " \r\n") : NULL;
    if (last == NULL || *last != ' ') {
        return 0;
    }
    last++;
    return number_parse_u64(last, strcspn(last, " \r\n"), &number) ? number : 0;
}

uint64_t step_source_of(const char *headers, size_t length)
{
    TEXT_BUF(text);
    return nats_secret_decode(&text, headers, length) ? find_source(text.text) : 0;
}

struct copied {
    uint64_t seq, source; /* its new and its old sequence */
};

/* The first message at or after `from`; out->seq is 0 if there is none. */
static enum fs_status find_next(struct step_ctx *ctx, uint64_t from, struct copied *out,
                                struct err *err)
{
    const struct plan_step *step = ctx->step;
    API_REPLY(reply);
    struct stored_message message;
    enum fs_status status =
        stored_message_query(ctx->api, step->region, step->stream, from, &reply, &message, err);
    *out = (struct copied){.seq = message.seq};
    if (message.headers != NULL) {
        out->source = step_source_of(message.headers, message.header_bytes);
    }
    return status == ST_END ? ST_OK : status;
}

enum fs_status step_map_floor(struct step_ctx *ctx, uint64_t done, uint64_t *out, struct err *err)
{
    const char *copied = step_value(ctx, "copied");
    uint64_t from = 1, end = 0;
    if (copied == NULL || !number_parse_u64(copied, strlen(copied), &end)) {
        return err_set(err, ST_REFUSED,
                       "%s renumbers its messages, and this run did not copy them: the position of "
                       "consumer %s is unknown",
                       ctx->step->stream, ctx->step->consumer);
    }
    for (uint64_t to = end + 1; from < to;) {
        uint64_t middle = from + (to - from) / 2;
        struct copied message;
        TRY(find_next(ctx, middle, &message, err));
        if (message.seq == 0 || message.seq > end) {
            to = middle;
        } else if (message.source == 0) {
            return err_set(err, ST_REFUSED, "message %" PRIu64 " of %s has no source sequence",
                           message.seq, ctx->step->stream);
        } else if (message.source > done) {
            to = middle;
        } else {
            from = message.seq + 1;
        }
    }
    *out = from;
    return ST_OK;
}

const struct step_ops step_ops_source = {.check = check_copied, .timeout_ns = 20 * NS_PER_S};

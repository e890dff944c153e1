/*
 * command_approve.c - `farshore approve [RUN]`: list, show and decide the approval that a run waits for.
 *
 * Why:   the second person may be on any machine, and needs only the operator's login: no session, no
 *        journal and no lock.
 * See:   include/farshore/actions/approval.h; docs/tasks/custom-steps.md
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/actions/approval.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/connect/operator.h"
#include "farshore/core/util/json_out.h"
#include "farshore/net/nats_lib.h"
#include "farshore/report/approval_lines.h"
#include "farshore/session/session_state.h"
#include "farshore/session/user_name.h"

#define EXIT_UNDECIDED 1
#define EXIT_UNKNOWN 2
#define EXIT_REFUSED 3
#define INPUT_BYTES 1024

struct approve_args {
    bool reject, override;
};

struct approve_ctx {
    const struct options *options;
    const char *run; /* NULL: only list */
    struct api *api;
    const char *region;
    struct approval_value request;
    bool has_request;
    struct approval_decision decision;
};

/* ---- output ---- */

static void print_line(void *, enum severity, const char *label, const char *text)
{
    printf("%-10s %s\n", label, text);
}

static void print_request(const struct approve_ctx *ctx)
{
    if (!ctx->options->json) {
        printf("%-10s %s at %s\n", "WAITING", ctx->request.run, ctx->request.step);
        approval_lines(&ctx->request, &(struct approval_line_sink){NULL, print_line});
    }
}

static void put_waiting(const struct approval_value *request, struct json_out *json)
{
    static const struct {
        const char *key;
        enum approval_state state;
    } decisions[] = {{"approve", APPROVAL_APPROVED},
                     {"reject", APPROVAL_REJECTED},
                     {"override", APPROVAL_OVERRIDDEN}};
    char phrase[APPROVAL_PHRASE_BYTES];
    json_open(json, NULL, '{');
    approval_value_print(request, json_out_key(json, "request"));
    json_open(json, "phrases", '{');
    for (size_t i = 0; i < ARRAY_COUNT(decisions); i++) {
        approval_phrase(request, decisions[i].state, phrase);
        json_text(json, decisions[i].key, phrase);
    }
    json_close(json, '}');
    json_close(json, '}');
}

/* The last line of text, or the only JSON document. Returns code. */
static int finish(const struct approve_ctx *ctx, int code, const char *result, const char *text)
{
    TEXT_BUF(out);
    if (ctx->options->json) {
        struct json_out json = json_out_object(&out);
        json_text(&json, "result", result);
        json_text(&json, "text", text);
        json_open(&json, "waiting", '[');
        if (ctx->has_request) {
            put_waiting(&ctx->request, &json);
        }
        json_close(&json, ']');
        json_close(&json, '}');
    } else if (strcmp(result, "WAITING") == 0) {
        strbuf_printf(&out, "\n%s", text);
    } else {
        strbuf_printf(&out, "%s  %s", result, text);
    }
    bool is_written = !out.has_failed && puts(out.text) >= 0 && fflush(stdout) == 0;
    return is_written || ctx->run != NULL ? code : EXIT_OUTPUT;
}

static int finish_failed(const struct approve_ctx *ctx, enum fs_status status, const char *text)
{
    return status == ST_TIMEOUT || status == ST_CORRUPT
               ? finish(ctx, EXIT_UNKNOWN, "UNKNOWN", text)
               : finish(ctx, EXIT_REFUSED, "REFUSED", text);
}

/* No decision was made: print the command that would make one. */
static int finish_waiting(const struct approve_ctx *ctx)
{
    char phrase[APPROVAL_PHRASE_BYTES];
    enum approval_state state = ctx->decision.state;
    TEXT_BUF(text);
    strbuf_put(&text, "To decide: farshore approve ");
    strbuf_put_shell(&text, ctx->request.run);
    if (ctx->run != NULL) {
        approval_phrase(&ctx->request, state, phrase);
        strbuf_put(&text, state == APPROVAL_REJECTED     ? " --reject --confirm "
                          : state == APPROVAL_OVERRIDDEN ? " --override --confirm "
                                                         : " --confirm ");
        strbuf_put_shell(&text, phrase);
        strbuf_put(&text, " --reason TEXT");
    }
    return finish(ctx, ctx->run != NULL ? EXIT_UNDECIDED : 0, "WAITING", text.text);
}

/* ---- the decision ---- */

static bool read_input(char out[INPUT_BYTES])
{
    bool is_read = fflush(stdout) == 0 && fgets(out, INPUT_BYTES, stdin) != NULL;
    out[is_read ? strcspn(out, "\r\n") : 0] = '\0';
    return is_read;
}

/* Returns false if the reason is too long. */
static bool set_reason(struct approval_decision *decision, const char *reason)
{
    return text_clean(decision->reason, sizeof(decision->reason), reason, strlen(reason)) <
           sizeof(decision->reason);
}

/* Ask on the terminal for the reason, unless --reason gave it, and for the phrase. */
static enum fs_status prompt(struct approve_ctx *ctx, char typed[INPUT_BYTES], struct err *err)
{
    char phrase[APPROVAL_PHRASE_BYTES];
    printf("\nYou are %s on %s. %s\n", ctx->decision.by, ctx->decision.host,
           approval_effect(ctx->decision.state));
    if (ctx->options->reason == NULL) {
        printf("Your reason, for the journal: ");
        if (!read_input(typed) || typed[strspn(typed, " ")] == '\0' ||
            !set_reason(&ctx->decision, typed)) {
            return err_set(err, ST_REFUSED, "a decision needs a reason of 1 to %d bytes",
                           APPROVAL_TEXT_BYTES - 1);
        }
    }
    approval_phrase(&ctx->request, ctx->decision.state, phrase);
    printf("Type \"%s\": ", phrase);
    return read_input(typed) ? ST_OK : err_set(err, ST_REFUSED, "no phrase was typed");
}

/* The checks that do not depend on the typed phrase. */
static enum fs_status check_decider(const struct approve_ctx *ctx, struct err *err)
{
    const char *hash = ctx->options->hash;
    if (hash != NULL && strcmp(hash, ctx->request.hash) != 0) {
        return err_set(err, ST_REFUSED, "the run's plan has the hash %s, which is not --hash",
                       ctx->request.hash);
    }
    if (ctx->decision.state == APPROVAL_APPROVED &&
        approval_operators_have(&ctx->request.operators, ctx->decision.by)) {
        return err_set(
            err, ST_REFUSED,
            "%s started or resumed this run, and cannot approve it. A second person on a "
            "shared account sets FARSHORE_OPERATOR to their own name. If no second "
            "person can be reached, use --override",
            ctx->decision.by);
    }
    return ST_OK;
}

static int decide(struct approve_ctx *ctx)
{
    char input[INPUT_BYTES];
    const char *typed = ctx->options->confirm;
    struct err err = {0};
    enum fs_status status = check_decider(ctx, &err);
    if (status == ST_OK && typed == NULL) {
        if (ctx->options->json || isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0) {
            return finish_waiting(ctx);
        }
        status = prompt(ctx, input, &err);
        typed = input;
    }
    if (status == ST_OK) {
        status = approval_decide(ctx->api, ctx->region, &ctx->request, &ctx->decision, typed, &err);
    }
    if (status != ST_OK) {
        return finish_failed(ctx, status, err.text);
    }
    ctx->has_request = false;
    TEXT_BUF(text);
    strbuf_printf(&text, "%s acknowledged the decision, and %s", ctx->run,
                  ctx->decision.state == APPROVAL_REJECTED ? "stops" : "continues");
    return finish(ctx, 0, name_of(&names_approval_state, ctx->decision.state), text.text);
}

static int find_and_decide(struct approve_ctx *ctx)
{
    char text[ERR_TEXT_BYTES + 2 * APPROVAL_NAME_BYTES + 64];
    char run[APPROVAL_NAME_BYTES];
    struct err err = {0};
    enum fs_status status = approval_find(ctx->api, ctx->region, &ctx->request, &err);
    if (status == ST_NOT_FOUND) {
        (void)snprintf(text, sizeof(text), "no run is waiting for approval: %s", err.text);
        return ctx->run == NULL ? finish(ctx, 0, "NONE", text) : finish_failed(ctx, status, text);
    }
    if (status != ST_OK) {
        return finish_failed(ctx, status, err.text);
    }
    ctx->has_request = true;
    if (ctx->run != NULL && strcmp(ctx->run, ctx->request.run) != 0) {
        (void)text_clean(run, sizeof(run), ctx->run, strlen(ctx->run));
        (void)snprintf(text, sizeof(text), "%s is not waiting for approval; %s is", run,
                       ctx->request.run);
        return finish_failed(ctx, ST_REFUSED, text);
    }
    print_request(ctx);
    return ctx->run != NULL ? decide(ctx) : finish_waiting(ctx);
}

static int connect_and_decide(struct approve_ctx *ctx, const struct config *config)
{
    const struct config_region *region = session_lock_region(config);
    const struct operator_options options = {
        .config = config, .name = ctx->decision.by, .run = "approve", .cancel_fd = -1};
    struct operator_link *link = NULL;
    struct err err = {0};
    enum fs_status status = nats_lib_open(&err);
    if (status == ST_OK) {
        status = operator_open(&link, &options, &err);
    }
    if (status == ST_NOT_FOUND) {
        return command_fail(EXIT_CONFIG,
                            "approve needs the login nats.operator.app: %s. `farshore "
                            "status` shows a waiting approval without it",
                            err.text);
    }
    if (status != ST_OK) {
        return finish_failed(ctx, ST_REFUSED, err.text);
    }
    ctx->api = operator_api(link);
    ctx->region = region != NULL ? region->name : NULL;
    int code = find_and_decide(ctx);
    operator_close(link);
    return code;
}

static int check_usage(const struct options *options)
{
    const struct approve_args *args = options->own;
    if (options->operand_count > 1) {
        return usage_error("approve: unexpected argument '%s'", options->operands[1]);
    }
    if (args->reject && args->override) {
        return usage_error("give only one of --reject and --override");
    }
    if (options->operand_count == 0 && (args->reject || args->override || options->hash != NULL ||
                                        options->confirm != NULL || options->reason != NULL)) {
        return usage_error("a decision needs RUN: `farshore approve` lists the run that waits");
    }
    return options->confirm != NULL && options->reason == NULL
               ? usage_error("approve needs --reason TEXT, which is written to the run's journal")
               : 0;
}

static int run_approve(const struct options *options)
{
    const struct approve_args *args = options->own;
    struct approve_ctx ctx = {.options = options,
                              .run = options->operand_count > 0 ? options->operands[0] : NULL};
    AUTO(config_destroy) struct config config = {0};
    char user[APPROVAL_NAME_BYTES];
    TRY_EXIT(check_usage(options));
    user_name_read(user, sizeof(user));
    approval_sign(&ctx.decision,
                  args->reject     ? APPROVAL_REJECTED
                  : args->override ? APPROVAL_OVERRIDDEN
                                   : APPROVAL_APPROVED,
                  user);
    if (options->reason != NULL && !set_reason(&ctx.decision, options->reason)) {
        return usage_error("approve: --reason takes at most %d bytes", APPROVAL_TEXT_BYTES - 1);
    }
    TRY_EXIT(load_config(options, &config));
    return connect_and_decide(&ctx, &config);
}

static const struct option_spec shared_table[] = {
    {"--confirm", "PHRASE", "the exact phrase of the request; without it, a terminal is asked",
     SHARED(confirm)},
    {"--reason", "TEXT", "the reason, which is written to the run's journal", SHARED(reason)},
    {"--hash", "H", "decide only if the run's plan has this hash", SHARED(hash)},
    {"--json", NULL, "print one JSON document, and never prompt", SHARED(json)},
    {0},
};
static const struct option_spec own_table[] = {
    {"--reject", NULL, "reject the request: the run stops, and can be resumed",
     OPTION_IN(struct approve_args, reject)},
    {"--override", NULL, "continue without a second person; it is journaled as an override",
     OPTION_IN(struct approve_args, override)},
    {0},
};
static const struct option_group shared_options = {.table = shared_table};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct approve_args)};

const struct command cmd_approve = {
    .name = "approve",
    .arguments = "[RUN]",
    .summary = "approve or reject a waiting run",
    .details =
        "Without RUN, shows the run that waits for a second person's approval. With RUN, asks for "
        "a\n"
        "reason and the request's phrase, and lets the run continue. It needs the operator's "
        "login.\n"
        "The person who started or resumed the run can only reject or override. Your name is\n"
        "$FARSHORE_OPERATOR, else $SUDO_USER, else your user name (docs/tasks/custom-steps.md).\n"
        "Exit codes:\n"
        "  0  the run acknowledged the decision; without RUN: the list is complete\n"
        "  1  the request was only shown: there was no terminal and no --confirm\n"
        "  2  unknown: the bucket or the run did not respond\n"
        "  3  REFUSED: no decision was stored\n",
    .options = {&shared_options, &own_options},
    .needs_config_file = true,
    .run = run_approve,
};

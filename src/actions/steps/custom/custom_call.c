/*
 * custom_call.c - run a custom step's command, HTTP request or verify command once.
 *
 * Rules: only a failure that the other side states is REFUSED: an exit status, or an HTTP status of 400 to 499.
 *        Whatever else went wrong after the start is UNKNOWN, because the work may have been done.
 * See:   docs/tasks/custom-steps.md; tests/unit/connect/test_custom_steps.c
 */
#include "custom_call.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/redact.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/text.h"

#define OUTPUT_BYTES 16384
#define RESPONSE_BYTES ((size_t)1024 * 1024)
#define VERIFY_NOT_DONE 1
#define SHELL_SIGNAL_BASE 128 /* a shell exits with this plus the signal that killed its command */

/* One clean line with the end of the output. redact_text() alone would miss a short secret. */
static void quote(char out[REDACT_BYTES], const struct custom_call *call, const char *text,
                  size_t length)
{
    SECRET_BUF(masked);
    for (size_t at = 0; at < length;) {
        size_t longest = 0;
        for (const char *const *secret = call->secrets; *secret != NULL; secret++) {
            size_t count = strlen(*secret);
            if (count > longest && count <= length - at && memcmp(text + at, *secret, count) == 0) {
                longest = count;
            }
        }
        strbuf_put_bytes(&masked, longest > 0 ? "***" : text + at, longest > 0 ? 3 : 1);
        at += longest > 0 ? longest : 1;
    }
    redact_text(out, masked.text, masked.has_failed ? 0 : masked.length, call->secrets);
}

static void describe(char out[ERR_TEXT_BYTES], const char *what, const struct custom_call *call,
                     const struct strbuf *output)
{
    char line[REDACT_BYTES];
    quote(line, call, output->text, output->length);
    (void)snprintf(out, ERR_TEXT_BYTES, "%.200s%s%s", what, line[0] != '\0' ? ": " : "", line);
}

struct program_end {
    bool has_started;
    int exit_status; /* -1: it did not exit by itself */
};

static struct program_end run_program(const struct custom_call *call, const char *name,
                                      const char *const *argv, char text[ERR_TEXT_BYTES])
{
    const struct subprocess program = {.name = name,
                                       .argv = argv,
                                       .envp = call->environment,
                                       .directory = call->directory,
                                       .timeout_ns = call->timeout_ns,
                                       .max_output_bytes = OUTPUT_BYTES,
                                       .is_job = true};
    AUTO(subprocess_result_end) struct subprocess_result result = {0};
    struct err why = {0};
    if (subprocess_run(&program, &result, &why) == ST_OK) {
        (void)snprintf(why.text, sizeof(why.text), "%s: succeeded", name);
    }
    describe(text, why.text, call, &result.output);
    const struct program_end end = {result.has_started, result.exit_status};
    return end;
}

static void run_command(const struct custom_call *call, struct api_reply *reply)
{
    struct program_end end = run_program(call, "command", call->command, reply->text);
    bool has_failed = end.exit_status > 0 && end.exit_status <= SHELL_SIGNAL_BASE;
    reply->is_unsent = !end.has_started;
    if (end.exit_status == 0) {
        reply->outcome = OUTCOME_OK;
    } else {
        reply->outcome = !end.has_started || has_failed ? OUTCOME_REFUSED : OUTCOME_UNKNOWN;
    }
}

static void take_response(const struct custom_call *call, const struct http_call_answer *answer,
                          struct api_reply *reply)
{
    int status = answer->status;
    char what[64];
    if (call->expect != 0 ? status == call->expect : status / 100 == 2) {
        reply->outcome = OUTCOME_OK; /* the body may be a new credential, so it is not quoted */
        (void)snprintf(reply->text, sizeof(reply->text), "HTTP %d", status);
        return;
    }
    reply->outcome = status / 100 == 4 ? OUTCOME_REFUSED : OUTCOME_UNKNOWN;
    (void)snprintf(what, sizeof(what), call->expect != 0 ? "HTTP %d instead of %d" : "HTTP %d",
                   status, call->expect);
    describe(reply->text, what, call, &answer->body);
}

static void run_http(const struct custom_call *call, struct api_reply *reply)
{
    struct http_call_request request = call->http;
    AUTO(http_call_end) struct http_call_answer answer = {0};
    char reason[REDACT_BYTES];
    request.timeout_ns = call->timeout_ns;
    request.most_bytes = RESPONSE_BYTES;
    request.uses_proxy = request.has_secret_answer = true;
    if (http_call(&request, &answer, NULL) != ST_OK) {
        reply->outcome = OUTCOME_REFUSED;
        reply->is_unsent = true;
        text_copy(reply->text, sizeof(reply->text),
                  "the request was not sent: its URL or a header is invalid");
    } else if (answer.status >= 200) {
        take_response(call, &answer, reply); /* also if the rest of the body was lost */
    } else {
        quote(reason, call, answer.reason, strlen(answer.reason));
        reply->is_unsent = answer.is_unsent;
        reply->outcome = answer.is_unsent ? OUTCOME_REFUSED : OUTCOME_UNKNOWN;
        (void)snprintf(reply->text, sizeof(reply->text), "%s: %s",
                       answer.is_unsent ? "the request was not sent" : "no response", reason);
    }
}

void custom_call_run(const struct custom_call *call, struct api_reply *reply)
{
    int64_t begin_ns = clock_mono_ns();
    (call->command != NULL ? run_command : run_http)(call, reply);
    reply->took_ns = clock_mono_ns() - begin_ns;
}

enum step_check custom_call_verify(const struct custom_call *call, char text[ERR_TEXT_BYTES])
{
    static const char *const verdicts[] = {[STEP_CHECK_YES] = "reports that the step is done",
                                           [STEP_CHECK_NO] = "reports that the step is not done",
                                           [STEP_CHECK_NO_RESPONSE] =
                                               "cannot tell whether the step is done"};
    char result[ERR_TEXT_BYTES];
    int status = run_program(call, "verify", call->verify, result).exit_status;
    bool has_verdict = status == 0 || status == VERIFY_NOT_DONE;
    enum step_check checked = has_verdict ? step_check_of(status == 0) : STEP_CHECK_NO_RESPONSE;
    (void)snprintf(text, ERR_TEXT_BYTES, "the verify command %s (%.400s)", verdicts[checked],
                   result);
    return checked;
}

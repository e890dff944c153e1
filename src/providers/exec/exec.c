/*
 * exec.c - any DNS service, through a program of the user's.
 *
 * How:   each request runs the program once: JSON on its standard input, JSON from its standard output.
 * Rules: once the program has started, only a valid response with exit status 0 proves that nothing
 *        was changed. farshore cannot know how the program writes, so it promises the least: no
 *        compare-and-swap by the service, and one record at a time.
 * See:   exec_protocol.h; docs/reference/formats.md "Exec provider"; tests/integration/dns/provider_exec.py
 */
#include <stdio.h>

#include "exec_protocol.h"
#include "farshore/base/duration.h"
#include "farshore/base/redact.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/text.h"
#include "providers/provider_impl.h"

#define DEFAULT_TIMEOUT_NS (30 * NS_PER_S)
#define MAX_OUTPUT_BYTES ((size_t)16 << 20)

/* One run of the program. */
struct call {
    struct provider *provider;
    char name[192]; /* for messages */
    int64_t timeout_ns;
    struct strbuf input;
    struct json_out request;
    bool has_run;
    struct subprocess_result process;
    struct exec_response response;
};

static enum fs_status check_options(const struct provider_options *options, struct err *err)
{
    if (options->command_count == 0 || options->command[0][0] == '\0') {
        return err_set(err, ST_INVALID, "provider %s: type exec needs a command", options->name);
    }
    return ST_OK;
}

static int64_t timeout_of(const struct provider *provider)
{
    return provider->options.timeout_ns > 0 ? provider->options.timeout_ns : DEFAULT_TIMEOUT_NS;
}

/* ---- running the program ---- */

static void call_begin(struct call *call, struct provider *provider, const char *operation)
{
    const struct provider_options *options = &provider->options;
    *call = (struct call){.provider = provider,
                          .timeout_ns = provider_left_ns(provider, timeout_of(provider))};
    (void)snprintf(call->name, sizeof(call->name), "provider %.64s: %.100s", options->name,
                   options->command[0]);
    (void)text_drop_partial(call->name);
    strbuf_init(&call->input, alloc_heap());
    call->request = exec_request_begin(&call->input, options, operation, call->timeout_ns);
}

static void call_end(struct call *call)
{
    strbuf_destroy(&call->input);
    if (call->has_run) {
        subprocess_result_end(&call->process);
    }
}

/* why is the parser's error. To the caller, an invalid response is the same as none. */
static enum fs_status report_invalid(const struct call *call, const struct err *why,
                                     struct err *err)
{
    if (why->status == ST_OK) {
        return ST_OK;
    }
    return err_set(err, ST_TIMEOUT, "%s: invalid response: %s", call->name, why->text);
}

/* ST_OK: call->response is valid. ST_REFUSED: the program cannot be started. */
static enum fs_status call_run(struct call *call, struct err *err)
{
    const struct provider_options *options = &call->provider->options;
    struct err why = {0};
    json_close(&call->request, '}');
    strbuf_put_char(&call->input, '\n');
    if (call->input.has_failed) {
        return err_no_memory(err);
    }
    TRY(provider_pause(call->provider, err));
    const struct subprocess program = {.name = call->name,
                                       .argv = options->command,
                                       .directory = options->directory,
                                       .input = call->input.text,
                                       .timeout_ns =
                                           provider_left_ns(call->provider, call->timeout_ns),
                                       .max_output_bytes = MAX_OUTPUT_BYTES,
                                       .is_stopping = options->is_stopping};
    call->has_run = true;
    if (subprocess_run(&program, &call->process, &why) != ST_OK) {
        char line[REDACT_BYTES];
        redact_text(line, call->process.errors.text, call->process.errors.length,
                    options->command + 1);
        return err_set(err, call->process.has_started ? ST_TIMEOUT : ST_REFUSED, "%s%s%s", why.text,
                       line[0] != '\0' ? ": " : "", line);
    }
    (void)exec_response_parse(json_span_buf(&call->process.output), &call->response, &why);
    call->provider->retry_ns = call->response.retry_ns;
    return report_invalid(call, &why, err);
}

/* Run a request that changes nothing. Every result but "ok" becomes a status of provider_read(). */
static enum fs_status call_query(struct call *call, struct err *err)
{
    static const enum fs_status statuses[] = {
        [EXEC_OK] = ST_OK,
        [EXEC_STALE] = ST_TIMEOUT,
        [EXEC_DENIED] = ST_REFUSED,
        [EXEC_NOT_FOUND] = ST_NOT_FOUND,
        [EXEC_THROTTLED] = ST_TIMEOUT,
        [EXEC_REFUSED] = ST_REFUSED,
        [EXEC_UNSUPPORTED] = ST_UNSUPPORTED,
        [EXEC_UNKNOWN] = ST_TIMEOUT,
    };
    TRY(call_run(call, err));
    if (call->response.result == EXEC_OK) {
        return ST_OK;
    }
    return err_set(err, statuses[call->response.result], "provider %s: %s",
                   call->provider->options.name, call->response.message);
}

/* ---- operations ---- */

static enum fs_status read_records(struct provider *provider, const struct record_set *wanted,
                                   size_t count, struct provider_sets *out, struct err *err)
{
    AUTO(call_end) struct call call = {0};
    struct err why = {0};
    call_begin(&call, provider, "read");
    exec_request_put_records(&call.request, wanted, count);
    TRY(call_query(&call, err));
    (void)exec_response_sets(&call.response, wanted, count, out, &why);
    return report_invalid(&call, &why, err);
}

static enum fs_status snapshot_zone(struct provider *provider, struct strbuf *out, struct err *err)
{
    AUTO(call_end) struct call call = {0};
    struct err why = {0};
    call_begin(&call, provider, "snapshot");
    TRY(call_query(&call, err));
    (void)exec_response_text(&call.response, out, &why);
    return report_invalid(&call, &why, err);
}

/* The arguments are left out: the text goes into plans and journals, which are passed around. */
static enum fs_status print_write(const struct provider *provider,
                                  const struct record_change *changes, size_t count,
                                  const char *note, struct strbuf *out, struct err *err)
{
    strbuf_put(out, "EXEC ");
    strbuf_put_shell(out, provider->options.command[0]);
    strbuf_put(out, provider->options.command_count > 1 ? " …\n" : "\n");
    struct json_out request =
        exec_request_begin(out, &provider->options, "swap", timeout_of(provider));
    json_text_if_any(&request, "note", note);
    exec_request_put_changes(&request, changes, count);
    json_close(&request, '}');
    return strbuf_check(out, err);
}

static enum provider_outcome outcome_of(enum exec_result result)
{
    switch (result) {
    case EXEC_OK:
        return PROVIDER_OK;
    case EXEC_STALE:
        return PROVIDER_STALE;
    case EXEC_DENIED:
    case EXEC_NOT_FOUND:
    case EXEC_THROTTLED:
    case EXEC_REFUSED:
    case EXEC_UNSUPPORTED:
        return PROVIDER_REFUSED;
    case EXEC_UNKNOWN:
        break;
    }
    return PROVIDER_UNKNOWN;
}

static enum fs_status write_records(struct provider *provider, const struct record_change *changes,
                                    size_t count, const char *note, struct provider_reply *reply,
                                    struct err *err)
{
    struct call call;
    struct err why = {0};
    call_begin(&call, provider, "swap");
    json_text_if_any(&call.request, "note", note);
    exec_request_put_changes(&call.request, changes, count);
    enum fs_status status = call_run(&call, &why);
    if (status == ST_OK) {
        *reply = (struct provider_reply){.outcome = outcome_of(call.response.result),
                                         .retry_ns = call.response.retry_ns};
        text_copy(reply->request, sizeof(reply->request), call.response.request_id);
        text_copy(reply->text, sizeof(reply->text), call.response.message);
    } else if (call.process.has_started) {
        *reply = (struct provider_reply){.outcome = PROVIDER_UNKNOWN};
        text_copy(reply->text, sizeof(reply->text), why.text);
    }
    call_end(&call);
    return call.process.has_started ? ST_OK : err_set(err, status, "%s", why.text);
}

static enum provider_access check_access(struct provider *provider,
                                         const struct record_change *changes, size_t count,
                                         char text[ERR_TEXT_BYTES])
{
    AUTO(call_end) struct call call = {0};
    struct err why = {0};
    call_begin(&call, provider, "check_access");
    exec_request_put_changes(&call.request, changes, count);
    enum fs_status status = call_query(&call, &why);
    const char *how = call.response.message[0] != '\0' ? call.response.message
                                                       : "the program confirmed write permission";
    text_copy(text, ERR_TEXT_BYTES, status == ST_OK ? how : why.text);
    if (status == ST_REFUSED || status == ST_NOT_FOUND) {
        return ACCESS_DENIED;
    }
    return status == ST_OK ? ACCESS_GRANTED : ACCESS_NOT_CHECKED;
}

const struct provider_driver provider_exec = {
    .traits = {.type = "exec",
               .runs_command = true,
               .may_be_weighted = true,
               .cas = CAS_READ,
               .settling = SETTLE_OBSERVE,
               .pause_ns = 100 * NS_PER_MS},
    .check_options = check_options,
    .read = read_records,
    .snapshot = snapshot_zone,
    .print = print_write,
    .write = write_records,
    .check_access = check_access,
};

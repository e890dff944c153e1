/*
 * probe_judge.c - evaluate a probe's response against its expectations.
 *
 * Rules: any HTTP status is a sign of life, even an unexpected one or one without its body. A call
 *        that ended long after its deadline means that this process was suspended, and is no
 *        evidence about the peer. The body never appears in a detail.
 * See:   tests/unit/feeds/probe/test_probe_judge.c
 */
#include "probe_judge.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define STALL_NS NS_PER_S

static void set_result(struct probe_finding *out, enum probe_result result, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void set_result(struct probe_finding *out, enum probe_result result, const char *format, ...)
{
    char text[PROBE_DETAIL_BYTES * 2];
    va_list args;
    out->result = result;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    (void)text_clean(out->detail, sizeof(out->detail), text, strlen(text));
}

/* RFC 9110's reason phrase, such as " Not Found", never the peer's; "" for a rare status. */
static const char *reason_phrase(int status)
{
    static const struct {
        int status;
        const char *phrase;
    } rows[] = {
        {200, " OK"},
        {204, " No Content"},
        {301, " Moved Permanently"},
        {302, " Found"},
        {307, " Temporary Redirect"},
        {308, " Permanent Redirect"},
        {400, " Bad Request"},
        {401, " Unauthorized"},
        {403, " Forbidden"},
        {404, " Not Found"},
        {405, " Method Not Allowed"},
        {429, " Too Many Requests"},
        {500, " Internal Server Error"},
        {501, " Not Implemented"},
        {502, " Bad Gateway"},
        {503, " Service Unavailable"},
        {504, " Gateway Timeout"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        if (rows[i].status == status) {
            return rows[i].phrase;
        }
    }
    return "";
}

static bool is_wanted(const struct probe_expect *wish, int status)
{
    if (wish->status != 0) {
        return wish->status < 0 || status == wish->status;
    }
    return status >= 200 && status <= 399;
}

static bool has_text(const struct probe_expect *wish, const struct http_answer *answer)
{
    return wish->text == NULL ||
           memmem(answer->body, answer->body_bytes, wish->text, strlen(wish->text)) != NULL;
}

static void evaluate_status(const struct probe_expect *wish, const struct http_answer *answer,
                            struct probe_finding *out)
{
    int status = answer->status;
    const char *phrase = reason_phrase(status);
    char span[DURATION_TEXT_BYTES];
    bool is_whole = answer->outcome == HTTP_ANSWERED;
    out->status = status;
    out->rtt_ns = answer->elapsed_ns;
    duration_print_rtt(span, answer->elapsed_ns);
    if (!is_wanted(wish, status)) {
        char expected[32] = "";
        if (wish->status > 0) {
            snprintf(expected, sizeof(expected), ", expected %d", (int)wish->status);
        }
        set_result(out, status >= 500 ? PROBE_HTTP5XX : PROBE_UNEXPECTED, "%d%s%s", status, phrase,
                   expected);
    } else if (!is_whole && answer->outcome != HTTP_TIMEOUT) {
        set_result(out, PROBE_UNEXPECTED, "%d%s, then: %s", status, phrase, answer->reason);
    } else if (is_whole && !has_text(wish, answer)) {
        set_result(out, PROBE_UNEXPECTED, "%d%s without the expected text%s", status, phrase,
                   answer->body_dropped_bytes > 0 ? " in its first 64 KiB" : "");
    } else if (!is_whole) {
        set_result(out, PROBE_SLOW, "%d%s, but its body did not end in %s", status, phrase, span);
    } else if (answer->elapsed_ns > wish->slow_ns) {
        set_result(out, PROBE_SLOW, "%d%s after %s", status, phrase, span);
    }
}

static void evaluate_connected(const struct probe_expect *wish, const struct http_answer *answer,
                               struct probe_finding *out)
{
    char span[DURATION_TEXT_BYTES];
    out->rtt_ns = answer->elapsed_ns;
    if (answer->elapsed_ns > wish->slow_ns) {
        duration_print_rtt(span, answer->elapsed_ns);
        set_result(out, PROBE_SLOW, "connected after %s", span);
    }
}

static enum probe_result result_of(enum http_outcome outcome)
{
    switch (outcome) {
    case HTTP_REFUSED:
        return PROBE_REFUSED;
    case HTTP_RESET:
        return PROBE_RESET;
    case HTTP_TIMEOUT:
        return PROBE_TIMEOUT;
    case HTTP_TLS:
        return PROBE_TLS;
    case HTTP_UNRESOLVED:
        return PROBE_UNRESOLVED;
    case HTTP_ANSWERED: /* without a status */
    case HTTP_CONNECTED:
    case HTTP_FAILED:
        break;
    }
    return PROBE_ERROR;
}

void probe_evaluate(const struct probe_expect *wish, const struct http_answer *answer,
                    struct probe_finding *out)
{
    memset(out, 0, sizeof(*out));
    out->rtt_ns = -1;
    if (answer->elapsed_ns > wish->timeout_ns + STALL_NS) {
        char span[DURATION_TEXT_BYTES];
        duration_print_rtt(span, answer->elapsed_ns - wish->timeout_ns);
        set_result(out, PROBE_ERROR, "farshore was paused for %s", span);
    } else if (answer->status > 0) {
        evaluate_status(wish, answer, out);
    } else if (answer->outcome == HTTP_CONNECTED) {
        evaluate_connected(wish, answer, out);
    } else {
        set_result(out, result_of(answer->outcome), "%s", answer->reason);
        bool has_peer_responded =
            out->result == PROBE_REFUSED || out->result == PROBE_RESET || out->result == PROBE_TLS;
        out->rtt_ns = has_peer_responded ? answer->elapsed_ns : -1;
    }
}

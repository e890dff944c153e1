/*
 * http_outcome.c - sort libcurl's many codes into the few that an operator acts on.
 *
 * Why:   a refused connection, a timeout and an expired certificate need different remedies.
 * How:   by code, then by errno, then by OpenSSL's message, which libcurl passes on only as text.
 * Rules: a handshake that the peer aborts is a reset, not a certificate problem. Anything unknown
 *        is HTTP_FAILED, which is no evidence about the peer.
 * See:   tests/unit/net/http/test_http_outcome.c
 */
#include "http_outcome.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"

static void set_reason(char *reason, const char *text)
{
    (void)text_clean(reason, HTTP_REASON_BYTES, text, strlen(text));
}

/* Classify a failed connect. HTTP_FAILED is a local or unexpected error. */
static enum http_outcome of_errno(int number, char *reason)
{
    enum http_outcome outcome = HTTP_FAILED;
    if (number == ECONNREFUSED) {
        outcome = HTTP_REFUSED;
    } else if (number == ECONNRESET || number == EPIPE || number == ECONNABORTED) {
        outcome = HTTP_RESET;
    } else if (number == ETIMEDOUT || number == EHOSTUNREACH || number == EHOSTDOWN) {
        outcome = HTTP_TIMEOUT; /* the peer did not respond */
    }
    const char *words = system_error_text(number);
    set_reason(reason, number != 0 && words != NULL ? words : "no connection");
    if (reason[0] >= 'A' && reason[0] <= 'Z') {
        reason[0] = (char)(reason[0] - 'A' + 'a');
    }
    return outcome;
}

static enum http_outcome of_timeout(const struct http_ending *ending, char *reason)
{
    char span[DURATION_TEXT_BYTES];
    duration_print_rtt(span, ending->timeout_ns);
    if (!ending->is_resolved) {
        snprintf(reason, HTTP_REASON_BYTES, "name not resolved in %s", span);
        return HTTP_UNRESOLVED;
    }
    snprintf(reason, HTTP_REASON_BYTES, "no %s in %s",
             ending->is_connected ? "answer" : "connection", span);
    return HTTP_TIMEOUT;
}

/*
 * Parses OpenSSL's messages: "SSL certificate problem: certificate has expired", "OpenSSL
 * SSL_connect: Connection reset by peer in connection to …", "error:0A00010B:SSL routines::wrong
 * version number".
 */
static enum http_outcome of_tls(const char *text, char *reason)
{
    static const char *const broken[] = {"Connection reset", "SSL_ERROR_SYSCALL", "unexpected eof",
                                         "SSL_ERROR_ZERO_RETURN", "Broken pipe"};
    for (size_t i = 0; i < ARRAY_COUNT(broken); i++) {
        if (strstr(text, broken[i]) != NULL) {
            set_reason(reason, "connection ended during the TLS handshake");
            return HTTP_RESET;
        }
    }
    static const char *const before[] = {"SSL certificate problem: ", "SSL routines::", "SSL: "};
    const char *words = text;
    for (size_t i = 0; i < ARRAY_COUNT(before); i++) {
        const char *at = strstr(text, before[i]);
        if (at != NULL) {
            words = at + strlen(before[i]);
            break;
        }
    }
    set_reason(reason, words[0] != '\0' ? words : "TLS handshake failed");
    return HTTP_TLS;
}

static enum http_outcome of_other(const struct http_ending *ending, char *reason)
{
    set_reason(reason, ending->text[0] != '\0' ? ending->text : curl_easy_strerror(ending->code));
    return HTTP_FAILED;
}

static enum http_outcome of_broken(const struct http_ending *ending, char *reason)
{
    bool is_reset = strstr(ending->text, "reset") != NULL;
    set_reason(reason, is_reset ? "connection reset by peer"
                                : "connection closed before a complete response");
    return HTTP_RESET;
}

enum http_outcome http_outcome_of(const struct http_ending *ending, char *reason)
{
    reason[0] = '\0';
    /* The cast allows handling only some of libcurl's codes. */
    switch ((int)ending->code) {
    case CURLE_OK:
        return ending->is_connect_only ? HTTP_CONNECTED : HTTP_ANSWERED;
    case CURLE_WRITE_ERROR:
        return ending->is_body_cut ? HTTP_ANSWERED : of_other(ending, reason);
    case CURLE_COULDNT_RESOLVE_HOST:
        set_reason(reason, "host name does not resolve");
        return HTTP_UNRESOLVED;
    case CURLE_COULDNT_CONNECT:
        return of_errno(ending->error_number, reason);
    case CURLE_OPERATION_TIMEDOUT:
        return of_timeout(ending, reason);
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
        return of_broken(ending, reason);
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_ISSUER_ERROR:
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CIPHER:
    case CURLE_SSL_INVALIDCERTSTATUS:
        return of_tls(ending->text, reason);
    case CURLE_UNSUPPORTED_PROTOCOL:
        set_reason(reason, "the response is not HTTP");
        return HTTP_FAILED;
    default:
        return of_other(ending, reason);
    }
}

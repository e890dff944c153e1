/*
 * http_exchange.c - a request with headers and a body, and its whole response, on one transfer.
 *
 * How:   libcurl calls on_ready() after the connect and TLS handshake, right before the request's
 *        first byte. Until then nothing can have reached the peer.
 * Rules: our copies of the headers are wiped, but libcurl's are not.
 * See:   http_call.c waits for an exchange, and http.c runs one on the loop.
 */
#include "http_exchange.h"

#include <stdio.h>
#include <string.h>

bool http_exchange_is_stopped(const struct http_exchange *exchange)
{
    return exchange->is_stopping != NULL && atomic_load(exchange->is_stopping);
}

static int on_ready(void *context, char *, char *, int, int)
{
    struct http_exchange *exchange = context;
    if (http_exchange_is_stopped(exchange)) {
        return CURL_PREREQFUNC_ABORT;
    }
    exchange->answer->is_unsent = false;
    return CURL_PREREQFUNC_OK;
}

/* ---- the response ---- */

static size_t refuse(struct http_exchange *exchange, const char *fault)
{
    exchange->fault = fault;
    return 0;
}

static size_t refuse_size(struct http_exchange *exchange, const char *part, size_t limit_bytes)
{
    (void)snprintf(exchange->fault_text, sizeof(exchange->fault_text),
                   "the response %s larger than the limit of %zu bytes", part, limit_bytes);
    return refuse(exchange, exchange->fault_text);
}

static char lower(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

/* Called for each whole line. A status line discards the headers of an interim response. */
static size_t take_header(char *bytes, size_t size, size_t count, void *context)
{
    struct http_exchange *exchange = context;
    struct strbuf *headers = &exchange->answer->headers;
    size_t length = size * count;
    if (length >= 5 && memcmp(bytes, "HTTP/", 5) == 0) {
        strbuf_reset(headers);
        exchange->is_head_whole = false;
        return length;
    }
    if (headers->length + length > HTTP_HEADERS_READ_BYTES) {
        return refuse_size(exchange, "headers are", HTTP_HEADERS_READ_BYTES);
    }
    size_t kept = length;
    while (kept > 0 && (bytes[kept - 1] == '\n' || bytes[kept - 1] == '\r')) {
        kept--;
    }
    size_t begin = headers->length;
    strbuf_put_bytes(headers, bytes, kept);
    if (kept > 0) {
        strbuf_put_char(headers, '\n');
    } else {
        exchange->is_head_whole = true;
    }
    for (size_t i = begin; i < headers->length && headers->text[i] != ':'; i++) {
        headers->text[i] = lower(headers->text[i]);
    }
    return headers->has_failed ? refuse(exchange, "no memory for the response") : length;
}

static size_t take_body(char *bytes, size_t size, size_t count, void *context)
{
    struct http_exchange *exchange = context;
    struct strbuf *body = &exchange->answer->body;
    size_t length = size * count;
    if (length > exchange->most_bytes - body->length) {
        exchange->answer->is_too_large = true;
        return refuse_size(exchange, "is", exchange->most_bytes);
    }
    strbuf_put_bytes(body, bytes, length);
    return body->has_failed ? refuse(exchange, "no memory for the response") : length;
}

/* ---- the request ---- */

static bool add_header(struct http_exchange *exchange, const char *line)
{
    struct curl_slist *headers = curl_slist_append(exchange->headers, line);
    exchange->headers = headers != NULL ? headers : exchange->headers;
    return headers != NULL;
}

static enum fs_status put_headers(struct http_exchange *exchange,
                                  const struct http_call_request *request, struct err *err)
{
    SECRET_BUF(line);
    /* A name without a value suppresses libcurl's default header. */
    bool is_fine = add_header(exchange, "Expect:") && add_header(exchange, "Content-Type:");
    enum fs_status status = ST_OK;
    for (size_t i = 0; i < request->header_count && status == ST_OK; i++) {
        const struct http_header *header = &request->headers[i];
        if (header->name[strcspn(header->name, ":;\r\n")] != '\0' ||
            header->value[strcspn(header->value, "\r\n")] != '\0') {
            status = err_set(err, ST_INVALID, "a header contains a line break");
        }
        const char *parts[] = {header->name, header->value[0] != '\0' ? ": " : ";", header->value,
                               NULL};
        strbuf_reset(&line);
        strbuf_put_parts(&line, parts);
        is_fine = is_fine && !line.has_failed && add_header(exchange, line.text);
    }
    TRY(status);
    return is_fine ? ST_OK : err_set(err, ST_NO_MEMORY, "http: no memory");
}

void http_exchange_free(struct http_exchange *exchange)
{
    for (struct curl_slist *line = exchange->headers; line != NULL; line = line->next) {
        explicit_bzero(line->data, strlen(line->data));
    }
    curl_slist_free_all(exchange->headers);
    exchange->headers = NULL;
}

/* A PUT or POST without a body sends "Content-Length: 0". */
static bool set_request(struct http_exchange *exchange, const struct http_call_request *request)
{
    CURL *easy = exchange->transfer->easy;
    bool is_read = request->body == NULL &&
                   (strcmp(request->method, "GET") == 0 || strcmp(request->method, "DELETE") == 0);
    if (!is_read && (curl_easy_setopt(easy, CURLOPT_POSTFIELDS,
                                      request->body != NULL ? request->body : "") != CURLE_OK ||
                     curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
                                      (curl_off_t)request->body_bytes) != CURLE_OK)) {
        return false;
    }
    return curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HTTPHEADER, exchange->headers) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_ready) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PREREQDATA, exchange) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HEADERDATA, exchange) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEDATA, exchange) == CURLE_OK;
}

static bool set_blob(CURL *easy, CURLoption option, const char *pem)
{
    struct curl_blob blob = {.data = (void *)(uintptr_t)pem, .flags = CURL_BLOB_COPY};
    blob.len = pem != NULL ? strlen(pem) : 0;
    return pem == NULL || curl_easy_setopt(easy, option, &blob) == CURLE_OK;
}

static bool set_tls(CURL *easy, const struct http_tls *tls)
{
    if (tls->ca != NULL && curl_easy_setopt(easy, CURLOPT_CAPATH, NULL) != CURLE_OK) {
        return false;
    }
    if (tls->is_unverified && (curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L) != CURLE_OK ||
                               curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L) != CURLE_OK)) {
        return false;
    }
    return set_blob(easy, CURLOPT_CAINFO_BLOB, tls->ca) &&
           set_blob(easy, CURLOPT_SSLCERT_BLOB, tls->cert) &&
           set_blob(easy, CURLOPT_SSLKEY_BLOB, tls->key);
}

/* ---- beginning and end ---- */

enum fs_status http_exchange_begin(struct http_exchange *exchange,
                                   const struct http_call_request *request, struct err *err)
{
    struct http_call_answer *answer = exchange->answer;
    struct http_target target = {.url = request->url,
                                 .pin = request->pin,
                                 .ca_file = request->ca_file,
                                 .timeout_ns = request->timeout_ns,
                                 .reuses_connection = exchange->reuses_connection};
    answer->is_unsent = true;
    strbuf_init(&answer->body, request->has_secret_answer ? alloc_wiped() : alloc_heap());
    strbuf_init(&answer->headers, alloc_heap());
    exchange->most_bytes = request->most_bytes;
    TRY(http_transfer_set(exchange->transfer, &target, err));
    CURL *easy = exchange->transfer->easy;
    if (!http_proxy_set(&exchange->proxy, easy, request)) {
        return err_set(err, ST_UNSUPPORTED, "libcurl cannot use the proxy%s",
                       request->proxy == NULL ? " in HTTPS_PROXY" : "");
    }
    if (!set_tls(easy, &request->tls) ||
        (request->accepts_gzip &&
         curl_easy_setopt(easy, CURLOPT_ACCEPT_ENCODING, "gzip") != CURLE_OK)) {
        return err_set(err, ST_UNSUPPORTED, "this libcurl lacks a required option");
    }
    TRY(put_headers(exchange, request, err));
    if (!set_request(exchange, request)) {
        return err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    return ST_OK;
}

void http_exchange_end(struct http_exchange *exchange, CURLcode code)
{
    struct http_call_answer *answer = exchange->answer;
    answer->outcome = http_transfer_outcome(exchange->transfer, code, &answer->status,
                                            &answer->elapsed_ns, answer->reason);
    if (exchange->proxy.is_used && answer->is_unsent) {
        http_proxy_explain(&exchange->proxy, exchange->transfer->easy, code, answer->outcome,
                           answer->reason);
    }
    if (code == CURLE_ABORTED_BY_CALLBACK) {
        exchange->fault = "stopped";
    }
    if (answer->outcome == HTTP_ANSWERED && !exchange->is_head_whole) {
        answer->outcome = HTTP_RESET;
        snprintf(answer->reason, sizeof(answer->reason), "connection closed during the response");
    }
    if (exchange->fault != NULL) {
        answer->outcome = HTTP_FAILED;
        snprintf(answer->reason, sizeof(answer->reason), "%s", exchange->fault);
    }
}

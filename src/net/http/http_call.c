/*
 * http_call.c - one HTTP(S) request that its thread waits for.
 *
 * How:   a multi handle of its own, so that a wish to stop is seen within LOOK_MS, whatever the peer
 *        does. libcurl calls on_ready() when the connection stands, TLS too, right before the first
 *        byte of the request: until then nothing can have reached the peer.
 * Rules: libcurl repeats a request by itself on a kept connection that turns out dead, and when
 *        "Expect: 100-continue" is refused: each call has a fresh connection, and expects nothing.
 *        Our copies of the headers are wiped; libcurl's are its own matter.
 * See:   http_transfer.c; tests/unit/net/http/test_http_call.c
 */
#include "farshore/net/http_call.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "http_proxy.h"
#include "http_transfer.h"

#define LOOK_MS 50

struct calling {
    const struct http_call_request *request;
    struct http_call_answer *answer;
    struct http_transfer transfer;
    struct curl_slist *headers;
    const char *proxy; /* may hold a password; NULL none */
    const char *fault; /* of ours; NULL none */
    char fault_text[HTTP_REASON_BYTES];
    bool is_head_whole; /* libcurl takes a connection that ends amid the headers for an answer */
};

static bool is_stopped(const struct calling *calling)
{
    return calling->request->is_stopping != NULL && atomic_load(calling->request->is_stopping);
}

static int on_ready(void *context, char *to, char *from, int to_port, int from_port)
{
    struct calling *calling = context;
    (void)to;
    (void)from;
    (void)to_port;
    (void)from_port;
    if (is_stopped(calling)) {
        return CURL_PREREQFUNC_ABORT;
    }
    calling->answer->is_unsent = false;
    return CURL_PREREQFUNC_OK;
}

/* ---- what comes in ---- */

static size_t refuse(struct calling *calling, const char *fault)
{
    calling->fault = fault;
    return 0;
}

static size_t refuse_size(struct calling *calling, const char *part, size_t limit_bytes)
{
    (void)snprintf(calling->fault_text, sizeof(calling->fault_text),
                   "the response %s larger than the limit of %zu bytes", part, limit_bytes);
    return refuse(calling, calling->fault_text);
}

static char lower(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

/* Each line comes whole. A status line begins anew: what stood before was provisional. */
static size_t take_header(char *bytes, size_t size, size_t count, void *context)
{
    struct calling *calling = context;
    struct strbuf *headers = &calling->answer->headers;
    size_t length = size * count;
    if (length >= 5 && memcmp(bytes, "HTTP/", 5) == 0) {
        strbuf_reset(headers);
        calling->is_head_whole = false;
        return length;
    }
    if (headers->length + length > HTTP_HEADERS_READ_BYTES) {
        return refuse_size(calling, "headers are", HTTP_HEADERS_READ_BYTES);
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
        calling->is_head_whole = true;
    }
    for (size_t i = begin; i < headers->length && headers->text[i] != ':'; i++) {
        headers->text[i] = lower(headers->text[i]);
    }
    return headers->has_failed ? refuse(calling, "no memory for the response") : length;
}

static size_t take_body(char *bytes, size_t size, size_t count, void *context)
{
    struct calling *calling = context;
    struct strbuf *body = &calling->answer->body;
    size_t length = size * count;
    if (length > calling->request->most_bytes - body->length) {
        calling->answer->is_too_large = true;
        return refuse_size(calling, "is", calling->request->most_bytes);
    }
    strbuf_put_bytes(body, bytes, length);
    return body->has_failed ? refuse(calling, "no memory for the response") : length;
}

/* ---- what goes out ---- */

static bool add_header(struct calling *calling, const char *line)
{
    struct curl_slist *headers = curl_slist_append(calling->headers, line);
    calling->headers = headers != NULL ? headers : calling->headers;
    return headers != NULL;
}

static enum fs_status put_headers(struct calling *calling, struct err *err)
{
    const struct http_call_request *request = calling->request;
    struct strbuf line;
    strbuf_init(&line, alloc_wiped());
    /* A name without a value takes out what libcurl would put in by itself. */
    bool is_fine = add_header(calling, "Expect:") && add_header(calling, "Content-Type:");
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
        is_fine = is_fine && !line.has_failed && add_header(calling, line.text);
    }
    strbuf_destroy(&line);
    return status != ST_OK || is_fine ? status : err_set(err, ST_NO_MEMORY, "http: no memory");
}

static void wipe_headers(struct calling *calling)
{
    for (struct curl_slist *line = calling->headers; line != NULL; line = line->next) {
        explicit_bzero(line->data, strlen(line->data));
    }
    curl_slist_free_all(calling->headers);
}

/* A PUT or POST that says nothing says so: "Content-Length: 0". */
static bool set_request(struct calling *calling)
{
    const struct http_call_request *request = calling->request;
    CURL *easy = calling->transfer.easy;
    bool is_read = request->body == NULL &&
                   (strcmp(request->method, "GET") == 0 || strcmp(request->method, "DELETE") == 0);
    if (!is_read && (curl_easy_setopt(easy, CURLOPT_POSTFIELDS,
                                      request->body != NULL ? request->body : "") != CURLE_OK ||
                     curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
                                      (curl_off_t)request->body_bytes) != CURLE_OK)) {
        return false;
    }
    return curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HTTPHEADER, calling->headers) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_ready) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PREREQDATA, calling) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HEADERDATA, calling) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEDATA, calling) == CURLE_OK;
}

/* ---- the call ---- */

static void work(struct calling *calling, CURLM *multi)
{
    CURLcode code = CURLE_OUT_OF_MEMORY;
    int running = 1;
    int left = 0;
    CURLMcode state = curl_multi_add_handle(multi, calling->transfer.easy);
    while (state == CURLM_OK && running > 0 && calling->fault == NULL) {
        state = curl_multi_perform(multi, &running);
        if (state == CURLM_OK && running > 0) {
            state = curl_multi_poll(multi, NULL, 0, LOOK_MS, NULL);
        }
        if (running > 0 && is_stopped(calling)) {
            calling->fault = "stopped";
        }
    }
    const CURLMsg *message = curl_multi_info_read(multi, &left);
    if (message != NULL && message->msg == CURLMSG_DONE) {
        code = message->data.result;
    }
    struct http_call_answer *answer = calling->answer;
    answer->outcome = http_transfer_judge(&calling->transfer, code, &answer->status,
                                          &answer->elapsed_ns, answer->reason);
    if (calling->proxy != NULL && answer->is_unsent) {
        http_proxy_explain(calling->transfer.easy, calling->proxy, code, answer->outcome,
                           answer->reason);
    }
    if (code == CURLE_ABORTED_BY_CALLBACK) {
        calling->fault = "stopped";
    }
    if (answer->outcome == HTTP_ANSWERED && !calling->is_head_whole) {
        answer->outcome = HTTP_RESET;
        snprintf(answer->reason, sizeof(answer->reason), "connection closed during the response");
    }
    if (calling->fault != NULL) {
        answer->outcome = HTTP_FAILED;
        snprintf(answer->reason, sizeof(answer->reason), "%s", calling->fault);
    }
    (void)curl_multi_remove_handle(multi, calling->transfer.easy);
}

static enum fs_status call(struct calling *calling, struct err *err)
{
    const struct http_call_request *request = calling->request;
    struct http_target target = {.url = request->url,
                                 .pin = request->pin,
                                 .ca_file = request->ca_file,
                                 .timeout_ns = request->timeout_ns};
    enum fs_status status = http_transfer_set(&calling->transfer, &target, err);
    calling->proxy = request->uses_proxy ? http_proxy_for(request->url) : NULL;
    if (status == ST_OK && calling->proxy != NULL &&
        !http_proxy_set(calling->transfer.easy, calling->proxy)) {
        status = err_set(err, ST_UNSUPPORTED, "libcurl cannot use the proxy in HTTPS_PROXY");
    }
    if (status == ST_OK) {
        status = put_headers(calling, err);
    }
    CURLM *multi = status == ST_OK && set_request(calling) ? curl_multi_init() : NULL;
    if (multi != NULL) {
        work(calling, multi);
        (void)curl_multi_cleanup(multi);
    } else if (status == ST_OK) {
        status = err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    http_transfer_free(&calling->transfer);
    wipe_headers(calling);
    return status;
}

enum fs_status http_call(const struct http_call_request *request, struct http_call_answer *answer,
                         struct err *err)
{
    http_call_end(answer);
    answer->is_unsent = true;
    strbuf_init(&answer->body, request->has_secret_answer ? alloc_wiped() : alloc_heap());
    strbuf_init(&answer->headers, alloc_heap());
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    struct calling calling = {.request = request, .answer = answer};
    sigset_t before; /* libcurl's threads get our mask, and signals belong to the loop */
    thread_block_signals(&before);
    enum fs_status status = call(&calling, err);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    curl_global_cleanup();
    return status;
}

void http_call_end(struct http_call_answer *answer)
{
    strbuf_destroy(&answer->body);
    strbuf_destroy(&answer->headers);
    *answer = (struct http_call_answer){.outcome = HTTP_FAILED};
}

const char *http_call_header(const struct http_call_answer *answer, const char *name,
                             size_t *length)
{
    size_t name_length = strlen(name);
    for (const char *line = answer->headers.text; line != NULL && *line != '\0';) {
        const char *end = strchrnul(line, '\n');
        if (strncmp(line, name, name_length) == 0 && line[name_length] == ':') {
            const char *value = line + name_length + 1;
            value += strspn(value, " \t");
            while (end > value && (end[-1] == ' ' || end[-1] == '\t')) {
                end--;
            }
            *length = end > value ? (size_t)(end - value) : 0;
            return value;
        }
        line = *end == '\n' ? end + 1 : end;
    }
    return NULL;
}

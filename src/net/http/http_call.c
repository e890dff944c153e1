/*
 * http_call.c - one blocking HTTP(S) request.
 *
 * How:   it has its own multi handle, so that a stop is noticed within POLL_MS.
 * Rules: libcurl repeats a request when a reused connection is dead, or "Expect: 100-continue" is
 *        refused. So each call has a fresh connection and no Expect header.
 * See:   http_exchange.c; tests/unit/net/http/test_http_call.c
 */
#include "farshore/net/http_call.h"

#include <string.h>

#include "farshore/base/thread.h"
#include "http_exchange.h"

#define POLL_MS 50

static void run_exchange(struct http_exchange *exchange, CURLM *multi)
{
    CURLcode code = CURLE_OUT_OF_MEMORY;
    int running = 1;
    int left = 0;
    CURLMcode state = curl_multi_add_handle(multi, exchange->transfer->easy);
    while (state == CURLM_OK && running > 0 && exchange->fault == NULL) {
        state = curl_multi_perform(multi, &running);
        if (state == CURLM_OK && running > 0) {
            state = curl_multi_poll(multi, NULL, 0, POLL_MS, NULL);
        }
        if (running > 0 && http_exchange_is_stopped(exchange)) {
            exchange->fault = "stopped";
        }
    }
    const CURLMsg *message = curl_multi_info_read(multi, &left);
    if (message != NULL && message->msg == CURLMSG_DONE) {
        code = message->data.result;
    }
    http_exchange_end(exchange, code);
    (void)curl_multi_remove_handle(multi, exchange->transfer->easy);
}

static enum fs_status perform_call(const struct http_call_request *request,
                                   struct http_call_answer *answer, struct err *err)
{
    struct http_transfer transfer = {0};
    AUTO(http_exchange_free) struct http_exchange exchange = {
        .transfer = &transfer, .answer = answer, .is_stopping = request->is_stopping};
    enum fs_status status = http_exchange_begin(&exchange, request, err);
    CURLM *multi = status == ST_OK ? curl_multi_init() : NULL;
    if (multi != NULL) {
        run_exchange(&exchange, multi);
        (void)curl_multi_cleanup(multi);
    } else if (status == ST_OK) {
        status = err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    http_transfer_free(&transfer);
    return status;
}

enum fs_status http_call(const struct http_call_request *request, struct http_call_answer *answer,
                         struct err *err)
{
    http_call_end(answer);
    answer->is_unsent = true;
    strbuf_init(&answer->body, alloc_heap());
    strbuf_init(&answer->headers, alloc_heap());
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    sigset_t before; /* libcurl's threads get our mask, and signals belong to the loop */
    thread_block_signals(&before);
    enum fs_status status = perform_call(request, answer, err);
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

/*
 * kube_exchange.h - one request from its credentials to its response, for both kinds of client.
 */
#ifndef FARSHORE_NET_KUBE_EXCHANGE_H
#define FARSHORE_NET_KUBE_EXCHANGE_H

#include "farshore/base/duration.h"
#include "farshore/net/http_call.h"
#include "farshore/net/kube.h"
#include "kube_auth.h"
#include "kube_endpoint.h"

#define KUBE_CREDENTIALS_POLL_NS (10 * NS_PER_MS)

struct kube_client {
    struct kubeconfig config;
    struct kube_endpoint endpoint;
    struct strbuf ca;
    struct kube_auth *auth;
};

struct kube_exchange {
    struct kube_client *client;
    struct kube_request request;
    struct kube_response *response;
    int64_t mono_begin_ns;
    bool is_retry; /* after HTTP 401 */
    struct kube_credentials credentials;
    uint64_t generation;
    struct strbuf url;
    struct http_header headers[KUBECONFIG_MAX_GROUPS + 6];
};

enum kube_next {
    KUBE_NEXT_SEND,
    KUBE_NEXT_WAIT, /* for credentials: prepare again after KUBE_CREDENTIALS_POLL_NS */
    KUBE_NEXT_DONE, /* the response is complete */
};

/* The request's texts and the response must outlive the exchange. */
void kube_exchange_begin(struct kube_exchange *exchange, struct kube_client *client,
                         const struct kube_request *request, struct kube_response *response);

/* For KUBE_NEXT_SEND, out is the request to send; it points into the exchange. */
enum kube_next kube_exchange_prepare(struct kube_exchange *exchange, struct http_call_request *out);

/* Complete the response, taking the answer's body. Returns true if the request is to be sent again. */
bool kube_exchange_receive(struct kube_exchange *exchange, struct http_call_answer *answer);

/* Complete the response of a request that could not be sent. */
void kube_exchange_fail(struct kube_exchange *exchange, enum kube_failure failure,
                        const char *message);

/* The response is not freed. */
void kube_exchange_end(struct kube_exchange *exchange);

/* Set outcome, reason, message and retry_after_ns from status and body. retry_after may be NULL. */
void kube_response_decode(struct kube_response *response, const char *retry_after, size_t length);

#endif

/*
 * kube.c - opens a client, and sends requests that the calling thread waits for.
 */
#include "farshore/net/kube.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "kube_exchange.h"

enum fs_status kube_open(struct kube_client **out, const char *kubeconfig, const char *context,
                         struct err *err)
{
    struct err cause = {0};
    struct kube_client *client = calloc(1, sizeof(*client));
    if (client == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    const struct kubeconfig *config = &client->config;
    strbuf_init(&client->ca, alloc_heap());
    enum fs_status status = kubeconfig_load(&client->config, kubeconfig, context, err);
    if (status == ST_OK &&
        (kube_endpoint_init(&client->endpoint, config, &cause) != ST_OK ||
         kube_credentials_read_ca(&client->ca, config, &cause) != ST_OK ||
         kube_auth_open(&client->auth, config, client->ca.text, &cause) != ST_OK)) {
        status = err_set(err, cause.status, "context \"%s\": %s", config->context, cause.text);
    }
    if (status != ST_OK) {
        kube_close(client);
        return status;
    }
    *out = client;
    return ST_OK;
}

void kube_close(struct kube_client *client)
{
    if (client != NULL) {
        kube_auth_close(client->auth);
        kubeconfig_destroy(&client->config);
        strbuf_destroy(&client->ca);
        explicit_bzero(client, sizeof(*client));
        free(client);
    }
}

const char *kube_server(const struct kube_client *client)
{
    return client->endpoint.server;
}

const char *kube_context(const struct kube_client *client)
{
    return client->config.context;
}

const char *kube_warning(const struct kube_client *client)
{
    return client->config.is_insecure
               ? "insecure-skip-tls-verify is set: the API server's certificate is not verified"
               : NULL;
}

enum kube_outcome kube_call(struct kube_client *client, const struct kube_request *request,
                            struct kube_response *response)
{
    struct kube_exchange exchange;
    struct http_call_answer answer = {0};
    kube_exchange_begin(&exchange, client, request, response);
    for (bool is_done = false; !is_done;) {
        struct http_call_request call;
        struct err err = {0};
        enum kube_next next = kube_exchange_prepare(&exchange, &call);
        if (next == KUBE_NEXT_WAIT) {
            clock_sleep_ns(KUBE_CREDENTIALS_POLL_NS);
        } else if (next == KUBE_NEXT_SEND && http_call(&call, &answer, &err) != ST_OK) {
            kube_exchange_fail(&exchange, KUBE_FAILURE_OTHER, err.text);
            is_done = true;
        } else {
            is_done = next == KUBE_NEXT_DONE || !kube_exchange_receive(&exchange, &answer);
        }
    }
    http_call_end(&answer);
    kube_exchange_end(&exchange);
    return response->outcome;
}

void kube_put_escaped(struct strbuf *out, const char *text)
{
    static const char unreserved[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~";
    for (; *text != '\0'; text++) {
        if (strchr(unreserved, *text) != NULL) {
            strbuf_put_char(out, *text);
        } else {
            strbuf_printf(out, "%%%02X", (unsigned char)*text);
        }
    }
}

/*
 * kube.c - opens a client, and sends requests that the calling thread waits for.
 */
#include "farshore/net/kube.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "kube_exchange.h"

enum fs_status kube_open(struct kube_client **out, const char *kubeconfig, const char *context,
                         struct err *err)
{
    struct err cause = {0};
    AUTO(kube_close_at) struct kube_client *client = calloc(1, sizeof(*client));
    if (client == NULL) {
        return err_no_memory(err);
    }
    const struct kubeconfig *config = &client->config;
    strbuf_init(&client->ca, alloc_heap());
    TRY(kubeconfig_load(&client->config, kubeconfig, context, err));
    if (kube_endpoint_init(&client->endpoint, config, &cause) != ST_OK ||
        kube_credentials_read_ca(&client->ca, config, &cause) != ST_OK ||
        kube_auth_open(&client->auth, config, client->ca.text, &cause) != ST_OK) {
        TRY(err_set(err, cause.status, "context \"%s\": %s", config->context, cause.text));
    }
    *out = TAKE(client);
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

static bool is_same_list(const char *const *a, const char *const *b)
{
    while (*a != NULL && text_equal(*a, *b)) {
        a++;
        b++;
    }
    return *a == NULL && *b == NULL;
}

static bool is_same_login(const struct kubeconfig *a, const struct kubeconfig *b)
{
    return text_equal(a->cert.text, b->cert.text) && text_equal(a->cert.path, b->cert.path) &&
           text_equal(a->token, b->token) && text_equal(a->token_path, b->token_path) &&
           text_equal(a->username, b->username) && text_equal(a->password, b->password) &&
           is_same_list(a->exec.argv, b->exec.argv) && is_same_list(a->exec.env, b->exec.env) &&
           text_equal(a->exec.cluster_config, b->exec.cluster_config);
}

enum kube_overlap kube_overlap(const struct kube_client *a, const struct kube_client *b)
{
    if (strcasecmp(a->endpoint.server, b->endpoint.server) != 0) {
        return KUBE_SHARES_NOTHING;
    }
    if (strcasecmp(a->endpoint.base_url, b->endpoint.base_url) != 0 ||
        strcmp(a->endpoint.proxy, b->endpoint.proxy) != 0) {
        return KUBE_SHARES_URL;
    }
    return is_same_login(&a->config, &b->config) ? KUBE_SHARES_ALL : KUBE_SHARES_ROUTE;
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
    AUTO(kube_exchange_end) struct kube_exchange exchange = {0};
    AUTO(http_call_end) struct http_call_answer answer = {0};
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

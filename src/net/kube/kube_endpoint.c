/*
 * kube_endpoint.c - checks a cluster's URLs and chooses its proxy.
 *
 * Why:   libcurl's NO_PROXY differs from kubectl's: it has no ports or "*.", it proxies loopback, and
 *        it would compare tls-server-name instead of the server's host.
 * Rules: a URL may hold a password, so no message quotes one.
 */
#include "kube_endpoint.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <curl/curl.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"

#define HOST_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

/* ---- NO_PROXY ---- */

/* Returns the address's length in bits; 0 if the text is no address. */
static unsigned parse_address(const char *text, unsigned char out[16])
{
    return inet_pton(AF_INET, text, out) == 1 ? 32 : inet_pton(AF_INET6, text, out) == 1 ? 128 : 0;
}

/* prefix is the text after the slash, or NULL for a single address. */
static bool is_in_network(const char *host, const char *network, const char *prefix)
{
    unsigned char a[16];
    unsigned char b[16];
    unsigned length = parse_address(host, a);
    uint64_t bits = length;
    if (length == 0 || parse_address(network, b) != length ||
        (prefix != NULL && (!number_parse_u64(prefix, strlen(prefix), &bits) || bits > length))) {
        return false;
    }
    for (unsigned i = 0; i < bits; i++) {
        if (((a[i / 8] ^ b[i / 8]) & (0x80U >> (i % 8))) != 0) {
            return false;
        }
    }
    return true;
}

/* "example.org" covers itself and its subdomains; ".example.org" and "*.example.org" only the latter. */
static bool is_in_domain(const char *host, const char *domain)
{
    domain += strncmp(domain, "*.", 2) == 0 ? 1 : 0;
    size_t length = strlen(domain);
    if (length == 0 || length > strlen(host)) {
        return false;
    }
    const char *tail = host + strlen(host) - length;
    return strcasecmp(tail, domain) == 0 && (domain[0] == '.' || tail == host || tail[-1] == '.');
}

static bool matches_entry(const char *host, const char *port, char *entry)
{
    unsigned char address[16];
    char *slash = strchr(entry, '/');
    char *colon = strrchr(entry, ':');
    if (slash != NULL) {
        *slash = '\0';
        return is_in_network(host, entry, slash + 1);
    }
    if (colon != NULL && parse_address(entry, address) == 0) {
        *colon = '\0';
        if (strcmp(colon + 1, port) != 0) {
            return false;
        }
        entry += entry[0] == '[' ? 1 : 0;
        entry[strcspn(entry, "]")] = '\0';
    }
    if (parse_address(host, address) != 0) {
        return strcmp(entry, "*") == 0 || is_in_network(host, entry, NULL);
    }
    return strcmp(entry, "*") == 0 || is_in_domain(host, entry);
}

bool kube_endpoint_skips_proxy(const char *host, const char *port, const char *no_proxy)
{
    bool is_skipped = strcmp(host, "localhost") == 0 || is_in_network(host, "127.0.0.0", "8") ||
                      is_in_network(host, "::1", NULL);
    for (const char *at = no_proxy; !is_skipped && at != NULL && *at != '\0';) {
        char entry[KUBE_HOST_BYTES + 8];
        size_t length = strcspn(at, ", \t");
        (void)snprintf(entry, sizeof(entry), "%.*s", (int)length, at);
        is_skipped = matches_entry(host, port, entry);
        at += length + strspn(at + length, ", \t");
    }
    return is_skipped;
}

/* ---- the proxy ---- */

static const char *get_variable(const char *name, const char *other_name)
{
    const char *value = getenv(name);
    value = value != NULL && value[0] != '\0' ? value : getenv(other_name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

static enum fs_status set_proxy(struct kube_endpoint *out, const struct kubeconfig *config,
                                bool is_tls, const char *port, struct err *err)
{
    const char *source = config->proxy_url != NULL ? "proxy-url"
                         : is_tls                  ? "HTTPS_PROXY"
                                                   : "HTTP_PROXY";
    const char *url = config->proxy_url;
    if (url == NULL &&
        !kube_endpoint_skips_proxy(out->host, port, get_variable("NO_PROXY", "no_proxy"))) {
        url = get_variable(source, is_tls ? "https_proxy" : "http_proxy");
    }
    if (url == NULL) {
        return ST_OK;
    }
    const char *rest = strstr(url, "://");
    const char *scheme = NULL;
    if (rest == NULL ? config->proxy_url == NULL : strncasecmp(url, "http://", 7) == 0) {
        scheme = "http";
    } else if (strncasecmp(url, "https://", 8) == 0) {
        scheme = "https";
    } else if (strncasecmp(url, "socks5://", 9) == 0 || strncasecmp(url, "socks5h://", 10) == 0) {
        scheme = "socks5h"; /* kubectl lets the proxy resolve the name */
    }
    if (scheme == NULL || strlen(url) + 16 > sizeof(out->proxy)) {
        return err_set(err, ST_INVALID, "%s must be a URL with http://, https:// or socks5://",
                       source);
    }
    (void)snprintf(out->proxy, sizeof(out->proxy), "%s://%s", scheme,
                   rest != NULL ? rest + 3 : url);
    return ST_OK;
}

/* ---- the server ---- */

static bool get_part(CURLU *url, CURLUPart part, unsigned flags, char *out, size_t out_bytes)
{
    char *text = NULL;
    bool is_read = curl_url_get(url, part, &text, flags) == CURLUE_OK && strlen(text) < out_bytes;
    text_copy(out, out_bytes, is_read ? text : "");
    curl_free(text);
    return is_read;
}

static enum fs_status set_server(struct kube_endpoint *out, const struct kubeconfig *config,
                                 CURLU *url, struct err *err)
{
    const char *server = config->server;
    bool is_tls = strncasecmp(server, "https://", 8) == 0;
    char host[KUBE_HOST_BYTES];
    char port[8];
    if ((!is_tls && strncasecmp(server, "http://", 7) != 0) || strpbrk(server, "@?#") != NULL ||
        strlen(server) >= KUBE_URL_BYTES / 2 || !text_is_clean(server, strlen(server)) ||
        curl_url_set(url, CURLUPART_URL, server, 0) != CURLUE_OK ||
        !get_part(url, CURLUPART_HOST, 0, host, sizeof(host)) ||
        !get_part(url, CURLUPART_PORT, CURLU_DEFAULT_PORT, port, sizeof(port))) {
        return err_set(
            err, ST_INVALID,
            "server must be a URL such as https://host:6443, without a login or a query");
    }
    text_copy(out->server, sizeof(out->server), server);
    for (size_t end = strlen(out->server); out->server[end - 1] == '/'; end--) {
        out->server[end - 1] = '\0';
    }
    const char *authority = out->server + (is_tls ? 8 : 7);
    const char *path = authority + strcspn(authority, "/");
    const char *bare = host + (host[0] == '[' ? 1 : 0);
    (void)snprintf(out->authority, sizeof(out->authority), "%.*s", (int)(path - authority),
                   authority);
    (void)snprintf(out->host, sizeof(out->host), "%.*s", (int)strcspn(bare, "]"), bare);
    text_copy(out->base_url, sizeof(out->base_url), out->server);
    const char *name = config->tls_server_name;
    out->has_server_name = is_tls && name != NULL;
    if (out->has_server_name) {
        unsigned char address[16];
        bool is_v6 = parse_address(name, address) == 128;
        if (!is_v6 && (name[strspn(name, HOST_CHARS)] != '\0' || strlen(name) >= KUBE_HOST_BYTES)) {
            return err_set(err, ST_INVALID, "tls-server-name must be a host name, without a port");
        }
        (void)snprintf(out->base_url, sizeof(out->base_url), "https://%s%.255s%s:%s%.512s",
                       is_v6 ? "[" : "", name, is_v6 ? "]" : "", port, path);
    }
    return set_proxy(out, config, is_tls, port, err);
}

enum fs_status kube_endpoint_init(struct kube_endpoint *out, const struct kubeconfig *config,
                                  struct err *err)
{
    *out = (struct kube_endpoint){0};
    CURLU *url = curl_url();
    enum fs_status status = url != NULL ? set_server(out, config, url, err) : err_no_memory(err);
    curl_url_cleanup(url);
    return status;
}

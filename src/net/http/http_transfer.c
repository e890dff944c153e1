/*
 * http_transfer.c - limits, trust and address of a transfer, and how it ended.
 *
 * - A pin uses CURLOPT_CONNECT_TO, because CURLOPT_RESOLVE writes to the multi handle's DNS cache,
 *   where other calls for that name would find it.
 * - Without CURLOPT_QUICK_EXIT, a call that ends during a lookup waits for the resolver's thread.
 * - CAs come from a file alone, if there is one. Only then does libcurl cache them; else it parses
 *   them for each connection (20 ms on the loop). Debian's libcurl also sets a directory, which
 *   would be trusted in addition to our file.
 * - Sockets are close-on-exec, unlike libcurl's default, because secret commands are our children.
 *
 * See:   http_outcome.c; tests/unit/net/http/test_http.c, test_http_call.c
 */
#include "http_transfer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/ca_bundle.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "http_outcome.h"

static curl_socket_t open_socket(void *, curlsocktype, struct curl_sockaddr *address)
{
    return system_socket(address->family, address->socktype, address->protocol);
}

static bool set_long(CURL *easy, CURLoption option, long value)
{
    return curl_easy_setopt(easy, option, value) == CURLE_OK;
}

static bool set_limits(struct http_transfer *transfer)
{
    CURL *easy = transfer->easy;
    long timeout_ms = (transfer->timeout_ns + NS_PER_MS - 1) / NS_PER_MS;
    return set_long(easy, CURLOPT_TIMEOUT_MS, timeout_ms > 0 ? timeout_ms : 1) &&
           set_long(easy, CURLOPT_NOSIGNAL, 1) && set_long(easy, CURLOPT_QUICK_EXIT, 1) &&
           set_long(easy, CURLOPT_FRESH_CONNECT, 1) && set_long(easy, CURLOPT_FORBID_REUSE, 1) &&
           set_long(easy, CURLOPT_DNS_CACHE_TIMEOUT, 0) &&
           set_long(easy, CURLOPT_SSL_SESSIONID_CACHE, 0) &&
           set_long(easy, CURLOPT_FOLLOWLOCATION, 0) &&
           set_long(easy, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1) &&
           set_long(easy, CURLOPT_CONNECT_ONLY, transfer->is_connect_only ? 1 : 0) &&
           curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_USERAGENT, "farshore") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, transfer->text) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket) == CURLE_OK;
}

/* Keep-alive probes find an idle connection whose peer has vanished, before a request waits on it. */
static bool set_reuse(CURL *easy)
{
    return set_long(easy, CURLOPT_FRESH_CONNECT, 0) && set_long(easy, CURLOPT_FORBID_REUSE, 0) &&
           set_long(easy, CURLOPT_TCP_KEEPALIVE, 1) && set_long(easy, CURLOPT_TCP_KEEPIDLE, 15) &&
           set_long(easy, CURLOPT_TCP_KEEPINTVL, 5);
}

/* "::ADDRESS:" matches every host and port, and keeps the port. */
static bool set_pin(struct http_transfer *transfer, const char *pin)
{
    char line[272];
    bool is_v6 = strchr(pin, ':') != NULL;
    int length = snprintf(line, sizeof(line), is_v6 ? "::[%s]:" : "::%s:", pin);
    if (length < 0 || (size_t)length >= sizeof(line)) {
        return false;
    }
    transfer->connect_to = curl_slist_append(NULL, line);
    return transfer->connect_to != NULL &&
           curl_easy_setopt(transfer->easy, CURLOPT_CONNECT_TO, transfer->connect_to) == CURLE_OK;
}

/*
 * As for NATS, SSL_CERT_FILE replaces the host's bundle and SSL_CERT_DIR its folder. libcurl keeps a
 * bundle parsed only without a folder, and the host's folder adds nothing to the host's bundle.
 */
static bool set_trust(CURL *easy, const char *ca_file)
{
    struct stat info;
    const char *file = ca_bundle();
    const char *folder = getenv("SSL_CERT_DIR");
    if (file != NULL && (stat(file, &info) != 0 || info.st_size == 0 || access(file, R_OK) != 0)) {
        file = NULL;
    }
    if (folder == NULL || folder[0] == '\0') {
        folder = file != NULL && file == ca_bundle_of_host() ? NULL : "/etc/ssl/certs";
    }
    return curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, file) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PROXY_CAPATH, folder) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_CAINFO, ca_file != NULL ? ca_file : file) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_CAPATH, ca_file != NULL ? NULL : folder) == CURLE_OK;
}

enum fs_status http_transfer_set(struct http_transfer *transfer, const struct http_target *target,
                                 struct err *err)
{
    *transfer = (struct http_transfer){
        .easy = curl_easy_init(),
        .mono_begin_ns = clock_mono_ns(),
        .timeout_ns = target->timeout_ns,
        .is_connect_only = target->is_connect_only,
    };
    if (transfer->easy == NULL) {
        return err_set(err, ST_NO_MEMORY, "http: no memory");
    }
    if (!set_limits(transfer) || (target->reuses_connection && !set_reuse(transfer->easy))) {
        return err_set(err, ST_UNSUPPORTED, "this libcurl lacks a required option");
    }
    if (curl_easy_setopt(transfer->easy, CURLOPT_URL, target->url) != CURLE_OK ||
        (target->pin != NULL && !set_pin(transfer, target->pin))) {
        return err_set(err, ST_INVALID, "invalid URL or address");
    }
    if (!target->is_plain && !set_trust(transfer->easy, target->ca_file)) {
        return err_set(err, ST_INVALID, "invalid CA file");
    }
    return ST_OK;
}

static bool has_time(CURL *easy, CURLINFO what)
{
    curl_off_t us = 0;
    return curl_easy_getinfo(easy, what, &us) == CURLE_OK && us > 0;
}

enum http_outcome http_transfer_outcome(const struct http_transfer *transfer, CURLcode code,
                                        int *status, int64_t *elapsed_ns, char *reason)
{
    long http_status = 0;
    long number = 0;
    (void)curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &http_status);
    (void)curl_easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &number);
    struct http_ending ending = {
        .code = code,
        .text = transfer->text,
        .error_number = (int)number,
        .is_connect_only = transfer->is_connect_only,
        .is_resolved = has_time(transfer->easy, CURLINFO_NAMELOOKUP_TIME_T),
        .is_connected = has_time(transfer->easy, CURLINFO_PRETRANSFER_TIME_T),
        .is_body_cut = transfer->is_body_cut,
        .timeout_ns = transfer->timeout_ns,
    };
    *status = (int)http_status;
    *elapsed_ns = clock_mono_ns() - transfer->mono_begin_ns;
    return http_outcome_of(&ending, reason);
}

void http_transfer_free(struct http_transfer *transfer)
{
    if (transfer->easy != NULL) {
        curl_easy_cleanup(transfer->easy);
    }
    curl_slist_free_all(transfer->connect_to);
    transfer->easy = NULL;
    transfer->connect_to = NULL;
}

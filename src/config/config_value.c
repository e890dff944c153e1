/*
 * config_value.c - validate single values of the configuration.
 *
 * Why:   a wrong address or URL should be reported when the file is read, not during an outage.
 * How:   each kind has a checker, which returns the problem and never quotes the value.
 * Rules: pure; no name is resolved.
 * See:   config_schema.h for the kinds.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"

#define NAME_MOST 64
#define HOST_MOST 253

const char *config_kind_help(enum config_kind kind)
{
    switch (kind) {
    case KIND_INT:
        return "a whole number";
    case KIND_BOOL:
        return "true or false";
    case KIND_DURATION:
        return "a duration such as 90s or 5m";
    case KIND_SIZE:
        return "a size such as 512MiB or 4GiB";
    case KIND_WORD:
        return "one of the listed values";
    case KIND_TEXT:
        return "a string";
    case KIND_NAME:
        return "a name of letters, digits, - _ and .";
    case KIND_PATH:
        return "a file path";
    case KIND_NATS_URL:
        return "a URL nats://host:port or tls://host:port";
    case KIND_WEB_URL:
        return "a URL http://… or https://…";
    case KIND_PROVIDER_URL:
        return "a URL http://…, https://… or dns://host:port";
    case KIND_HOST_PORT:
        return "host:port";
    case KIND_ADDRESS:
        return "an IP address";
    case KIND_RESOLVER:
        return "\"system\" or an IP address, :port is optional";
    case KIND_DOMAIN:
        return "a fully qualified domain name";
    case KIND_SUBJECT:
        return "a subject without wildcards, or null";
    case KIND_STREAM:
        return "account/stream, where a trailing * matches any suffix";
    case KIND_NAMESPACE:
        return "the name of a Kubernetes namespace";
    case KIND_KUBE_NAME:
        return "the name of a Kubernetes object";
    case KIND_WORKLOAD:
        return "NAMESPACE/NAME";
    case KIND_KUBE_STEP:
        return "freeze, restore, sync, scale or secrets";
    case KIND_PRICE:
        return "a price such as 0.02";
    case KIND_SECRET:
        return "a string";
    case KIND_LIST:
    case KIND_ROWS:
    case KIND_ONE_OR_ROWS:
        return "a list";
    case KIND_MAP:
    case KIND_TARGETS:
        break;
    }
    return "a mapping";
}

static bool is_name(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (!isalnum((unsigned char)text[i]) && strchr("-_.", text[i]) == NULL) {
            return false;
        }
    }
    return length > 0 && length <= NAME_MOST;
}

static bool is_port(const char *text, size_t length)
{
    uint64_t port = 0;
    return number_parse_u64(text, length, &port) && port >= 1 && port <= 65535;
}

static bool is_address(const char *text, size_t length)
{
    char copy[INET6_ADDRSTRLEN + 1];
    unsigned char bytes[sizeof(struct in6_addr)];
    if (length >= sizeof(copy)) {
        return false;
    }
    memcpy(copy, text, length);
    copy[length] = '\0';
    return inet_pton(AF_INET, copy, bytes) == 1 || inet_pton(AF_INET6, copy, bytes) == 1;
}

static bool is_host(const char *text, size_t length)
{
    if (length == 0 || length > HOST_MOST || text[0] == '.' || text[0] == '-') {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        if (!isalnum((unsigned char)text[i]) && strchr("-_.", text[i]) == NULL) {
            return false;
        }
    }
    return true;
}

/* host, host:port, [v6], [v6]:port. */
static const char *host_port_problem(const char *text, size_t length, bool needs_port)
{
    const char *rest;
    if (length > 0 && text[0] == '[') {
        const char *end = memchr(text, ']', length);
        if (end == NULL || !is_address(text + 1, (size_t)(end - text) - 1)) {
            return "an address in [ ] is expected";
        }
        rest = end + 1;
    } else {
        const char *colon = memchr(text, ':', length);
        rest = colon != NULL ? colon : text + length;
        if (!is_host(text, (size_t)(rest - text))) {
            return "the host is not a name or address (IPv6 goes into [ ])";
        }
    }
    size_t left = length - (size_t)(rest - text);
    if (left == 0) {
        return needs_port ? "the port is missing" : NULL;
    }
    if (rest[0] != ':' || !is_port(rest + 1, left - 1)) {
        return "the port must be a number from 1 to 65535";
    }
    return NULL;
}

static const char *url_problem(const char *text, size_t length, const char *const *schemes,
                               bool may_have_path)
{
    for (size_t i = 0; schemes[i] != NULL; i++) {
        size_t skip = strlen(schemes[i]);
        if (length <= skip || strncmp(text, schemes[i], skip) != 0) {
            continue;
        }
        const char *host = text + skip;
        size_t host_length = strcspn(host, "/?#");
        bool has_at = may_have_path ? memchr(host, '@', host_length) != NULL
                                    : strchr(host, '@') != NULL; /* nats.c takes all before it */
        if (has_at) {
            return "a URL must not contain credentials";
        }
        if (strchr(host, ' ') != NULL) {
            return "it contains a space";
        }
        if (!may_have_path && host[host_length] != '\0' && strcmp(host + host_length, "/") != 0) {
            return "nothing may follow the port";
        }
        return host_port_problem(host, host_length, false);
    }
    return "the scheme is missing, or not supported here";
}

static const char *domain_problem(const char *text, size_t length)
{
    if (length > HOST_MOST + 1) {
        return "a name has at most 253 characters";
    }
    if (length < 2 || text[length - 1] != '.') {
        return is_address(text, length)
                   ? "an address is not a name"
                   : "a single label may be relative to a zone; write the full name";
    }
    size_t label = 0;
    for (size_t i = 0; i < length; i++) {
        if (text[i] == '.') {
            if (label == 0 || label > 63) {
                return "each label must have 1 to 63 characters";
            }
            label = 0;
        } else if (isalnum((unsigned char)text[i]) || strchr("-_*", text[i]) != NULL) {
            label++;
        } else {
            return "a name may contain only letters, digits, - and _";
        }
    }
    return NULL;
}

static const char *subject_problem(const char *text, size_t length)
{
    if (text[0] == '.' || text[length - 1] == '.' || strstr(text, "..") != NULL) {
        return "a token is empty";
    }
    if (strpbrk(text, "*> ") != NULL) {
        return "wildcards and spaces are not allowed";
    }
    return text[0] == '$' ? "it must not begin with $" : NULL;
}

static const char *stream_problem(const char *text, size_t length)
{
    const char *slash = strchr(text, '/');
    const char *star = strchr(text, '*');
    if (slash == NULL || slash == text || slash[1] == '\0') {
        return "account/stream is expected";
    }
    if (strpbrk(slash + 1, "/.> ") != NULL) {
        return "a stream name must not contain dots, spaces or slashes";
    }
    return star != NULL && star != text + length - 1 ? "* is allowed only at the end" : NULL;
}

static const char *resolver_problem(const char *text, size_t length)
{
    if (strcmp(text, "system") == 0 || is_address(text, length)) {
        return NULL;
    }
    size_t host = text[0] == '[' ? length : strcspn(text, ":");
    if (text[0] != '[' && !is_address(text, host)) {
        return "neither \"system\" nor an IP address";
    }
    return host_port_problem(text, length, false);
}

static const char *kube_name_problem(const char *text, size_t length, bool is_namespace)
{
    bool is_valid = length > 0 && length <= (is_namespace ? 63 : HOST_MOST) &&
                    isalnum((unsigned char)text[0]) && isalnum((unsigned char)text[length - 1]);
    for (size_t i = 0; i < length && is_valid; i++) {
        is_valid = islower((unsigned char)text[i]) || isdigit((unsigned char)text[i]) ||
                   text[i] == '-' || (text[i] == '.' && !is_namespace);
    }
    if (is_valid) {
        return NULL;
    }
    return is_namespace
               ? "a namespace has at most 63 lower-case letters, digits and inner hyphens"
               : "a name has at most 253 lower-case letters, digits, inner hyphens and dots";
}

static const char *workload_problem(const char *text, size_t length)
{
    size_t slash = strcspn(text, "/");
    if (slash == length) {
        return "NAMESPACE/NAME is expected";
    }
    const char *problem = kube_name_problem(text, slash, true);
    return problem != NULL ? problem
                           : kube_name_problem(text + slash + 1, length - slash - 1, false);
}

static const char *kube_step_problem(const char *text)
{
    static const char *const steps[] = {"freeze", "restore", "sync", "scale", "secrets"};
    for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
        if (strcmp(text, steps[i]) == 0) {
            return NULL;
        }
    }
    return "the steps are freeze, restore, sync, scale and secrets";
}

static const char *text_problem(const char *text, size_t length)
{
    if (length == 0) {
        return "it is empty";
    }
    static_assert(CONFIG_MAX_TEXT == 1024, "the message names the limit");
    if (length > CONFIG_MAX_TEXT) {
        return "it is longer than the limit of 1024 bytes";
    }
    if (memchr(text, '\n', length) != NULL) {
        return "it has a line break";
    }
    if (!text_is_clean(text, length)) {
        return "it contains unprintable characters";
    }
    return NULL;
}

const char *config_value_problem(enum config_kind kind, const char *text, size_t length)
{
    static const char *const nats_schemes[] = {"nats://", "tls://", NULL};
    static const char *const web_schemes[] = {"http://", "https://", NULL};
    static const char *const provider_schemes[] = {"http://", "https://", "dns://", NULL};
    const char *problem = text_problem(text, length);
    if (problem != NULL) {
        return problem;
    }
    switch (kind) {
    case KIND_NAME:
        return is_name(text, length) ? NULL : "at most 64 letters, digits, - _ and .";
    case KIND_NATS_URL:
        if (strncasecmp(text, "ws://", 5) == 0 || strncasecmp(text, "wss://", 6) == 0) {
            return "nats.c does not support WebSocket; use the server's client port";
        }
        return url_problem(text, length, nats_schemes, false);
    case KIND_WEB_URL:
        return url_problem(text, length, web_schemes, true);
    case KIND_PROVIDER_URL:
        return url_problem(text, length, provider_schemes, true);
    case KIND_HOST_PORT:
        return host_port_problem(text, length, true);
    case KIND_ADDRESS:
        return is_address(text, length) ? NULL : "neither IPv4 nor IPv6";
    case KIND_RESOLVER:
        return resolver_problem(text, length);
    case KIND_DOMAIN:
        return domain_problem(text, length);
    case KIND_SUBJECT:
        return subject_problem(text, length);
    case KIND_STREAM:
        return stream_problem(text, length);
    case KIND_NAMESPACE:
    case KIND_KUBE_NAME:
        return kube_name_problem(text, length, kind == KIND_NAMESPACE);
    case KIND_WORKLOAD:
        return workload_problem(text, length);
    case KIND_KUBE_STEP:
        return kube_step_problem(text);
    case KIND_PRICE:
        return config_price_micros(text) >= 0
                   ? NULL
                   : "write digits with a point and at most 6 decimals, and no currency sign";
    case KIND_INT:
    case KIND_BOOL:
    case KIND_DURATION:
    case KIND_SIZE:
    case KIND_WORD:
    case KIND_TEXT:
    case KIND_PATH:
    case KIND_SECRET:
    case KIND_LIST:
    case KIND_MAP:
    case KIND_ROWS:
    case KIND_ONE_OR_ROWS:
    case KIND_TARGETS:
        break;
    }
    return NULL;
}

/*
 * dns_page.c - find which region serves a proxied name.
 *
 * Why:   with a proxy in front of a name (as at Cloudflare), a flip changes no DNS answer.
 * How:   while the authoritative servers return no target's address, the page of the regions'
 *        probes is fetched by the name itself. Text that only one region has identifies it.
 * See:   docs/guide/dns.md "States"
 */
#include <string.h>

#include "dns_impl.h"
#include "farshore/net/url.h"

#define URL_BYTES 512
#define TIMEOUT_NS (5 * NS_PER_S)

/* Is any of these values one of a target's? */
static bool is_ours(const struct dns_feed_record *record, const char *values)
{
    size_t length = 0;
    for (const char *at = values; (length = strcspn(at, " ")) > 0; at += strspn(at, " ")) {
        for (size_t i = 0; i < record->target_count; i++) {
            if (dns_set_has(record->targets[i].values, at, length)) {
                return true;
            }
        }
        at += length;
    }
    return false;
}

/* The name is not proxied while any authoritative server returns a target's address. */
static bool is_proxied(const struct dns_record *record)
{
    bool is_any = false;
    for (const struct dns_poller *poller = record->pollers; poller != NULL; poller = poller->next) {
        if (poller->role == DNS_ROLE_AUTH && !poller->is_gone && poller->values != NULL &&
            poller->values[0] != '\0') {
            if (is_ours(&record->reported, poller->values)) {
                return false;
            }
            is_any = true;
        }
    }
    return is_any;
}

void dns_page_update(struct dns_record *record)
{
    bool has_page = record->reported.page_url != NULL && is_proxied(record);
    if (has_page == record->has_page) {
        return;
    }
    record->has_page = has_page;
    char page[URL_BYTES];
    url_public(page, sizeof(page), record->reported.page_url);
    struct event event = {.type = EVT_DNS_SERVER,
                          .u.dns_server = {.name = record->reported.name,
                                           .kind = record->reported.kind,
                                           .role = DNS_ROLE_HTTP,
                                           .server = page,
                                           .is_asked = has_page}};
    record->feed->sink.put(record->feed->sink.context, &event);
    if (!has_page) {
        http_cancel(record->page);
        record->page = NULL;
    }
}

/* The one region whose text is there; NULL none, or several. */
static const char *region_of(const struct dns_feed_record *record, const struct http_answer *answer)
{
    const char *region = NULL;
    for (size_t i = 0; i < record->target_count; i++) {
        const char *text = record->targets[i].page_text;
        if (text == NULL || memmem(answer->body, answer->body_bytes, text, strlen(text)) == NULL) {
            continue;
        }
        if (region != NULL) {
            return NULL;
        }
        region = record->targets[i].region;
    }
    return region;
}

static enum dns_outcome outcome_of(enum http_outcome outcome)
{
    switch (outcome) {
    case HTTP_ANSWERED:
    case HTTP_CONNECTED:
        return DNS_ANSWER_OK;
    case HTTP_TIMEOUT:
        return DNS_ANSWER_TIMEOUT;
    case HTTP_REFUSED:
    case HTTP_RESET:
    case HTTP_UNRESOLVED:
        return DNS_ANSWER_UNREACHABLE;
    case HTTP_TLS:
    case HTTP_FAILED:
        return DNS_ANSWER_ERROR;
    }
    return DNS_ANSWER_ERROR;
}

static void on_page(void *context, const struct http_answer *answer)
{
    struct dns_record *record = context;
    bool is_answered = answer->outcome == HTTP_ANSWERED;
    const char *region = is_answered ? region_of(&record->reported, answer) : NULL;
    bool is_reported = region != NULL;
    char page[URL_BYTES];
    record->page = NULL;
    url_public(page, sizeof(page), record->reported.page_url);
    struct evt_dns_answer event = {
        .role = DNS_ROLE_HTTP,
        .server = page,
        .outcome = is_answered && !is_reported ? DNS_ANSWER_ERROR : outcome_of(answer->outcome),
        .values = is_reported ? "" : NULL,
        .region = region,
        .ttl_s = -1,
        .rtt_ns = is_answered ? answer->elapsed_ns : -1,
        .detail = is_reported   ? NULL
                  : is_answered ? "the page contains no region's expected text"
                                : answer->reason,
    };
    dns_post_answer(record, &event);
}

void dns_page_fetch(struct dns_record *record)
{
    struct http_request request = {.url = record->reported.page_url,
                                   .timeout_ns = TIMEOUT_NS,
                                   .done = on_page,
                                   .context = record};
    if (!record->has_page || record->page != NULL) {
        return;
    }
    if (http_start(record->feed->client, &request, &record->page, NULL) != ST_OK) {
        record->page = NULL;
    }
}

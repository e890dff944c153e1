/*
 * cloudflare_access.c - may the token make a flip? Found out by editing things that do not exist.
 *
 * Why:   a token cannot read its own policies without a further permission, and a zone's `permissions` are deprecated
 *        and describe the user's membership.
 * How:   a PATCH never creates anything, and ids are random, so one of the id 0 changes nothing. For records, users
 *        report error 10000 without DNS Write and 81044 with it. No source gives that order of checks for load
 *        balancers, so there only a refusal counts.
 * Rules: no request names a record or a load balancer that exists. Any unexpected response is NOT CHECKED.
 * See:   tests/integration/dns/provider_cloudflare.py
 */
#include <stdio.h>

#include "cloudflare.h"
#include "farshore/base/text.h"

#define NO_ID "00000000000000000000000000000000"

struct probe {
    enum fs_status status;
    struct cloudflare_info info;
    struct err err;
};

/* A PATCH of the missing object of a collection; without a body, a GET. */
static void send_probe(struct provider *provider, const struct cloudflare_zone *zone,
                       const char *collection, const char *body, struct probe *out)
{
    char path[160];
    struct provider_reply reply = {.text = ""};
    *out = (struct probe){.status = ST_OK};
    (void)snprintf(path, sizeof(path), "/zones/%s/%s/" NO_ID, zone->id, collection);
    out->status = cloudflare_send(provider, body != NULL ? "PATCH" : "GET", path, body, NULL,
                                  &out->info, &reply, &out->err);
}

static bool is_forbidden(const struct probe *probe)
{
    return probe->status == ST_REFUSED && probe->info.code == CLOUDFLARE_FORBIDDEN;
}

static enum provider_access check_records(struct provider *provider,
                                          const struct cloudflare_zone *zone,
                                          char text[ERR_TEXT_BYTES])
{
    struct probe probe;
    send_probe(provider, zone, "dns_records", "{\"comment\":\"farshore check\"}", &probe);
    if (is_forbidden(&probe)) {
        text_copy(text, ERR_TEXT_BYTES,
                  "the token cannot edit records: grant DNS Write on the zone");
        return ACCESS_DENIED;
    }
    if (probe.info.code == CLOUDFLARE_NO_RECORD) {
        text_copy(text, ERR_TEXT_BYTES,
                  "Cloudflare authorised an edit of a record that does not exist");
        return ACCESS_GRANTED;
    }
    (void)snprintf(text, ERR_TEXT_BYTES, "the test of DNS Write was inconclusive: %.300s",
                   probe.status == ST_OK ? "Cloudflare reported success" : probe.err.text);
    return ACCESS_NOT_CHECKED;
}

/* A refusal might be the response to any unknown id; it counts if reading that id is not refused. */
static bool are_balancers_denied(struct provider *provider, const struct cloudflare_zone *zone)
{
    struct probe probe;
    send_probe(provider, zone, "load_balancers", "{\"description\":\"farshore check\"}", &probe);
    if (!is_forbidden(&probe)) {
        return false;
    }
    send_probe(provider, zone, "load_balancers", NULL, &probe);
    return probe.status == ST_NOT_FOUND;
}

enum provider_access cloudflare_check_access(struct provider *provider,
                                             const struct record_change *changes, size_t count,
                                             char text[ERR_TEXT_BYTES])
{
    struct cloudflare_zone zone = {.id = ""};
    struct provider_reply reply = {.text = ""};
    struct err err = {0};
    size_t balancers = 0;
    for (size_t i = 0; i < count; i++) {
        balancers += cloudflare_is_balancer(&changes[i].before);
    }
    if (cloudflare_find_zone(provider, false, &zone, &reply, &err) != ST_OK) {
        text_copy(text, ERR_TEXT_BYTES, err.text);
        return ACCESS_NOT_CHECKED;
    }
    bool has_records = balancers < count || count == 0;
    enum provider_access access =
        has_records ? check_records(provider, &zone, text) : ACCESS_GRANTED;
    if (balancers == 0 || access == ACCESS_DENIED) {
        return access;
    }
    if (are_balancers_denied(provider, &zone)) {
        text_copy(text, ERR_TEXT_BYTES,
                  "the token cannot edit load balancers: grant Load Balancers Write on the zone");
        return ACCESS_DENIED;
    }
    if (access == ACCESS_GRANTED) {
        text_copy(text, ERR_TEXT_BYTES,
                  "Cloudflare has no harmless way to prove Load Balancers Write");
    }
    return ACCESS_NOT_CHECKED;
}

/*
 * advice_text_dns.c - advice for DNS records that point to the wrong place.
 *
 * Rules: as in advice_text.c.
 */
#include <string.h>

#include "advice_text.h"
#include "core/health/dns/standby_service.h"
#include "core/health/judge.h"
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define VALUE_SHOWN 40 /* bytes; enough for any IP address */

/* Append a DNS name without its trailing dot. */
static void text_name(struct next_view *out, const char *name)
{
    SAY(out, name);
    size_t length = strlen(out->text);
    if (length > 0 && out->text[length - 1] == '.') {
        out->text[length - 1] = '\0';
    }
}

/* Append "api.example.org still points" or "3 records still point". */
static void text_names(struct next_view *out, uint32_t count, const char *name)
{
    if (count == 1) {
        text_name(out, name);
        SAY(out, " still points");
        return;
    }
    line_count(out->text, sizeof(out->text), count);
    SAY(out, " records still point");
}

static void cost_ttl(struct next_view *out, int64_t ttl_s)
{
    if (ttl_s >= 0) {
        COST(out, "clients may use the old address for up to ");
        line_count(out->cost, sizeof(out->cost), ttl_s);
        COST(out, "s (the TTL)");
    }
}

/* Does the region that DNS should point to lack workloads of the dead region? If so, that is the cost. */
static bool cost_workloads(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    uint32_t index = (uint32_t)(region - now->regions);
    if (region->verdict != VERDICT_DOWN || now->model == NULL ||
        standby_has_workloads(now->model, dns_home(now->model), index) != TRI_NO) {
        return false;
    }
    COST(out, "the workloads in ", now->dns_home->name, " are not ready: scale them first");
    return true;
}

void next_text_flip(const struct next_region *region, struct next_view *out)
{
    bool is_down = region->verdict == VERDICT_DOWN;
    const struct model *model = region->now->model;
    uint32_t index = (uint32_t)(region - region->now->regions);
    bool is_detour = model != NULL && !region->now->has_no_writes && standby_serves(model, index);
    SAY(out, "flip DNS to ", region->now->dns_home->name, ": ");
    text_names(out, region->dns_names, region->dns_name);
    SAY(out, " to ", region->name,
        is_down     ? ", which is DOWN"
        : is_detour ? ", the standby"
                    : ", which does not accept writes");
    if (region->now->is_diversion_guessed) {
        COST(out, "a flip does not help if the provider's health checks moved the clients: "
                  "`farshore check` shows that");
    } else if (!cost_workloads(region, out)) {
        cost_ttl(out, region->dns_ttl_s);
    }
}

void next_text_endpoint(const struct next_region *region, struct next_view *out)
{
    const struct flip_view *flip = &region->now->flip;
    out->region = flip->to;
    out->has_to = true;
    SAY(out, "flip DNS to ", flip->to, ": ", flip->why);
    COST(out, "no stream moves", flip->ttl_s >= 0 ? "; " : "");
    cost_ttl(out, flip->ttl_s);
}

void next_text_failing_home(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    SAY(out, "repair the endpoint of ", now->dns_home->name, " (", now->home_endpoint.fault,
        "), and then point DNS there");
    if (!cost_workloads(region, out) && region->dns_names > 0 && !now->has_no_writes &&
        next_region_is_up(region) && now->flip.failing == NULL) {
        COST(out, "until then the clients of ", region->name, " write through the gateway");
    }
}

void next_text_home_clearing(const struct next_region *region, struct next_view *out)
{
    SAY(out, "wait: the endpoint of ", region->now->dns_home->name,
        " has only just recovered, so leave DNS in ", region->name, " for now");
}

void next_text_diverted(const struct next_region *region, struct next_view *out)
{
    SAY(out, "repair the DNS health check of ", region->name,
        ", or move the streams: the provider failed ");
    text_name(out, region->now->dns_diverted);
    SAY(out, " over by itself");
    COST(out, "only ", region->name,
         " accepts writes; a flip does not help, because the records are unchanged");
}

void next_text_unpinned(const struct next_region *region, struct next_view *out)
{
    SAY(out, "flip DNS to ", region->name, ": only a failing health check keeps ");
    text_name(out, region->now->dns_unpinned);
    SAY(out, " there");
    COST(out, "without the flip, clients return to the old region when its check recovers");
}

void next_text_flip_blocked(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    SAY(out, "do not flip DNS to ", now->dns_home->name, " yet: ", now->flip_blocker,
        now->is_blocker_mirror ? " is still a mirror there" : " is fenced there",
        ", and accepts no writes");
    COST(out,
         now->is_blocker_mirror ? "fail over that stream first"
                                : "unfence that stream, or resume its run, first",
         "; guard G29 refuses a flip until then");
}

/* The first of the values: "203.0.113.9 and others". */
static void text_value(struct next_view *out, const char *values)
{
    char first[VALUE_SHOWN + 1];
    size_t length = strcspn(values, " ");
    text_copy(first, (length < VALUE_SHOWN ? length : VALUE_SHOWN) + 1, values);
    SAY(out, first, length > VALUE_SHOWN ? "..." : values[length] != '\0' ? " and others" : "");
}

void next_text_foreign(const struct next_region *region, struct next_view *out)
{
    const struct situation *now = region->now;
    SAY(out, "flip DNS to ", now->dns_home->name, ": ");
    text_name(out, now->dns_foreign);
    SAY(out, " points to ");
    text_value(out, now->dns_foreign_values);
    SAY(out, ", which belongs to no region");
    COST(out, "first find out who changed the record, and why: the change may be repeated");
}

void next_text_spreading(const struct next_region *region, struct next_view *out)
{
    char left[DURATION_TEXT_BYTES];
    out->left_ns = region->now->dns_left_ns;
    (void)duration_print_age(left, region->now->dns_left_ns);
    SAY(out, "wait ", left, ": resolvers may still have the old DNS answer cached");
}

void next_text_nowhere(const struct next_region *region, struct next_view *out)
{
    SAY(out, "restore the DNS record ");
    text_name(out, region->now->dns_empty);
    SAY(out, ": an authoritative server does not have it");
    COST(out, "until then clients cannot resolve the name");
}

/*
 * view_flip.c - a flip alone helps if the clients' endpoint fails, and the other region can serve them.
 *
 * See:   view_flip.h; tests/unit/core/health/test_dns_home.c
 */
#include "farshore/core/views/view_flip.h"

#include "core/health/dns/endpoint.h"
#include "core/health/dns/standby_service.h"
#include "core/health/dns/writers.h"
#include "core/health/judge.h"
#include "core/util/line.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_dns.h"

#define WHY(out, ...) LINE_ADD((out)->why, sizeof((out)->why), __VA_ARGS__)

bool view_has_clients(const struct model *model, size_t region_index)
{
    for (uint32_t i = 0; i < model->dns_count; i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        /* If the answers disagree, the authoritative servers decide. */
        if (text_equal(record.region != NULL ? record.region : record.to,
                       model->regions[region_index].name)) {
            return true;
        }
    }
    return model->dns_count == 0 && dns_home(model) == region_index;
}

/* Of two regions with clients, the one whose endpoint is worse. */
static uint32_t find_clients(const struct model *model, struct role_pair roles)
{
    bool has_primary = view_has_clients(model, roles.primary);
    if (!view_has_clients(model, roles.standby)) {
        return has_primary ? roles.primary : ROW_NONE;
    }
    return has_primary && endpoint_of(model, roles.primary).state >=
                              endpoint_of(model, roles.standby).state
               ? roles.primary
               : roles.standby;
}

static enum tri can_write_in(const struct model *model, uint32_t region)
{
    uint32_t home = dns_home(model);
    if (home == region || home == ROW_NONE) {
        return standby_is_up(model, region) && writers_are_in(model, region) ? TRI_YES : TRI_NO;
    }
    return standby_serves(model, region) ? TRI_YES : standby_check(model, region);
}

static void judge_target(const struct model *model, uint32_t to, const struct endpoint *failing,
                         struct flip_view *out)
{
    const struct endpoint target = endpoint_of(model, to);
    enum tri writes = can_write_in(model, to);
    if (endpoint_is_failing(&target)) {
        WHY(out, "the endpoint of ", out->to, " fails too (", target.fault, ")");
    } else if (writes == TRI_NO) {
        WHY(out, out->to, " cannot serve clients: its writes fail, or its workloads are not ready");
    } else if (writes == TRI_UNKNOWN || target.state != ENDPOINT_WORKS) {
        out->helps = TRI_UNKNOWN;
        WHY(out, "no probe has shown that ", writes == TRI_YES ? "the endpoint of " : "writes in ",
            out->to, writes == TRI_YES ? " works" : " succeed");
    } else {
        out->helps = TRI_YES;
        WHY(out, "the endpoint of ", out->from, " fails (", failing->fault, ")");
    }
}

void view_flip(const struct model *model, struct flip_view *out)
{
    const struct role_pair roles = model_roles(model);
    struct dns_total_view total;
    *out = (struct flip_view){.helps = TRI_NO, .ttl_s = -1};
    if (model->dns_count == 0) {
        WHY(out, "no DNS record is configured");
        return;
    }
    bool is_pair = roles.primary != ROW_NONE && roles.standby != ROW_NONE;
    uint32_t from = is_pair ? find_clients(model, roles) : ROW_NONE;
    if (from == ROW_NONE) {
        WHY(out, "no DNS record is known to point to the primary or the standby");
        return;
    }
    uint32_t to = from == roles.primary ? roles.standby : roles.primary;
    const struct endpoint endpoint = endpoint_of(model, from);
    view_dns_total(model, &total);
    out->from = model->regions[from].name;
    out->to = model->regions[to].name;
    out->ttl_s = total.ttl_s;
    if (endpoint_is_failing(&endpoint)) {
        out->failing = out->from;
        judge_target(model, to, &endpoint, out);
    } else {
        WHY(out, "the endpoint of ", out->from,
            endpoint.state == ENDPOINT_WORKS ? " works" : " is not known to fail");
    }
}

/*
 * endpoint.c - the worst result among the probes of a region's own endpoint.
 *
 * See:   endpoint.h; tests/unit/core/health/test_dns_home.c
 */
#include "endpoint.h"

#include "core/health/regions/witness_impl.h"
#include "core/util/line.h"
#include "farshore/core/views/view_dns.h"

static bool follows_dns(const struct model *model, const struct probe_row *probe)
{
    for (uint32_t i = 0; i < model->dns_count && probe->pin == NULL; i++) {
        if (dns_is_host(probe->target, model->dns[i].name)) {
            return true;
        }
    }
    return false;
}

enum endpoint_state endpoint_state_of(const struct model *model, const struct probe_row *probe)
{
    struct witness witness = {.class = CLASS_A, .says = SAYS_NOTHING};
    if (probe->is_third_party || witness_is_port_probe(probe)) {
        return ENDPOINT_UNPROBED;
    }
    witness_set_probe(model, probe, &witness);
    if (witness.says == SAYS_NOTHING) {
        return ENDPOINT_UNKNOWN;
    }
    if (witness.says == SAYS_UP || probe->result == PROBE_SLOW) {
        return ENDPOINT_WORKS;
    }
    return probe->result == PROBE_TIMEOUT || probe->result == PROBE_TLS ? ENDPOINT_SILENT
                                                                        : ENDPOINT_FAILS;
}

struct endpoint endpoint_of(const struct model *model, uint32_t region)
{
    struct endpoint out = {.state = ENDPOINT_UNPROBED};
    const struct probe_row *worst = NULL;
    for (uint32_t i = 0; i < model->probe_count && region != ROW_NONE; i++) {
        const struct probe_row *probe = &model->probes[i];
        if (probe->region == region && !follows_dns(model, probe) &&
            endpoint_state_of(model, probe) > out.state) {
            out.state = endpoint_state_of(model, probe);
            worst = probe;
        }
    }
    if (worst != NULL && endpoint_is_failing(&out)) {
        LINE_ADD(out.fault, sizeof(out.fault), "probe ", worst->name, ": ",
                 worst->detail != NULL ? worst->detail
                                       : name_of(&names_probe_result, worst->result));
    }
    return out;
}

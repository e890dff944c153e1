/*
 * witness_own.c - canaries that show whether our own link fails.
 *
 * How:   the canaries are the configured control probes and each region's connection, except for
 *        regions that others have lost too, or that were never reached.
 * Rules: a silent region gets no verdict while most canaries fail, or before it has had time to
 *        reconnect and respond.
 */
#include <string.h>

#include "farshore/core/views/view_topology.h"
#include "witness_impl.h"

bool witness_is_port_probe(const struct probe_row *row)
{
    return row->name != NULL &&
           strncmp(row->name, PORT_PROBE_PREFIX, strlen(PORT_PROBE_PREFIX)) == 0;
}

/* The number of the region's NATS ports, if all of them refuse connections; else 0. */
static uint32_t count_refusals(const struct model *model, uint32_t region)
{
    uint32_t refusals = 0;
    for (uint32_t i = 0; i < model->probe_count && model->regions[region].conn != CONN_UP; i++) {
        const struct probe_row *row = &model->probes[i];
        if (!witness_is_port_probe(row) || row->region != region) {
            continue;
        }
        if (row->result != PROBE_REFUSED ||
            !witness_is_within(model, witness_since_refill(model, row->mono_ns),
                               MISSES * NS_PER_S)) {
            return 0;
        }
        refusals++;
    }
    return refusals;
}

bool judge_is_refusing(const struct model *model, uint32_t region)
{
    return model->region_count == 1 && count_refusals(model, region) > 0;
}

/* The servers that no URL names could still be a quorum. */
bool judge_has_closed_ports(const struct model *model, uint32_t region)
{
    return 2 * count_refusals(model, region) > witness_replies(model, region, false).known;
}

bool witness_confirms_from_outside(const struct model *model, uint32_t region,
                                   const struct witness *witnesses, size_t count)
{
    const struct replies servers = witness_replies(model, region, false);
    for (size_t i = 0; i < count; i++) {
        if (witnesses[i].kind == WITNESS_PROBE && witnesses[i].class == CLASS_C &&
            witnesses[i].says == SAYS_SILENT) {
            return true;
        }
    }
    return judge_has_closed_ports(model, region) ||
           (servers.known > 0 && servers.gone == servers.known);
}

static void set_canary(const struct model *model, uint32_t region, struct witness *out)
{
    const struct region_row *row = &model->regions[region];
    struct replies received = witness_replies(model, region, true);
    /* Shorter than a region's freshness limit, so that a canary stops counting as up first. */
    int64_t young_ns = model->interval_ns * 3 / 2;
    out->sample_mono_ns = received.newest_mono_ns;
    out->life_mono_ns = received.newest_mono_ns;
    if (witness_is_login_wrong(row)) {
        return; /* a login that gets no responses is useless as a canary */
    }
    if (row->conn != CONN_UP) {
        /* A region that was never reached is not a canary yet. */
        out->says = row->conn_mono_ns != NEVER ? SAYS_SILENT : SAYS_NOTHING;
    } else if (witness_is_within(model, received.newest_mono_ns, young_ns) ||
               witness_is_within(model, row->conn_mono_ns, young_ns)) {
        out->says = SAYS_UP;
    } else {
        bool is_silent =
            !witness_is_within(model, received.newest_mono_ns, witness_fresh_ns(model)) &&
            !witness_is_refilling(model);
        out->says = is_silent ? SAYS_SILENT : SAYS_NOTHING;
    }
}

size_t witness_controls(const struct model *model, uint32_t except,
                        struct witness out[CONTROLS_MOST])
{
    size_t count = 0;
    for (uint32_t i = 0; i < model->probe_count && count < CONTROLS_MOST / 2; i++) {
        if (model->probes[i].region == ROW_NONE) {
            struct witness *witness =
                witness_add(out, &count, CONTROLS_MOST, WITNESS_CONTROL, CLASS_CONTROL, ROW_NONE);
            witness->index = i;
            witness_set_probe(model, &model->probes[i], witness);
        }
    }
    for (uint32_t i = 0; i < model->region_count && count < CONTROLS_MOST; i++) {
        const struct region_row *row = &model->regions[i];
        /* A region that others have lost too proves nothing about our link. */
        if (i != except && witness_is_direct(row) && !row->said.is_downable) {
            set_canary(model, i,
                       witness_add(out, &count, CONTROLS_MOST, WITNESS_CANARY, CLASS_CONTROL, i));
        }
    }
    return count;
}

struct canaries {
    uint32_t up, failing;
};

static struct canaries count_canaries(const struct witness *controls, size_t count)
{
    struct canaries counted = {0};
    for (size_t i = 0; i < count; i++) {
        counted.up += controls[i].says == SAYS_UP || controls[i].says == SAYS_SICK ? 1 : 0;
        counted.failing += controls[i].says == SAYS_SILENT ? 1 : 0;
    }
    return counted;
}

/* True if the canary is a failed connection to a region that may itself be down. */
static bool is_excused(const struct model *model, const struct witness *control)
{
    if (control->kind != WITNESS_CANARY || control->says != SAYS_SILENT) {
        return false;
    }
    enum verdict verdict = model->regions[control->source].verdict;
    return verdict == VERDICT_SUSPECT || verdict == VERDICT_DOWN || verdict == VERDICT_RETIRED;
}

size_t witness_link_controls(const struct model *model, struct witness out[CONTROLS_MOST])
{
    size_t count = witness_controls(model, ROW_NONE, out);
    size_t kept = 0;
    if (count_canaries(out, count).up == 0) {
        return count;
    }
    for (size_t i = 0; i < count; i++) {
        if (!is_excused(model, &out[i])) {
            out[kept++] = out[i];
        }
    }
    return kept;
}

static bool has_recent_response(const struct model *model)
{
    return witness_is_within(model, witness_since_refill(model, model->last_answer_mono_ns),
                             model->interval_ns * 3 / 2);
}

bool witness_is_relayed(const struct model *model, const struct region_row *row)
{
    if (!row->is_configured || witness_is_direct(row)) {
        return false;
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *relay = &model->regions[i];
        if (relay->conn == CONN_UP && judge_answers(model, i) &&
            !witness_is_within(model, relay->conn_mono_ns, witness_fresh_ns(model))) {
            return true;
        }
    }
    return false;
}

bool witness_has_left(const struct model *model, uint32_t region)
{
    struct replies received = witness_replies(model, region, false);
    return received.known > 0 && received.gone == received.known;
}

bool witness_is_blind(const struct model *model, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    int64_t since_ns = model->hearing_mono_ns;
    if (witness_is_refilling(model)) {
        since_ns = model->refill_mono_ns > since_ns ? model->refill_mono_ns : since_ns;
    }
    if (since_ns != NEVER && model_age(model, since_ns) <= MISSES * model->interval_ns &&
        witness_replies(model, region, witness_is_direct(row)).newest_mono_ns < since_ns) {
        return true; /* not all could have connected and answered yet */
    }
    struct witness controls[CONTROLS_MOST];
    size_t count = witness_controls(model, region, controls);
    struct canaries counted = count_canaries(controls, count);
    if (counted.up + counted.failing == 0) {
        /* Without canaries, total silence means blind, unless the servers announced a shutdown. */
        return model->last_answer_mono_ns != NEVER && !has_recent_response(model) &&
               !witness_has_left(model, region);
    }
    return counted.failing > counted.up;
}

static bool is_any_connected(const struct model *model)
{
    uint32_t configured = 0;
    for (uint32_t i = 0; i < model->region_count; i++) {
        configured += model->regions[i].is_configured ? 1 : 0;
        if (model->regions[i].conn == CONN_UP) {
            return true;
        }
    }
    return configured == 0;
}

/* True if no region accepts the login. While some are only silent, one may still accept it. */
static bool is_locked_out(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (witness_is_direct(&model->regions[i]) &&
            witness_login_fault(&model->regions[i]) == NULL) {
            return false;
        }
    }
    return witness_is_any_login_refused(model);
}

enum verdict witness_own_link(const struct model *model)
{
    struct witness controls[CONTROLS_MOST];
    size_t count = witness_link_controls(model, controls);
    struct canaries counted = count_canaries(controls, count);
    bool had_response = model->last_answer_mono_ns != NEVER;
    if (had_response && is_locked_out(model)) {
        return VERDICT_BLIND;
    }
    if (counted.up == 0 && ((had_response && judge_is_refusing(model, 0)) ||
                            (!has_recent_response(model) && witness_is_any_login_refused(model)))) {
        return VERDICT_OK; /* a refusal is a response */
    }
    if (counted.up == 0 && !has_recent_response(model)) {
        bool is_blind = had_response || counted.failing > 0;
        return is_blind ? VERDICT_BLIND : VERDICT_UNKNOWN;
    }
    if (counted.up == 0 && counted.failing == 0) {
        return VERDICT_UNKNOWN;
    }
    return counted.failing > 0 || !is_any_connected(model) ? VERDICT_DEGRADED : VERDICT_OK;
}

bool witness_is_draining(const struct model *model, uint32_t region)
{
    struct witness witnesses[WITNESSES_MOST];
    const struct region_row *row = &model->regions[region];
    bool is_unreachable = row->verdict == VERDICT_UNREACHABLE && !row->was_apart;
    size_t count = is_unreachable ? witness_collect(model, region, witnesses) : 0;
    for (size_t i = 0; i < count; i++) {
        if (witnesses[i].kind == WITNESS_PEERS && witnesses[i].of > 0 && witnesses[i].count == 0) {
            return true;
        }
    }
    return false;
}

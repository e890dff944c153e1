/*
 * witness_link.c - one region's witnesses of another: its gateways, mirrors and meta leader.
 *
 * Rules: see witness.c. A returning region's gateways connect a moment after its servers respond. A
 *        broken link counts against one end only while the region at the other end is healthy.
 */
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "witness_impl.h"

static bool has_just_returned(const struct model *model, uint32_t region)
{
    return model_age(model, model->regions[region].back_mono_ns) < RETURN_NS;
}

static struct witness *add_witness(struct witness *out, size_t *count, enum witness_kind kind,
                                   const struct model *model, uint32_t source)
{
    bool is_third = model->regions[source].role == ROLE_ARBITER;
    return witness_add(out, count, WITNESSES_MOST, kind, is_third ? CLASS_C : CLASS_B, source);
}

/* ---- the region's own gateways ---- */

/* True if a link to a healthy region has been broken for longer than a response takes. That region
 * must have responded since, because a failing region is silent before it is SUSPECT. */
static bool is_trouble(const struct model *model, const struct link_row *link, uint32_t other)
{
    const struct region_row *row = &model->regions[other];
    bool is_broken = link->state == LINK_DOWN || link->state == LINK_DEGRADED;
    return is_broken && !judge_is_suspect(model, row) && judge_answers(model, other) &&
           row->last_mono_ns >= link->since.mono_ns + model->interval_ns / 2 &&
           model_age(model, link->since.mono_ns) > model->interval_ns / 2 * 3 &&
           !has_just_returned(model, other);
}

size_t witness_link_out(const struct model *model, uint32_t region, struct witness *out,
                        size_t count)
{
    for (uint32_t i = 0; i < model->link_count; i++) {
        const struct link_row *link = &model->links[i];
        if (link->from != region || !is_trouble(model, link, link->to) ||
            has_just_returned(model, region)) {
            continue;
        }
        struct witness *witness = add_witness(out, &count, WITNESS_LINK_OUT, model, link->to);
        if (witness != NULL) {
            witness->class = CLASS_A;
            witness->says = SAYS_SICK;
            witness->sample_mono_ns = model->regions[region].last_mono_ns;
        }
    }
    return count;
}

/* ---- gateways of another region to it ---- */

struct outbounds {
    int64_t sample_mono_ns, received_mono_ns;
    int64_t after_mono_ns; /* the last traffic came between this and received_mono_ns */
    uint32_t up, of;
};

static struct outbounds read_outbounds(const struct model *model, uint32_t region, uint32_t other)
{
    struct outbounds received = {
        .sample_mono_ns = NEVER, .received_mono_ns = NEVER, .after_mono_ns = NEVER};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != other || row->state != SERVER_UP) {
            continue;
        }
        received.of++;
        received.sample_mono_ns = wide_later(received.sample_mono_ns, row->gateways_mono_ns);
        for (uint32_t g = 0; g < row->gateway_count; g++) {
            const struct gateway_row *gateway = &row->gateways[g];
            if (gateway->remote == region) {
                received.up += gateway->is_up ? 1 : 0;
                received.received_mono_ns =
                    wide_later(received.received_mono_ns, gateway->received_mono_ns);
                received.after_mono_ns =
                    wide_later(received.after_mono_ns,
                               gateway->received_mono_ns == NEVER
                                   ? NEVER
                                   : gateway->received_mono_ns - gateway->received_span_ns);
            }
        }
    }
    return received;
}

int64_t judge_back_ns(const struct model *model, uint32_t home, uint32_t other)
{
    const struct link_row *links[] = {model_find_link(model, home, other),
                                      model_find_link(model, other, home)};
    int64_t back_mono_ns = home != ROW_NONE ? model->regions[home].back_mono_ns : NEVER;
    for (size_t i = 0; i < 2; i++) {
        if (links[i] != NULL) {
            back_mono_ns = wide_later(back_mono_ns, links[i]->healed_mono_ns);
        }
    }
    return back_mono_ns;
}

bool judge_is_link_quiet(const struct model *model, uint32_t home, uint32_t other)
{
    struct outbounds received = read_outbounds(model, home, other);
    bool is_sampled = received.of > 0 && received.sample_mono_ns != NEVER &&
                      model_age(model, received.sample_mono_ns) <= MISSES * model->interval_ns;
    if (!is_sampled) {
        return false;
    }
    int64_t since_ns =
        wide_later(judge_back_ns(model, home, other), model->regions[other].back_mono_ns);
    return received.received_mono_ns > since_ns &&
           model_age(model, received.received_mono_ns) > witness_fresh_ns(model);
}

static void set_gateway(const struct model *model, const struct link_row *link, struct witness *out)
{
    struct outbounds received = read_outbounds(model, link->to, link->from);
    bool is_refilled =
        model->refill_mono_ns == NEVER || received.sample_mono_ns >= model->refill_mono_ns;
    out->count = received.up;
    out->of = received.of;
    out->sample_mono_ns = received.sample_mono_ns;
    out->life_mono_ns = received.received_mono_ns;
    out->life_span_ns =
        received.received_mono_ns == NEVER ? 0 : received.received_mono_ns - received.after_mono_ns;
    if (!is_refilled || received.sample_mono_ns == NEVER) {
        return;
    }
    bool is_reconnecting =
        has_just_returned(model, link->from) || has_just_returned(model, link->to);
    bool has_responded = received.received_mono_ns != NEVER &&
                         model_age(model, received.received_mono_ns) <= witness_fresh_ns(model);
    switch (link->state) {
    case LINK_UP:
        out->says = has_responded ? SAYS_UP : SAYS_NOTHING;
        break;
    case LINK_DEGRADED:
        out->says =
            model_age(model, link->since.mono_ns) > 2 * model->interval_ns && !is_reconnecting
                ? SAYS_SICK
            : has_responded ? SAYS_UP
                            : SAYS_NOTHING;
        break;
    case LINK_DOWN:
        out->says = is_reconnecting ? SAYS_NOTHING : SAYS_SILENT;
        break;
    case LINK_UNKNOWN:
        break;
    }
}

/* ---- mirrors ---- */

/* Mirrors that wait for their next retry say nothing about their origins' region. */
static bool are_mirrors_asleep(const struct model *model, uint32_t region, uint32_t other)
{
    bool is_any_asleep = false;
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        const struct mirror_row *row = &model->mirrors[i];
        if (row->is_gone || model->streams[row->stream].traits.is_queue_copy ||
            model->streams[row->stream].region != other ||
            model->streams[row->origin].region != region) {
            continue;
        }
        if (row->state == MIRROR_STALLED || row->state == MIRROR_LAST_KNOWN) {
            return false;
        }
        is_any_asleep = is_any_asleep || row->state == MIRROR_ASLEEP;
    }
    return is_any_asleep;
}

static void set_mirrors(const struct model *model, uint32_t region, uint32_t other,
                        struct witness *out)
{
    const struct contact *contact = &model->contacts[other][region];
    int64_t fresh_ns = MISSES * judge_streams_interval(model, other);
    int64_t back_mono_ns = judge_back_ns(model, region, other);
    out->sample_mono_ns = contact->report_mono_ns;
    out->life_mono_ns = contact->contact_mono_ns;
    bool is_before =
        model->refill_mono_ns != NEVER && contact->report_mono_ns < model->refill_mono_ns;
    if (is_before || model_age(model, contact->report_mono_ns) > fresh_ns) {
        return;
    }
    bool is_in_contact = contact->contact_mono_ns != NEVER &&
                         contact->report_mono_ns - contact->contact_mono_ns <= CONTACT_STALLED_NS;
    bool is_asleep = model_age(model, back_mono_ns) < ASLEEP_NS &&
                     contact->contact_mono_ns < back_mono_ns &&
                     !judge_is_link_quiet(model, region, other);
    out->says = is_in_contact                                           ? SAYS_UP
                : is_asleep || are_mirrors_asleep(model, region, other) ? SAYS_NOTHING
                                                                        : SAYS_SILENT;
}

/* ---- the meta leader ---- */

static void set_peers(const struct model *model, const struct peer_reports *received,
                      struct witness *out)
{
    out->count = received->alive;
    out->of = received->known;
    out->sample_mono_ns = received->claim_mono_ns;
    out->life_mono_ns = received->newest_mono_ns;
    bool is_before =
        model->refill_mono_ns != NEVER && received->claim_mono_ns < model->refill_mono_ns;
    if (!is_before) {
        out->says = received->alive > 0 ? SAYS_UP : received->is_young ? SAYS_NOTHING : SAYS_SILENT;
    }
}

/* Once the gateway is down, earlier contacts of mirrors and the meta leader do not count. */
static void discard_old_contacts(const struct model *model, uint32_t region, uint32_t other,
                                 struct witness *out, size_t count)
{
    const struct link_row *link = model_find_link(model, other, region);
    for (size_t i = 0; i < count; i++) {
        bool is_old = link != NULL && out[i].life_mono_ns <= link->since.mono_ns;
        if (out[0].kind == WITNESS_GATEWAY && out[0].says == SAYS_SILENT && is_old &&
            out[i].says == SAYS_UP) {
            out[i].says = SAYS_NOTHING;
        }
    }
}

size_t witness_testimony(const struct model *model, uint32_t region, uint32_t other,
                         struct witness *out, size_t count)
{
    size_t first = count;
    const struct link_row *link = model_find_link(model, other, region);
    struct peer_reports received;
    bool can_testify = judge_answers(model, other) &&
                       !judge_is_suspect(model, &model->regions[other]) &&
                       !witness_has_only_silent_streams(model, region) &&
                       !(witness_is_refilling(model) &&
                         model->regions[other].last_mono_ns < model->refill_mono_ns);
    if (link != NULL) {
        struct witness *witness = add_witness(out, &count, WITNESS_GATEWAY, model, other);
        if (witness != NULL && can_testify) {
            set_gateway(model, link, witness);
        }
    }
    const struct reach_row *reach = model_find_reach(model, region, other);
    if (reach != NULL) {
        struct witness *witness = add_witness(out, &count, WITNESS_REACH, model, other);
        if (witness != NULL && can_testify) {
            witness_set_reach(model, reach, witness);
        }
    }
    if (other < CONTACT_REGIONS && region < CONTACT_REGIONS &&
        model->contacts[other][region].report_mono_ns != NEVER) {
        struct witness *witness = add_witness(out, &count, WITNESS_MIRRORS, model, other);
        if (witness != NULL && can_testify) {
            set_mirrors(model, region, other, witness);
        }
    }
    if (can_testify && judge_peers_of(model, region, &received) &&
        received.leader_region == other) {
        struct witness *witness = add_witness(out, &count, WITNESS_PEERS, model, other);
        if (witness != NULL) {
            set_peers(model, &received, witness);
        }
    }
    discard_old_contacts(model, region, other, out + first, count - first);
    return count;
}

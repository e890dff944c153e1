/*
 * quorum_advice.c - one line of advice about the meta group's quorum.
 *
 * Why:   nothing can be promoted without the quorum, and two equal regions lose it if either fails.
 *        The operator must know that before an incident, and during one whether a rescue is
 *        possible.
 * Rules: report the worst known state: quorum lost, quorum would be lost with a region, leader in
 *        the primary, healthy. A leader that only followers report is not trusted.
 * See:   judge_meta.c; tests/unit/core/advice/test_advice.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/model/wiring.h"
#include "core/util/line.h"
#include "core/util/versions.h"
#include "farshore/base/number.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_rescue.h"

static const char *rescue_text(enum tri has_rescue)
{
    switch (has_rescue) {
    case TRI_YES:
        return "`farshore plan rescue` can restore it";
    case TRI_NO:
        return "no rescue before 2.15";
    case TRI_UNKNOWN:
        return "unknown whether a rescue is possible";
    }
    return "";
}

static uint32_t peers_in(const struct model *model, uint32_t region)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        count += row->name != NULL && row->region == region && row->has_jetstream &&
                         judge_is_member(model, i) != TRI_NO
                     ? 1
                     : 0;
    }
    return count;
}

/* True if all peers are split equally between two regions. Such a deployment needs an arbiter. */
static bool is_two_equal(const struct model *model)
{
    uint32_t with_peers = 0;
    uint32_t first = 0;
    bool is_equal = true;
    for (uint32_t i = 0; i < model->region_count; i++) {
        uint32_t peers = peers_in(model, i);
        if (peers > 0) {
            is_equal = is_equal && (with_peers == 0 || peers == first);
            first = with_peers == 0 ? peers : first;
            with_peers++;
        }
    }
    return with_peers == 2 && is_equal;
}

static const char *named_by_followers(const struct model *model)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name != NULL && row->state == SERVER_UP && row->meta_leader != NULL) {
            return row->meta_leader;
        }
    }
    return NULL;
}

static void report_lost(const struct model *model, struct quorum_advice *out)
{
    const struct meta_state *meta = &model->meta;
    out->severity = SEV_CRIT;
    line_set(out->text, sizeof(out->text), "no quorum: ");
    line_count(out->text, sizeof(out->text), meta->alive);
    line_add(out->text, sizeof(out->text), " of ");
    line_count(out->text, sizeof(out->text), meta->size);
    line_add(out->text, sizeof(out->text), " peers up, ");
    line_count(out->text, sizeof(out->text), meta->quorum);
    line_add(out->text, sizeof(out->text), " needed; ");
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (judge_has_only_empty_logs(model, i)) {
            LINE_ADD(out->text, sizeof(out->text), "those in ", model->regions[i].name,
                     " cannot vote with an empty meta log; ");
        }
    }
    line_add(out->text, sizeof(out->text), rescue_text(out->has_rescue));
}

static bool report_rescue(const struct model *model, struct quorum_advice *out)
{
    struct rescue_view rescue;
    char end[RESCUE_TIME_BYTES];
    view_rescue(model, &rescue);
    if (rescue.is_needed) {
        out->severity = rescue.is_alarm ? SEV_CRIT : SEV_INFO;
        LINE_ADD(out->text, sizeof(out->text), "the quorum depends on a rescue, which ends ",
                 rescue_print_end(end, &rescue));
    }
    return rescue.is_needed;
}

/* Report regions whose loss would break the quorum. True if there are any, or it is unknown. */
static bool report_fragile(const struct model *model, struct quorum_advice *out)
{
    bool is_any = false;
    bool is_all_known = true;
    for (uint32_t i = 0; i < model->region_count; i++) {
        enum tri survives = judge_survives(model, i);
        is_all_known = is_all_known && survives != TRI_UNKNOWN;
        if (survives == TRI_NO) {
            line_add(out->text, sizeof(out->text),
                     is_any ? ", " : "quorum would not survive losing ");
            line_add(out->text, sizeof(out->text), model->regions[i].name);
            is_any = true;
        }
    }
    if (is_any && wiring_is_stretched(model)) {
        out->severity = SEV_WARN;
    } else if (is_any && two_regions_are_accepted(model)) {
        out->severity = SEV_INFO;
        LINE_ADD(out->text, sizeof(out->text), "; accepted: ", two_regions_reason(model));
    } else if (is_any && server_find_removed(model) != ROW_NONE &&
               model->meta.alive == model->meta.quorum) {
        out->severity = SEV_WARN;
        line_add(out->text, sizeof(out->text), ", or any one of its servers");
    } else if (is_any) {
        out->severity = SEV_WARN;
        line_add(out->text, sizeof(out->text),
                 is_two_equal(model) && two_regions_reason(model) == NULL
                     ? ": add an arbiter, keep the leader out of the primary; "
                     : "; ");
        line_add(out->text, sizeof(out->text), rescue_text(out->has_rescue));
    } else if (!is_all_known) {
        out->severity = SEV_UNKNOWN;
        line_set(out->text, sizeof(out->text),
                 "unknown whether the quorum survives losing a region");
    }
    return is_any || !is_all_known;
}

void view_quorum_advice(const struct model *model, struct quorum_advice *out)
{
    const struct meta_state *meta = &model->meta;
    memset(out, 0, sizeof(*out));
    out->severity = SEV_UNKNOWN;
    out->has_rescue = versions_all_from(model, ROW_NONE, 2, 15, 0);
    if (!model_has_system_account(model)) {
        out->severity = meta->has_quorum == TRI_NO ? SEV_CRIT : SEV_INFO;
        line_set(out->text, sizeof(out->text),
                 meta->has_quorum == TRI_YES  ? "the meta leader responds"
                 : meta->has_quorum == TRI_NO ? "JetStream has no meta leader"
                                              : "the meta leader does not respond");
        line_add(out->text, sizeof(out->text), "; its peers are " NO_SYSTEM_ACCOUNT_TEXT);
        return;
    }
    if (meta->has_quorum == TRI_NO) {
        report_lost(model, out);
        return;
    }
    if (view_has_mixed_domains(model)) {
        out->severity = SEV_WARN;
        line_set(out->text, sizeof(out->text), MIXED_DOMAINS_CAUSE ": " MIXED_DOMAINS_FIX);
        return;
    }
    struct meta_view view;
    view_meta(model, &view);
    if (view.is_absent || (meta->has_quorum == TRI_YES &&
                           (wiring_is_single(model) || wiring_has_several_jetstreams(model)))) {
        out->severity = SEV_OK;
        line_set(out->text, sizeof(out->text),
                 view.is_absent            ? "a single server needs no quorum"
                 : wiring_is_single(model) ? "the quorum is held; there is no standby"
                                           : "each JetStream domain has its own quorum");
        return;
    }
    if (meta->has_quorum == TRI_UNKNOWN) {
        const char *stale = meta->leader == ROW_NONE ? named_by_followers(model) : NULL;
        line_set(out->text, sizeof(out->text), meta->size > 0 ? "quorum unknown" : "");
        if (stale != NULL && meta->size > 0) {
            line_add(out->text, sizeof(out->text), ": leader ");
            line_add(out->text, sizeof(out->text), stale);
            line_add(out->text, sizeof(out->text), " is reported only by followers");
        }
        return;
    }
    if (report_rescue(model, out) || report_fragile(model, out)) {
        return;
    }
    uint32_t primary = model_roles(model).primary;
    bool is_exposed = primary != ROW_NONE && meta->leader != ROW_NONE &&
                      model->servers[meta->leader].region == primary;
    out->severity = is_exposed ? SEV_INFO : SEV_OK;
    line_set(out->text, sizeof(out->text), "quorum survives losing any region");
    if (is_exposed) {
        line_add(out->text, sizeof(out->text), "; the meta leader is in the primary, ");
        line_add(out->text, sizeof(out->text), model->regions[primary].name);
    }
}

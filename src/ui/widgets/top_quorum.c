/*
 * top_quorum.c - the JetStream quorum in one line, below the regions.
 *
 * Rules: a pure function of struct top_facts. A warning stays, also while every region is OK.
 * See:   tests/unit/ui/widgets/test_evidence.c
 */
#include "top.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

/* "JetStream quorum 4/7: held", and in a narrow line "quorum 4/7: held". */
static void state_segment(const struct meta_view *meta, struct segment *out)
{
    bool has_counts = meta->size.trust != TRUST_UNKNOWN && meta->alive.trust != TRUST_UNKNOWN;
    char counts[64] = "";
    char text[SEGMENT_BYTES];

    if (has_counts) {
        bool is_exact = meta->size.trust == TRUST_OK && meta->alive.trust == TRUST_OK;
        (void)snprintf(counts, sizeof(counts), " %s%lld/%lld", is_exact ? "" : "about ",
                       (long long)meta->alive.number, (long long)meta->size.number);
    }
    (void)snprintf(text, sizeof(text), "JetStream quorum%s: %s", counts,
                   meta->has_quorum == TRI_YES  ? "held"
                   : meta->has_quorum == TRI_NO ? "LOST"
                                                : "unknown");
    segment_set(out,
                meta->has_quorum == TRI_YES  ? ROLE_OK
                : meta->has_quorum == TRI_NO ? ROLE_CRIT
                                             : ROLE_UNKNOWN,
                0, text);
    segment_set_brief(out, 3, strchr(text, ' ') + 1);
}

/* Which failures the quorum would not survive, or why the topology allows no failover. */
static void outlook_segment(const struct top_facts *facts, struct segment *out)
{
    const struct meta_view *meta = &facts->meta;
    bool has_counts = meta->alive.trust == TRUST_OK && meta->quorum.trust == TRUST_OK;
    char text[SEGMENT_BYTES];

    segment_set(out, ROLE_TEXT, 4, "");
    if (meta->has_quorum == TRI_NO && meta->quorum.trust != TRUST_UNKNOWN) {
        (void)snprintf(text, sizeof(text), "%lld servers needed", (long long)meta->quorum.number);
        segment_set(out, ROLE_CRIT, 2, text);
    } else if (facts->topology == TOPOLOGY_SINGLE_CLUSTER) {
        segment_set(out, ROLE_TEXT, 2, "single cluster: no standby");
    } else if (facts->has_domains) {
        segment_set(out, ROLE_TEXT, 2,
                    facts->can_fail_over ? "joined by leaf nodes" : "leaf nodes: no failover");
    } else if (meta->has_quorum != TRI_YES) {
        return;
    } else if (facts->rescue.is_needed) {
        char end[RESCUE_TIME_BYTES];
        (void)snprintf(text, sizeof(text), "its rescue ends %s",
                       rescue_print_end(end, &facts->rescue));
        segment_set(out, facts->rescue.is_alarm ? ROLE_CRIT : ROLE_TEXT, 1, text);
    } else if (facts->is_fatal_accepted) {
        segment_set(out, ROLE_TEXT, 4, "two regions, as accepted");
    } else if (has_counts && meta->alive.number == meta->quorum.number) {
        segment_set(out, ROLE_WARN, 1, "no further server may fail");
    } else if (facts->fatal[0] != '\0') {
        (void)snprintf(text, sizeof(text), "would NOT survive losing %s", facts->fatal);
        segment_set(out, ROLE_WARN, 1, text);
    } else if (facts->is_survival_known) {
        segment_set(out, ROLE_TEXT, 4, "survives the loss of any one region");
    } else {
        segment_set(out, ROLE_UNKNOWN, 4, "unknown whether it survives a region's loss");
    }
}

void top_quorum_segments(const struct top_facts *facts, struct segment out[QUORUM_SEGMENTS])
{
    const struct meta_view *meta = &facts->meta;
    char text[SEGMENT_BYTES];

    state_segment(meta, &out[0]);
    outlook_segment(facts, &out[1]);
    segment_set(&out[2], ROLE_DIM, 8, "");
    if (facts->topology == TOPOLOGY_ACCOUNT_ONLY) {
        segment_set(&out[0], role_of_severity(facts->advice.severity), 0, facts->advice.text);
        text_copy(text, sizeof(text), facts->advice.text);
        text[strcspn(text, ";")] = '\0';
        segment_set_brief(&out[0], 3, text);
        out[1].text[0] = '\0';
    } else if (meta->is_absent || (facts->has_domains && meta->has_quorum == TRI_YES)) {
        segment_set(&out[0], ROLE_TEXT, 3, facts->advice.text);
    } else if (meta->leader != NULL || meta->last_leader != NULL) {
        (void)snprintf(out[2].text, sizeof(out[2].text), "meta leader %s%.60s",
                       meta->leader != NULL ? "" : "was ",
                       meta->leader != NULL ? meta->leader : meta->last_leader);
    }
}

/*
 * situations.c - views as the core would fill them in, one set a situation.
 */
#include "situations.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

static void witness(struct evidence *out, const char *name, enum witness_class class,
                    enum witness_says says, int64_t age_s, const char *detail)
{
    struct witness_view *row = &out->witnesses[out->count++];

    (void)snprintf(row->id, sizeof(row->id), "W%zu", out->count);
    text_copy(row->name, sizeof(row->name), name);
    text_copy(row->detail, sizeof(row->detail), detail);
    row->class = class;
    row->says = says;
    row->age_ns = age_s < 0 ? -1 : age_s * NS_PER_S;
    row->life_age_ns = says == SAYS_UP        ? age_s * NS_PER_S
                       : says == SAYS_NOTHING ? -1
                                              : 38 * NS_PER_S;
}

static void control(struct own_evidence *out, const char *name, enum witness_says says,
                    const char *detail)
{
    struct witness_view *row = &out->controls[out->count++];

    (void)snprintf(row->id, sizeof(row->id), "C%zu", out->count);
    text_copy(row->name, sizeof(row->name), name);
    text_copy(row->detail, sizeof(row->detail), detail);
    row->class = CLASS_CONTROL;
    row->says = says;
    row->age_ns = NS_PER_S;
    row->life_age_ns = says == SAYS_UP ? NS_PER_S : -1;
}

/* Every witness of rg1 says the same, but the third party: as `last` has it. */
static void witnesses(struct evidence *out, enum witness_says own, enum witness_says others,
                      enum witness_says last)
{
    bool is_lost = own == SAYS_SILENT;
    bool is_gone = others == SAYS_SILENT;

    witness(out, "connection rg1", CLASS_A, own, 1, is_lost ? "tcp timeout" : "up, 2.1ms");
    witness(out, "servers rg1", CLASS_A, own, 1, is_lost ? "0 of 3 answer" : "3 of 3 answer");
    witness(out, "gateway rg2->rg1", CLASS_B, others, 2,
            is_gone ? "no outbound for 38s" : "3 of 3");
    witness(out, "mirrors in rg2", CLASS_B, others, 2, is_gone ? "last active 41s ago" : "active");
    witness(out, "gateway rg3->rg1", CLASS_C, others, 3,
            is_gone ? "no outbound for 37s" : "1 of 1");
    witness(out, "probe lb from eu", CLASS_C, last, 4, last == SAYS_UP ? "200" : "timeout");
}

static void conclude(struct situation_views *out, enum verdict verdict, int64_t for_s,
                     const char *reason, enum confidence confidence, uint32_t agree)
{
    struct region_view *region = &out->top.troubled[0];

    *region = (struct region_view){.name = "rg1",
                                   .role = ROLE_PRIMARY,
                                   .is_configured = true,
                                   .verdict = verdict,
                                   .for_ns = for_s * NS_PER_S,
                                   .conn = CONN_UP,
                                   .via = "rg1"};
    text_copy(region->reason, sizeof(region->reason), reason);
    out->top.verdict = (struct verdict_view){.confidence = confidence,
                                             .agree = agree,
                                             .of = (uint32_t)out->evidence.count,
                                             .hold_left_ns = -1,
                                             .clear_left_ns = -1,
                                             .silent_ns = -1};
    out->top.trouble = verdict == VERDICT_OK ? 0 : 1;
}

static void step(struct situation_views *out, enum next_kind kind, enum severity severity,
                 const char *text, const char *cost, int64_t left_s)
{
    struct next_view *row = &out->top.step;

    row->kind = kind;
    row->severity = severity;
    row->region = kind == NEXT_NOTHING ? NULL : "rg1";
    row->left_ns = left_s < 0 ? -1 : left_s * NS_PER_S;
    text_copy(row->text, sizeof(row->text), text);
    text_copy(row->cost, sizeof(row->cost), cost);
}

static void lose(struct situation_views *out, uint32_t unknown, int64_t growing)
{
    out->top.has_loss = true;
    out->top.loss = (struct total_loss_view){.mirrors = 12,
                                             .unknown = unknown,
                                             .low = 1204,
                                             .high = 1814,
                                             .growing_per_s = growing,
                                             .sample_age_ns = 38 * NS_PER_S,
                                             .rpo_ns = 2900 * NS_PER_MS};
}

static void base(struct situation_views *out)
{
    static const struct value seven = {.number = 7, .trust = TRUST_OK};

    memset(out, 0, sizeof(*out));
    out->top.own_link = VERDICT_OK;
    out->top.connections_up = out->top.connections = 3;
    out->top.regions = 3;
    out->top.healthy_for_ns = 75 * NS_PER_S;
    out->top.meta = (struct meta_view){.leader = "rg2-n1",
                                       .leader_region = "rg2",
                                       .size = seven,
                                       .alive = seven,
                                       .quorum = {.number = 4, .trust = TRUST_OK},
                                       .has_quorum = TRI_YES};
    out->top.is_survival_known = true;
    control(&out->own, "control dns1", SAYS_UP, "9ms");
    control(&out->own, "connection rg2", SAYS_UP, "2.1ms");
    out->write = (struct write_view){.via = "rg2",
                                     .subject = "agentese.farshore-probe",
                                     .result = WRITE_TAKEN,
                                     .stream = "AGENTESE",
                                     .code = 10071,
                                     .rtt_ns = 2100 * NS_PER_US,
                                     .age_ns = NS_PER_S,
                                     .trust = TRUST_OK};
}

static void make_silent(struct situation_views *out, enum situation situation)
{
    bool is_down = situation != SITUATION_SUSPECT;
    struct verdict_view *verdict = &out->top.verdict;

    witnesses(&out->evidence, SAYS_SILENT, SAYS_SILENT, is_down ? SAYS_UP : SAYS_SILENT);
    out->top.fatal[0] = '\0';
    (void)strcpy(out->top.fatal, "rg2, rg3");
    out->top.meta.alive.number = 4;
    if (!is_down) {
        conclude(out, VERDICT_SUSPECT, 3, "our connection broke; 2/2 other regions have no gateway",
                 CONFIDENCE_MEDIUM, 6);
        verdict->hold_left_ns = 7 * NS_PER_S - NS_PER_MS;
        (void)strcpy(verdict->change, "DOWN in 7.0s without a sign of life");
        step(out, NEXT_WAIT, SEV_WARN, "wait 7 s for the hold: rg1 may come back", "", 7);
        lose(out, 0, 320);
        return;
    }
    conclude(out, VERDICT_DOWN, 38, "our connection broke; 2/2 other regions have no gateway",
             CONFIDENCE_MEDIUM, 5);
    verdict->silent_ns = 48 * NS_PER_S;
    out->evidence.witnesses[5].is_dissent = true;
    (void)strcpy(verdict->dissent, "W6");
    (void)strcpy(verdict->change, "any sign of life from it");
    step(out, NEXT_FENCE, SEV_CRIT, "fail over to rg2, or fence only",
         "a failover would lose 1,204-1,814 messages +320/s", 23);
    out->top.step.fence_at = strlen("fail over to rg2, or ");
    out->top.step.is_cost_loss = true;
    out->top.keys = (struct top_keys){.step = "[n]", .fence = "[F]", .arm = "[A]"};
    out->evidence.fence = (struct fence_view){FENCE_OPEN, 23 * NS_PER_S};
    lose(out, situation == SITUATION_TWO_DOWN ? 2 : 0, 320);
    if (situation == SITUATION_TWO_DOWN) {
        out->top.trouble = 3;
        out->top.troubled[1] = out->top.troubled[0];
        out->top.troubled[1].name = "rg3";
        out->top.troubled[2] = out->top.troubled[0];
        out->top.troubled[2].name = "rg2";
        out->top.troubled[2].verdict = VERDICT_DEGRADED;
        out->top.meta.has_quorum = TRI_NO;
    }
}

static void make_other(struct situation_views *out, enum situation situation)
{
    struct verdict_view *verdict = &out->top.verdict;

    if (situation == SITUATION_UNREACHABLE) {
        witnesses(&out->evidence, SAYS_SILENT, SAYS_UP, SAYS_UP);
        conclude(out, VERDICT_UNREACHABLE, 12, "our connection broke; 2/2 other regions reach it",
                 CONFIDENCE_HIGH, 6);
        (void)strcpy(verdict->change, "an answer over our own connection");
        step(out, NEXT_RECONNECT, SEV_CRIT,
             "reconnect yourself: rg1 lives, only you do not reach it", "do not fail over", -1);
    } else if (situation == SITUATION_DEGRADED) {
        witnesses(&out->evidence, SAYS_UP, SAYS_UP, SAYS_SILENT);
        out->evidence.witnesses[5].says = SAYS_SICK;
        (void)strcpy(out->evidence.witnesses[5].detail, "503");
        conclude(out, VERDICT_DEGRADED, 61,
                 "3/3 servers answer; probe lb says http5xx: the application", CONFIDENCE_HIGH, 6);
        step(out, NEXT_WATCH, SEV_WARN, "look at the application of rg1: NATS is well there", "",
             -1);
    } else if (situation == SITUATION_BLIND) {
        out->own.count = 0;
        control(&out->own, "control dns1", SAYS_SILENT, "timeout");
        control(&out->own, "connection rg2", SAYS_SILENT, "lost: timeout");
        witnesses(&out->evidence, SAYS_SILENT, SAYS_NOTHING, SAYS_NOTHING);
        out->top.own_link = VERDICT_BLIND;
        conclude(out, VERDICT_BLIND, 5, "nothing answers: our own link", CONFIDENCE_NONE, 0);
        verdict->of = 0;
        out->top.trouble = 3;
        out->top.troubled[1] = out->top.troubled[2] = out->top.troubled[0];
        out->top.troubled[1].name = "rg2";
        out->top.troubled[2].name = "rg3";
        out->top.meta.has_quorum = TRI_UNKNOWN;
        out->top.meta.leader = NULL;
        out->top.meta.last_leader = "rg2-n1";
        out->top.is_survival_known = false;
        step(out, NEXT_RECONNECT, SEV_CRIT,
             "reconnect yourself: neither controls nor regions answer", "", -1);
        out->write.trust = TRUST_LAST_KNOWN;
        out->write.age_ns = 9 * NS_PER_S;
    } else {
        out->own.count = 0;
        out->top.own_link = VERDICT_UNKNOWN;
        out->top.connections_up = 0;
        conclude(out, VERDICT_UNKNOWN, 1, "no server has answered yet", CONFIDENCE_NONE, 0);
        out->top.meta = (struct meta_view){.has_quorum = TRI_UNKNOWN, .leader_age_ns = -1};
        out->top.meta.size.trust = out->top.meta.alive.trust = TRUST_UNKNOWN;
        out->top.meta.quorum.trust = TRUST_UNKNOWN;
        out->top.is_survival_known = false;
        out->top.has_loss = true;
        out->top.loss = (struct total_loss_view){
            .mirrors = 2, .unknown = 2, .high = -1, .sample_age_ns = -1, .rpo_ns = -1};
        step(out, NEXT_WAIT, SEV_UNKNOWN, "wait for samples", "", -1);
        out->write.trust = TRUST_UNKNOWN;
    }
}

void situation_make(enum situation situation, struct situation_views *out)
{
    static const char *const names[SITUATIONS] = {
        [SITUATION_WELL] = "well",
        [SITUATION_SUSPECT] = "suspect",
        [SITUATION_DOWN_WITH_DISSENT] = "down-with-dissent",
        [SITUATION_UNREACHABLE] = "unreachable",
        [SITUATION_BLIND] = "blind",
        [SITUATION_START] = "start",
        [SITUATION_TWO_DOWN] = "two-down",
        [SITUATION_DEGRADED] = "degraded",
    };

    base(out);
    out->name = names[situation];
    if (situation == SITUATION_WELL) {
        witnesses(&out->evidence, SAYS_UP, SAYS_UP, SAYS_UP);
        conclude(out, VERDICT_OK, 75, "3/3 servers answer", CONFIDENCE_HIGH, 6);
        step(out, NEXT_NOTHING, SEV_OK, "nothing: all is well", "", -1);
    } else if (situation == SITUATION_SUSPECT || situation == SITUATION_DOWN_WITH_DISSENT ||
               situation == SITUATION_TWO_DOWN) {
        make_silent(out, situation);
    } else {
        make_other(out, situation);
    }
    out->evidence.region = out->top.troubled[0];
    out->evidence.verdict = out->top.verdict;
    out->evidence.loss = out->top.loss;
    out->own.own_link = out->top.own_link;
    for (size_t i = 0; i < out->own.count; i++) {
        out->top.controls++;
        out->top.controls_up += out->own.controls[i].says == SAYS_UP ? 1 : 0;
    }
}

/*
 * status_prometheus_verdict.c - verdicts, witnesses, writes, loss and the next step as metrics.
 *
 * Rules: as in status_prometheus.c.
 */
#include "report/format/prometheus_out.h"
#include "status_verdict.h"

#include "farshore/core/advice.h"
#include "farshore/core/view_coverage.h"
#include "farshore/core/view_kept.h"
#include "farshore/core/view_moved.h"
#include "farshore/core/witness.h"

static struct prom_sample confidence_of(const struct verdict_view *row)
{
    return prom_count((int64_t)row->confidence);
}

static struct prom_sample agree_of(const struct verdict_view *row)
{
    return prom_count(row->agree);
}

static struct prom_sample speaking_of(const struct verdict_view *row)
{
    return prom_count(row->of);
}

static struct prom_sample hold_left_of(const struct verdict_view *row)
{
    return prom_age(row->hold_left_ns);
}

static const struct {
    const char *name, *help;
    const struct name_table *words;
    struct prom_sample (*read)(const struct verdict_view *row);
} verdict_metrics[] = {
    {"farshore_region_confidence", "how sure the verdict is", &names_confidence, confidence_of},
    {"farshore_region_witnesses_agree", "witnesses that agree with the verdict", NULL, agree_of},
    {"farshore_region_witnesses", "witnesses that say something", NULL, speaking_of},
    {"farshore_region_hold_left_seconds", "until DOWN, if the silence goes on", NULL, hold_left_of},
};

static void put_verdicts(const struct model *model, struct strbuf *out)
{
    for (size_t m = 0; m < sizeof(verdict_metrics) / sizeof(verdict_metrics[0]); m++) {
        prom_head(out, verdict_metrics[m].name, verdict_metrics[m].help, verdict_metrics[m].words);
        for (size_t i = 0; i < view_regions(model); i++) {
            struct region_view region;
            struct verdict_view row;
            view_region(model, i, &region);
            view_verdict(model, i, &row);
            struct prom_labels labels = {
                {"region", "role", NULL, NULL},
                {region.name, name_of(&names_region_role, region.role), NULL, NULL}};
            prom_sample(out, verdict_metrics[m].name, &labels, verdict_metrics[m].read(&row));
        }
    }
    prom_head(out, "farshore_region_fence_window", "can its streams still be fenced",
              &names_fence_window);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        struct fence_view fence;
        view_region(model, i, &region);
        view_fence(model, i, &fence);
        struct prom_labels labels = {{"region", NULL, NULL, NULL}, {region.name, NULL, NULL, NULL}};
        prom_sample(out, "farshore_region_fence_window", &labels,
                    prom_count((int64_t)fence.window));
    }
}

/* The name is the identity: an id is only the place in a list. */
static void put_witnesses(const struct model *model, struct strbuf *out)
{
    struct witness_view rows[WITNESSES_MOST];
    prom_head(out, "farshore_witness_says", "what a witness says of the region",
              &names_witness_says);
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        size_t count = view_witnesses(model, i, rows);
        for (size_t w = 0; w < count; w++) {
            struct prom_labels labels = {
                {"region", "witness", "class", NULL},
                {region.name, rows[w].name, name_of(&names_witness_class, rows[w].class), NULL}};
            prom_sample(out, "farshore_witness_says", &labels, prom_count((int64_t)rows[w].says));
        }
    }
    prom_head(out, "farshore_control_says", "what a canary of our own link says",
              &names_witness_says);
    size_t count = view_controls(model, rows);
    for (size_t i = 0; i < count; i++) {
        struct prom_labels labels = {{"control", NULL, NULL, NULL},
                                     {rows[i].name, NULL, NULL, NULL}};
        prom_sample(out, "farshore_control_says", &labels, prom_count((int64_t)rows[i].says));
    }
}

static struct prom_sample write_result_of(const struct write_view *row)
{
    return (struct prom_sample){row->trust != TRUST_UNKNOWN, false, (int64_t)row->result};
}

static struct prom_sample write_rtt_of(const struct write_view *row)
{
    return prom_age(row->rtt_ns);
}

static struct prom_sample write_age_of(const struct write_view *row)
{
    return prom_age(row->age_ns);
}

static const struct {
    const char *name, *help;
    const struct name_table *words;
    struct prom_sample (*read)(const struct write_view *row);
} write_metrics[] = {
    {"farshore_write_result", "what a publish that stores nothing found", &names_write_result,
     write_result_of},
    {"farshore_write_rtt_seconds", "its round trip", NULL, write_rtt_of},
    {"farshore_write_age_seconds", "since its last result", NULL, write_age_of},
};

static void put_writes(const struct model *model, struct strbuf *out)
{
    for (size_t m = 0; m < sizeof(write_metrics) / sizeof(write_metrics[0]); m++) {
        prom_head(out, write_metrics[m].name, write_metrics[m].help, write_metrics[m].words);
        for (size_t i = 0; i < view_writes(model); i++) {
            struct write_view row;
            view_write(model, i, &row);
            struct prom_labels labels = {
                {"via", "subject", "stream", row.is_repeated ? "account" : NULL},
                {row.via, row.subject, row.stream, row.account}};
            prom_sample(out, write_metrics[m].name, &labels, write_metrics[m].read(&row));
        }
    }
}

static void put_loss(const struct model *model, struct strbuf *out)
{
    struct total_loss_view loss;
    view_total_loss(model, SIZE_MAX, &loss);
    bool is_known = loss.mirrors > loss.unknown;
    prom_single(out, "farshore_loss_mirrors", "mirrors that a promotion would be of",
                prom_count(loss.mirrors));
    prom_single(out, "farshore_loss_unknown_mirrors", "of those, whose loss cannot be told",
                prom_count(loss.unknown));
    prom_single(out, "farshore_loss_low_messages", "lost at least, of the mirrors that are known",
                (struct prom_sample){is_known, false, loss.low});
    prom_single(out, "farshore_loss_high_messages", "lost at most, of the mirrors that are known",
                (struct prom_sample){is_known && loss.high >= 0, false, loss.high});
    prom_single(out, "farshore_loss_growing_messages_per_second",
                "more each second while the origins take writes",
                (struct prom_sample){is_known, false, loss.growing_per_s});
    prom_single(out, "farshore_loss_rpo_seconds", "the longest time lag at the last contact",
                prom_age(loss.rpo_ns));
    struct coverage_view coverage;
    view_coverage(model, &coverage);
    prom_single(out, "farshore_streams_without_mirror",
                "of the primary, in the standby, without those whose loss is accepted",
                (struct prom_sample){coverage.is_known, false, coverage.bare});
}

static void put_moved(const struct model *model, struct strbuf *out)
{
    for (int m = 0; m < 2; m++) {
        const char *name =
            m == 0 ? "farshore_region_moved" : "farshore_region_moved_strays_messages";
        prom_head(out, name,
                  m == 0 ? "where its streams are, after a fence or a promotion elsewhere"
                         : "written to its old streams since it is back",
                  m == 0 ? &names_moved_state : NULL);
        for (size_t i = 0; i < view_regions(model); i++) {
            struct region_view region;
            struct moved_view moved;
            view_region(model, i, &region);
            view_moved(model, i, &moved);
            bool has_strays = moved.streams > 0 && moved.strays >= 0;
            struct prom_labels labels = {{"region", NULL}, {region.name, NULL}};
            prom_sample(out, name, &labels,
                        m == 0 ? (struct prom_sample){true, false, (int64_t)moved.state}
                               : (struct prom_sample){has_strays, false, moved.strays});
        }
    }
}

void status_prometheus_verdict(const struct model *model, struct strbuf *out)
{
    struct step_view step;
    struct quorum_advice advice;
    put_verdicts(model, out);
    put_witnesses(model, out);
    put_writes(model, out);
    put_loss(model, out);
    put_moved(model, out);
    view_step(model, &step);
    prom_head(out, "farshore_next_step", "the one step that is recommended", &names_step_kind);
    prom_sample(out, "farshore_next_step", NULL,
                (struct prom_sample){step.text[0] != '\0', false, (int64_t)step.kind});
    view_quorum_advice(model, &advice);
    prom_single(out, "farshore_meta_has_rescue",
                "1 when all servers that answer could rescue the meta quorum",
                prom_tri(advice.has_rescue));
    struct observer_view observer;
    view_observer(model, &observer);
    prom_head(out, "farshore_observer_state", "who keeps what a failover needs",
              &names_observer_state);
    prom_sample(out, "farshore_observer_state", NULL,
                (struct prom_sample){true, false, (int64_t)observer.state});
    prom_single(out, "farshore_observer_age_seconds", "since it wrote last",
                prom_age(observer.age_ns));
    status_prometheus_runs(model, out);
    status_prometheus_dns(model, out);
}

/*
 * view_witness.c - views of witnesses and verdicts.
 *
 * Rules: computed on read. Confidence is HIGH when two classes agree and no witness disagrees; LOW
 *        when only one class agrees, or at least as many disagree as agree; else MEDIUM.
 */
#include "farshore/core/health/witness.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account.h"
#include "outside_life.h"
#include "witness_impl.h"

size_t view_witnesses(const struct model *model, size_t region_index,
                      struct witness_view out[WITNESSES_MOST])
{
    struct witness witnesses[WITNESSES_MOST];
    uint32_t region = (uint32_t)region_index;
    size_t count = witness_collect(model, region, witnesses);
    for (size_t i = 0; i < count; i++) {
        witness_text(model, region, &witnesses[i], i, &out[i]);
        out[i].is_dissent = witness_side(&witnesses[i], model->regions[region].verdict) < 0;
    }
    return count;
}

size_t view_controls(const struct model *model, struct witness_view out[CONTROLS_MOST])
{
    struct witness controls[CONTROLS_MOST];
    size_t count = witness_link_controls(model, controls);
    for (size_t i = 0; i < count; i++) {
        witness_text(model, ROW_NONE, &controls[i], i, &out[i]);
    }
    return count;
}

static void put_lag(char *out, size_t out_bytes, int64_t ns)
{
    char text[DURATION_TEXT_BYTES];
    duration_print_lag(text, ns < 0 ? 0 : ns);
    line_add(out, out_bytes, text);
}

/* ---- agreement ---- */

struct sides {
    uint32_t agree, disagree;
    unsigned classes; /* a bit for each class that agrees */
};

static struct sides count_sides(const struct region_row *row, const struct witness *witnesses,
                                size_t count, struct verdict_view *out)
{
    struct sides sides = {0};
    for (size_t i = 0; i < count; i++) {
        int side = witness_side(&witnesses[i], row->verdict);
        sides.agree += side > 0 ? 1 : 0;
        sides.disagree += side < 0 ? 1 : 0;
        sides.classes |= side > 0 ? 1U << witnesses[i].class : 0;
        if (side < 0) {
            char digits[NUMBER_TEXT_BYTES];
            number_print_u64(digits, i + 1);
            line_add(out->dissent, sizeof(out->dissent), out->dissent[0] != '\0' ? ", " : "");
            line_add(out->dissent, sizeof(out->dissent), "W");
            line_add(out->dissent, sizeof(out->dissent), digits);
        }
    }
    return sides;
}

static enum confidence confidence_of(enum verdict verdict, const struct sides *sides)
{
    bool is_alone = (sides->classes & (sides->classes - 1)) == 0;
    if (verdict == VERDICT_BLIND || verdict == VERDICT_UNKNOWN || sides->agree == 0) {
        return CONFIDENCE_NONE;
    }
    if (is_alone || sides->disagree >= sides->agree) {
        return CONFIDENCE_LOW;
    }
    return sides->disagree == 0 ? CONFIDENCE_HIGH : CONFIDENCE_MEDIUM;
}

/* ---- what would change it ---- */

static void change_of_degraded(const struct model *model, uint32_t region,
                               const struct verdict_view *verdict, const struct witness *witnesses,
                               size_t count, char out[VERDICT_CHANGE_BYTES])
{
    struct witness_view view;
    for (size_t i = 0; i < count; i++) {
        if (witnesses[i].says == SAYS_SICK || witnesses[i].says == SAYS_SILENT) {
            witness_text(model, region, &witnesses[i], i, &view);
            line_add(out, VERDICT_CHANGE_BYTES, view.id);
            line_add(out, VERDICT_CHANGE_BYTES, " ");
            line_add(out, VERDICT_CHANGE_BYTES, view.name);
            line_add(out, VERDICT_CHANGE_BYTES, " recovering");
            return;
        }
    }
    if (verdict->clear_left_ns >= 0) {
        line_add(out, VERDICT_CHANGE_BYTES, "OK in ");
        put_lag(out, VERDICT_CHANGE_BYTES, verdict->clear_left_ns);
        line_add(out, VERDICT_CHANGE_BYTES, " if the region stays healthy");
    }
}

static void change_of(const struct model *model, uint32_t region, const struct witness *witnesses,
                      size_t count, struct verdict_view *out)
{
    const struct region_row *row = &model->regions[region];
    char *text = out->change;
    switch (row->verdict) {
    case VERDICT_OK:
        line_add(text, VERDICT_CHANGE_BYTES, "its servers no longer responding");
        break;
    case VERDICT_DEGRADED:
        change_of_degraded(model, region, out, witnesses, count, text);
        break;
    case VERDICT_SUSPECT:
        if (out->hold_left_ns >= 0) {
            line_add(text, VERDICT_CHANGE_BYTES, "DOWN in ");
            put_lag(text, VERDICT_CHANGE_BYTES, out->hold_left_ns);
            line_add(text, VERDICT_CHANGE_BYTES, " unless the region responds");
        } else if (outside_life_of(model, row) != NULL) {
            LINE_ADD(text, VERDICT_CHANGE_BYTES, "any response; no hold runs while ",
                     outside_life_of(model, row));
        } else {
            line_add(text, VERDICT_CHANGE_BYTES,
                     row->was_apart && row->wiring.configured_domain != NULL
                         ? "refused connections, a shutdown or a third party confirming the outage"
                     : row->was_apart
                         ? "any response; the region was cut off while up, so silence does "
                           "not prove an outage"
                         : "another region or a third party confirming the outage");
        }
        break;
    case VERDICT_FLAPPING:
        line_add(text, VERDICT_CHANGE_BYTES, "staying stable for ");
        put_lag(text, VERDICT_CHANGE_BYTES, out->clear_left_ns);
        break;
    case VERDICT_PARTITION:
        line_add(text, VERDICT_CHANGE_BYTES, "another region's gateway reconnecting");
        break;
    case VERDICT_UNREACHABLE:
        line_add(text, VERDICT_CHANGE_BYTES, "a response over my connection");
        break;
    case VERDICT_DOWN:
    case VERDICT_RETIRED:
        line_add(text, VERDICT_CHANGE_BYTES, "any response from the region");
        break;
    case VERDICT_BLIND:
        line_add(text, VERDICT_CHANGE_BYTES, "a response from any region or control probe");
        break;
    case VERDICT_UNKNOWN:
        line_add(text, VERDICT_CHANGE_BYTES, "a first response from its servers");
        break;
    }
}

void view_verdict(const struct model *model, size_t region_index, struct verdict_view *out)
{
    struct witness witnesses[WITNESSES_MOST];
    uint32_t region = (uint32_t)region_index;
    const struct region_row *row = &model->regions[region];
    memset(out, 0, sizeof(*out));
    out->hold_left_ns = -1;
    out->clear_left_ns = -1;
    out->silent_ns = -1;
    size_t count = witness_collect(model, region, witnesses);
    struct sides sides = count_sides(row, witnesses, count, out);
    out->agree = sides.agree;
    out->of = sides.agree + sides.disagree;
    out->confidence = confidence_of(row->verdict, &sides);
    if (row->silence_mono_ns != NEVER) {
        out->silent_ns = outage_is_shared(model, row) ? model->mono_ns - row->outage.died_mono_ns
                                                      : model_age(model, row->silence_mono_ns);
    }
    if (row->verdict == VERDICT_SUSPECT && judge_is_downable(model, row, &row->said)) {
        out->hold_left_ns = judge_hold_left_ns(model, row);
    }
    /* Show a countdown only if the region is healthy, or its servers are about to be polled. */
    bool is_healthy = row->said.verdict == VERDICT_OK && !row->said.is_cut;
    bool is_returning = row->said.verdict == VERDICT_OK || row->said.verdict == VERDICT_UNKNOWN;
    if (row->verdict == VERDICT_DEGRADED &&
        (is_healthy || (is_returning && judge_is_clearing(model, row)))) {
        int64_t left_ns = model->clear_ns - model_age(model, row->trouble_mono_ns);
        out->clear_left_ns = left_ns > 0 ? left_ns : 0; /* the next tick says OK */
    } else if (row->verdict == VERDICT_FLAPPING) {
        int64_t calm_ns = row->is_lost ? model->hold_ns : model->clear_ns;
        int64_t left_ns = calm_ns - model_age(model, row->edge_mono_ns);
        out->clear_left_ns = left_ns > 0 ? left_ns : 0;
    }
    change_of(model, region, witnesses, count, out);
}

size_t view_writes(const struct model *model)
{
    return model->write_count;
}

void view_write(const struct model *model, size_t index, struct write_view *out)
{
    const struct write_row *row = &model->writes[index];
    bool is_fresh = model_age(model, row->mono_ns) <= witness_write_fresh_ns(model, row);
    memset(out, 0, sizeof(*out));
    out->via = model->regions[row->via].name;
    out->subject = row->subject;
    out->account_key = row->account_key;
    out->account = view_account_name(model, row->account_key);
    for (uint32_t i = 0; i < model->write_count && !out->is_repeated; i++) {
        const struct write_row *other = &model->writes[i];
        out->is_repeated =
            other != row && other->via == row->via && strcmp(other->subject, row->subject) == 0;
    }
    out->result = row->result;
    out->stream = row->stream;
    out->code = row->code;
    out->rtt_ns = row->rtt_ns;
    out->age_ns = row->mono_ns == NEVER ? -1 : model->mono_ns - row->mono_ns;
    out->trust = row->mono_ns == NEVER ? TRUST_UNKNOWN : is_fresh ? TRUST_OK : TRUST_LAST_KNOWN;
    out->detail = row->detail;
}

uint64_t view_transitions(const struct model *model)
{
    return model->transition_count;
}

bool view_transition(const struct model *model, uint64_t number, struct transition_view *out)
{
    if (number >= model->transition_count || number < model->transition_floor ||
        model->transition_count - number > TRANSITIONS) {
        return false;
    }
    const struct transition_row *row = &model->transitions[number % TRANSITIONS];
    *out = (struct transition_view){.region = model->regions[row->region].name,
                                    .before = row->before,
                                    .after = row->after,
                                    .confidence = row->confidence,
                                    .at_ns = row->at_ns,
                                    .before_for_ns = row->before_for_ns,
                                    .inputs = row->inputs};
    return true;
}

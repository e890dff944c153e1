/*
 * chart_measure.c - the present values of a chart's curves.
 *
 * Rules: a silent region may still accept writes, so its streams count as 0 only once its death is
 *        proven. The messages at risk are those that are proved missing, as in the headline.
 * See:   tests/unit/core/advice/test_chart.c
 */
#include "chart_impl.h"
#include "core/health/regions/death.h"
#include "core/model/model_impl.h"
#include "core/model/rows_stream_state.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/advice/view_outage.h"
#include "farshore/core/events/outage_record.h"
#include "farshore/core/util/wide.h"

int64_t chart_measure_writes(const struct model *model, int64_t *died_ns)
{
    int64_t sum = 0;
    uint32_t known = 0, unknown = 0;

    for (uint32_t i = 1; i < model->trend_count; i++) {
        const struct trend_row *trend = &model->trends[i];
        const struct trend_series *series = &trend->spans[TREND_MINUTE];
        const struct stream_row *writer = &model->streams[trend->writer];
        struct death_view death;
        if (writer->mirror != ROW_NONE || model->stream_states[trend->stream].is_successor) {
            continue; /* a copy, or counted under the stream that it replaces */
        }
        if (writer->region != ROW_NONE && model->regions[writer->region].verdict == VERDICT_DOWN) {
            *(death_is_unproven(model, writer->region) ? &unknown : &known) += 1;
            *died_ns = view_death(model, writer->region, &death) ? model->mono_ns - death.age_ns
                                                                 : *died_ns;
        } else if (series->rates > 0 && trend->sampled.mono_ns != NEVER &&
                   model_age(model, trend->sampled.mono_ns) <= 2 * model->interval_ns) {
            sum = wide_add(sum, wide_count(series->milli_writes) / series->rates);
            known++;
        } else {
            unknown++;
        }
    }
    /* Of many streams, a few are always between two leaders. */
    return known > 0 && unknown <= known / 10 ? sum : CHART_UNKNOWN;
}

int64_t chart_measure_risk(const struct model *model)
{
    const struct incident_row *incident = incident_shown(model);
    struct total_loss_view loss;

    if (incident != NULL && incident->ended.mono_ns == NEVER) {
        struct next_view step;
        struct alarms_view alarms;
        struct outage_view outage;
        view_situation(model, &step, &alarms, &outage);
        if (outage.stranded_in != NULL) {
            return outage.stranded.high >= 0 || outage.stranded.low > 0 ? outage.stranded.low
                                                                        : CHART_UNKNOWN;
        }
        if (outage.is_unprotected) {
            return CHART_NO_MIRROR;
        }
    }
    view_total_loss(model, SIZE_MAX, &loss);
    /* The loss of a filtered mirror is never known, and would hide all others for good. */
    bool is_known = loss.mirrors > loss.unknown && loss.unknown == loss.partial && loss.high >= 0;
    return is_known ? loss.low : CHART_UNKNOWN;
}

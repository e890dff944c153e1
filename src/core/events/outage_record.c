/*
 * outage_record.c - compare the stored record of an outage with the model, and write a new one.
 *
 * See:   include/farshore/core/events/outage_record.h; tests/unit/core/events/test_outage_record.c
 */
#include "farshore/core/events/outage_record.h"

#include "core/health/loss/loss.h"
#include "core/health/regions/death.h"
#include "core/health/regions/witness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define REGIONS_MOST 64 /* the bits of outage_reading.regions */

static bool is_silent(const struct region_row *row)
{
    return judge_is_dying(row) && row->verdict != VERDICT_RETIRED;
}

static bool has_record(const struct region_row *row)
{
    return row->outage.host != NULL && !row->outage.is_withdrawn;
}

bool outage_record_is_wanted(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *row = &model->regions[i];
        if (is_silent(row) || (has_record(row) && row->verdict != VERDICT_RETIRED)) {
            return true;
        }
    }
    return false;
}

/* Will this process learn nothing more about the death by waiting? */
static bool is_settled(const struct model *model, const struct region_row *row)
{
    int64_t sign_ns = death_last_sign(model, row);
    return is_silent(row) && !row->was_apart && sign_ns != NEVER &&
           row->said.verdict == VERDICT_SUSPECT && judge_is_downable(model, row, &row->said) &&
           wide_later(row->life_mono_ns, row->seen_mono_ns) != NEVER &&
           model_age(model, sign_ns) >= 2 * model->interval_ns &&
           (row->verdict == VERDICT_DOWN || row->quiet_mono_ns > sign_ns);
}

static bool is_recordable(const struct model *model, const struct region_row *row)
{
    return outage_is_shared(model, row) || is_settled(model, row);
}

/* A JetStream domain counts as apart until its outage is confirmed, which is no evidence of life. */
static bool is_to_withdraw(const struct model *model, const struct region_row *row)
{
    bool is_partitioned = row->was_apart && row->wiring.configured_domain == NULL;
    return has_record(row) && !is_recordable(model, row) &&
           (is_partitioned ||
            outage_is_outlived(model, row, wide_later(row->life_mono_ns, row->seen_mono_ns)));
}

/* ---- work queues ---- */

/* The row of a work queue or interest stream in a dead region; NULL for any other. */
static const struct stream_row *find_queue(const struct model *model, const char *cluster,
                                           const char *account, const char *key, const char *name)
{
    uint32_t region = model_find_region(model, cluster);
    if (region == ROW_NONE || account == NULL || name == NULL ||
        !is_recordable(model, &model->regions[region])) {
        return NULL;
    }
    account = key != NULL ? view_account_name(model, key) : account;
    uint32_t stream = model_find_stream_in(model, region, account, name);
    const struct stream_row *row = stream != ROW_NONE ? &model->streams[stream] : NULL;
    return row != NULL && row->region == region && row->traits.drops_consumed ? row : NULL;
}

/* Read how far the event's queue or consumer had got, by the event and by the model. False if the
 * event is of neither. */
static bool read_progress(const struct model *model, const struct event *event, uint64_t *stored,
                          uint64_t *own)
{
    if (event->type == EVT_PAST_STREAM) {
        const struct evt_past_stream *past = &event->u.past_stream;
        const struct stream_row *row =
            find_queue(model, past->cluster, past->account, past->account_key, past->stream);
        *stored = past->first_seq;
        *own = row != NULL ? row->first_seq : 0;
        return row != NULL && row->created_ns == past->created_ns;
    }
    const struct evt_consumer *past = &event->u.consumer;
    const struct stream_row *queue =
        event->type == EVT_CONSUMER && past->server == NULL
            ? find_queue(model, past->cluster, past->account, past->account_key, past->stream)
            : NULL;
    for (uint32_t at = queue != NULL ? queue->first_consumer : ROW_NONE; at != ROW_NONE;
         at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        if (text_equal(row->name, past->consumer) && row->created_ns == past->created_ns) {
            *stored = past->ack_seq;
            *own = row->ack_seq;
            return true;
        }
    }
    return false;
}

/* ---- reading ---- */

static bool is_new_loss(const struct model *model, const struct evt_outage_loss *event)
{
    uint32_t home = model_find_region(model, event->cluster);
    const char *account =
        event->account_key != NULL ? view_account_name(model, event->account_key) : event->account;
    uint32_t stream = home != ROW_NONE && account != NULL && event->stream != NULL
                          ? model_find_stream_in(model, home, account, event->stream)
                          : ROW_NONE;
    const struct shared_loss *known = stream != ROW_NONE ? &model->streams[stream].shared : NULL;
    return known != NULL &&
           (known->died_at_ns != event->died_at_ns || known->last_seq != event->last_seq ||
            known->low != event->low || known->high != event->high);
}

bool outage_record_take(const struct model *model, const struct event *event,
                        struct outage_reading *reading)
{
    if (event->type == EVT_OUTAGE) {
        uint32_t region = model_find_region(model, event->u.outage.region);
        if (region >= REGIONS_MOST) {
            return false;
        }
        const struct region_outage *known = &model->regions[region].outage;
        reading->regions |= UINT64_C(1) << region;
        return known->died_at_ns != event->u.outage.died_at_ns ||
               known->is_withdrawn != event->u.outage.is_withdrawn;
    }
    if (event->type == EVT_OUTAGE_LOSS) {
        return is_new_loss(model, &event->u.outage_loss);
    }
    uint64_t stored = 0, own = 0;
    if (!read_progress(model, event, &stored, &own)) {
        return false;
    }
    reading->has_old_sample = reading->has_old_sample || own > stored;
    return stored > own;
}

/* ---- writing ---- */

/* The loss that a stream's row stands for, if the region's death decides it and it is final. */
static bool read_final_loss(const struct model *model, uint32_t region,
                            const struct loss_writes *writes, const struct stream_row *row,
                            struct loss_view *out)
{
    *out = (struct loss_view){.is_known = false};
    if (row->account == NULL || row->region == ROW_NONE || row->gone_mono_ns != NEVER ||
        coverage_is_own(row->stream)) {
        return false;
    }
    if (row->region == region) {
        if (row->mirror == ROW_NONE && row->first_mirror == ROW_NONE && row->successor == NULL) {
            loss_of_whole(model, row, out);
        }
    } else if (row->mirror != ROW_NONE) {
        const struct mirror_row *mirror = &model->mirrors[row->mirror];
        loss_of_mirror(model, mirror, writes, out);
        if (out->is_shared) {
            return row->shared.region == region;
        }
        int64_t sign_ns = death_last_sign(model, &model->regions[region]);
        return out->is_known && model->streams[mirror->origin].region == region &&
               row->sample_mono_ns > wide_add(sign_ns, model->interval_ns / 2);
    }
    return out->is_known;
}

static bool lacks_stream(const struct model *model, uint32_t region)
{
    struct loss_writes writes;
    loss_writes_index(model, &writes);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct loss_view loss;
        if (read_final_loss(model, region, &writes, &model->streams[i], &loss) && !loss.is_shared) {
            return true;
        }
    }
    return false;
}

static enum outage_need need_of(const struct model *model, uint32_t region, bool is_stored)
{
    const struct region_row *row = &model->regions[region];
    if (outage_is_shared(model, row)) {
        return !is_stored                                              ? OUTAGE_NEEDS_WRITE
               : is_settled(model, row) && lacks_stream(model, region) ? OUTAGE_NEEDS_STREAMS
                                                                       : OUTAGE_NEEDS_NOTHING;
    }
    if (is_settled(model, row)) {
        bool has_watched = row->last_mono_ns != NEVER && row->unseen_mono_ns <= row->last_mono_ns;
        return has_watched ? OUTAGE_NEEDS_WRITE : OUTAGE_NEEDS_GUESS;
    }
    return is_to_withdraw(model, row) ? OUTAGE_NEEDS_WRITE : OUTAGE_NEEDS_NOTHING;
}

enum outage_need outage_record_need(const struct model *model, const struct outage_reading *reading)
{
    enum outage_need need = reading->has_old_sample ? OUTAGE_NEEDS_WRITE : OUTAGE_NEEDS_NOTHING;
    for (uint32_t i = 0; i < model->region_count && i < REGIONS_MOST; i++) {
        enum outage_need own = need_of(model, i, (reading->regions >> i & 1) != 0);
        need = own > need ? own : need;
    }
    return need;
}

static void emit_outage(const struct model *model, uint32_t region, const char *host,
                        const struct event_sink *out)
{
    const struct region_row *row = &model->regions[region];
    struct evt_outage body = {.region = row->name, .host = host};
    struct death_view death;
    if (is_recordable(model, row) && view_death(model, region, &death)) {
        int64_t closes_ns = fence_closes_at(model, region);
        body.host = death.host != NULL ? death.host : host;
        body.died_at_ns = death.at_ns;
        body.age_ns = death.age_ns;
        body.is_exact =
            death.host != NULL ? row->outage.is_exact : death_by_reset(model, row) != NEVER;
        body.fence_ns = death.host != NULL   ? row->outage.fence_ns
                        : closes_ns != NEVER ? closes_ns - (model->mono_ns - death.age_ns)
                                             : 0;
    } else if (is_to_withdraw(model, row)) {
        body.age_ns = wide_count(model->mono_ns - death_last_sign(model, row));
        body.died_at_ns = wide_add(model->at_ns, -body.age_ns);
        body.is_withdrawn = true;
    } else {
        return;
    }
    out->put(out->context,
             &(struct event){.type = EVT_OUTAGE, .at_ns = model->at_ns, .u.outage = body});
}

static void emit_losses(const struct model *model, uint32_t region, const struct event_sink *out)
{
    struct death_view death;
    struct loss_writes writes;
    if (!is_recordable(model, &model->regions[region]) || !view_death(model, region, &death)) {
        return;
    }
    loss_writes_index(model, &writes);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        struct loss_view loss;
        if (!read_final_loss(model, region, &writes, row, &loss)) {
            continue;
        }
        const struct allowance unseen = loss_unseen_before_silence(&loss);
        const char *key = view_account_key(model, row->account);
        struct event event = {.type = EVT_OUTAGE_LOSS,
                              .at_ns = model->at_ns,
                              .u.outage_loss = {.account = row->account,
                                                .stream = row->stream,
                                                .account_key = key != row->account ? key : NULL,
                                                .cluster = model->regions[row->region].name,
                                                .region = model->regions[region].name,
                                                .died_at_ns = death.at_ns,
                                                .last_seq = row->last_seq,
                                                .low = loss.low,
                                                .high = loss.high - loss.in_silence,
                                                .missing_low = loss.missing.low,
                                                .missing_high = loss.missing.high,
                                                .rpo_ns = loss.rpo_ns,
                                                .unseen = unseen.own,
                                                .region_unseen = unseen.of_region,
                                                .region_per_s = loss.region_per_s,
                                                .is_rpo_at_least = loss.is_rpo_at_least}};
        out->put(out->context, &event);
    }
}

struct queue_filter {
    const struct model *model;
    const struct event_sink *out;
};

/* A reader applies the samples only to what it knows already, so it needs no configs. */
static void put_queue(void *context, const struct event *event)
{
    const struct queue_filter *filter = context;
    struct event copy = *event;
    uint64_t stored = 0, own = 0;
    if (!read_progress(filter->model, event, &stored, &own)) {
        return;
    }
    if (event->type == EVT_CONSUMER) {
        copy.u.consumer.raw = NULL;
    } else {
        copy.u.past_stream.raw = copy.u.past_stream.before = NULL;
    }
    filter->out->put(filter->out->context, &copy);
}

void outage_record_emit(const struct model *model, const char *host, const struct event_sink *out)
{
    struct queue_filter filter = {model, out};
    const struct event_sink queues = {&filter, put_queue};
    for (uint32_t i = 0; i < model->region_count; i++) {
        emit_outage(model, i, host, out);
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        emit_losses(model, i, out);
    }
    hand_over_emit(model, HAND_OVER_STREAMS, &queues);
    hand_over_emit(model, HAND_OVER_CONSUMERS, &queues);
}

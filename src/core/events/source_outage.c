/*
 * source_outage.c - the shared record of a region's outage, as it was read from the state bucket.
 *
 * Rules: all numbers are untrusted. Whether a record applies is decided on each use.
 * See:   include/farshore/core/events/outage_record.h
 */
#include "farshore/core/util/wide.h"
#include "source.h"

static void apply_outage(struct model *model, const struct event *any)
{
    const struct evt_outage *event = &any->u.outage;
    uint32_t region = model_find_region(model, event->region);
    if (region == ROW_NONE || event->age_ns < 0 || event->died_at_ns <= 0) {
        return;
    }
    struct region_outage *row = &model->regions[region].outage;
    model_set_text(model, &row->host, event->host != NULL ? event->host : "?");
    row->died_at_ns = event->died_at_ns;
    row->died_mono_ns = model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS);
    row->fence_ns = wide_clamp(event->fence_ns, -INTERVAL_MAX_NS, INTERVAL_MAX_NS);
    row->is_withdrawn = event->is_withdrawn;
    /* After the return, this still decides whether the stranded messages have an upper bound. */
    if (!event->is_withdrawn) {
        row->is_exact = event->is_exact;
    }
}

static void note_contact(struct region_outage *outage, int64_t contact_ns)
{
    if (contact_ns != NEVER && (!outage->has_contact || contact_ns > outage->contact_mono_ns)) {
        outage->contact_mono_ns = contact_ns;
        outage->has_contact = true;
    }
}

static void apply_outage_loss(struct model *model, const struct event *any)
{
    const struct evt_outage_loss *event = &any->u.outage_loss;
    uint32_t region = model_find_region(model, event->region);
    uint32_t home = model_find_region(model, event->cluster);
    uint32_t stream = home != ROW_NONE
                          ? model_find_stream_in(model, home, event->account, event->stream)
                          : ROW_NONE;
    if (region == ROW_NONE || stream == ROW_NONE) {
        return;
    }
    if (model->streams[stream].mirror != ROW_NONE) {
        note_contact(&model->regions[region].outage,
                     model->mirrors[model->streams[stream].mirror].contact_mono_ns);
    }
    model->streams[stream].shared = (struct shared_loss){.died_at_ns = event->died_at_ns,
                                                         .last_seq = event->last_seq,
                                                         .low = event->low,
                                                         .high = event->high,
                                                         .missing_low = event->missing_low,
                                                         .missing_high = event->missing_high,
                                                         .rpo_ns = event->rpo_ns,
                                                         .unseen = event->unseen,
                                                         .region_unseen = event->region_unseen,
                                                         .region_per_s = event->region_per_s,
                                                         .region = region,
                                                         .is_rpo_at_least = event->is_rpo_at_least};
}

static const struct event_field outage_fields[] = {
    KEY_TEXT("region", outage.region),
    TEXT("host", outage.host),
    I64("died_at_ns", outage.died_at_ns, UNIT_UTC_NS),
    I64("age_ns", outage.age_ns, UNIT_NS),
    I64("fence_ns", outage.fence_ns, UNIT_NS),
    BOOL("is_withdrawn", outage.is_withdrawn),
    BOOL("is_exact", outage.is_exact),
};

static const struct event_field outage_loss_fields[] = {
    KEY_TEXT("account", outage_loss.account),
    KEY_TEXT("stream", outage_loss.stream),
    TEXT("account_key", outage_loss.account_key),
    TEXT("cluster", outage_loss.cluster),
    TEXT("region", outage_loss.region),
    I64("died_at_ns", outage_loss.died_at_ns, UNIT_UTC_NS),
    U64("last_seq", outage_loss.last_seq),
    I64("low", outage_loss.low, UNIT_MSGS),
    I64("high", outage_loss.high, UNIT_MSGS),
    I64("missing_low", outage_loss.missing_low, UNIT_MSGS),
    I64("missing_high", outage_loss.missing_high, UNIT_MSGS),
    I64("rpo_ns", outage_loss.rpo_ns, UNIT_NS),
    BOOL("is_rpo_at_least", outage_loss.is_rpo_at_least),
    I64("unseen", outage_loss.unseen, UNIT_MSGS),
    I64("region_unseen", outage_loss.region_unseen, UNIT_MSGS),
    I64("region_per_s", outage_loss.region_per_s, UNIT_MSGS),
};

static const struct event_info events[] = {
    {.type = EVT_OUTAGE,
     .name = "outage",
     BODY(outage),
     FIELDS(outage_fields),
     .apply = apply_outage,
     .is_apart = true},
    {.type = EVT_OUTAGE_LOSS,
     .name = "outage_loss",
     BODY(outage_loss),
     FIELDS(outage_loss_fields),
     .apply = apply_outage_loss,
     .is_apart = true,
     HAS_ACCOUNT(outage_loss)},
};

const struct source source_outage = {
    EVENTS(events),
};

/*
 * apply_stream.c - streams, mirrors and configs, from JSZ replies.
 *
 * Why:   the true lag is the origin's last_seq minus the mirror's; both are states of streams, so
 *        every stream is a row, and a mirror is a row beside its own stream's and its origin's.
 * Rules: identity is account + stream. The leader's numbers are the stream's; a replica's are
 *        taken only while no leader has spoken for three intervals, and never lower ones.
 * See:   tests/unit/core/apply/test_model_mirrors.c
 */
#include <string.h>

#include "core/health/forget.h"
#include "core/health/origin_break.h"
#include "core/model/model_impl.h"
#include "core/util/wide.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define PEAK_WINDOW_NS (60 * NS_PER_S)
#define SAMPLES_APART_NS (NS_PER_S / 4) /* nearer ones answer the same question */

/* Is what comes now the first sample after a silence? */
static bool is_after_gap(const struct model *model, const struct stream_row *row)
{
    int64_t interval = judge_streams_interval(model, row->region);
    return row->sample_mono_ns != NEVER && !row->is_past &&
           model_age(model, row->sample_mono_ns) > MISSES * interval;
}

static void note_gap_end(struct model *model, const struct stream_row *row)
{
    if (!is_after_gap(model, row)) {
        return;
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        model->mirrors[m].gap_end_mono_ns = model->mono_ns;
    }
}

void stream_judge_mirrors(struct model *model, uint32_t stream)
{
    const struct stream_row *row = &model->streams[stream];
    if (row->mirror != ROW_NONE) {
        judge_mirror(model, row->mirror);
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        judge_mirror(model, m);
    }
}

/* May this report speak for the stream? */
static bool is_accepted(const struct model *model, const struct stream_row *row,
                        const struct evt_stream *event)
{
    if (event->is_leader || row->sample_mono_ns == NEVER) {
        return true;
    }
    int64_t interval =
        row->region == ROW_NONE ? model->interval_ns : judge_streams_interval(model, row->region);
    bool is_leader_silent =
        !row->is_from_leader || model_age(model, row->sample_mono_ns) > MISSES * interval;
    return is_leader_silent && event->last_seq >= row->last_seq;
}

static void add_to_history(struct model *model, struct stream_row *row, int64_t mono_ns,
                           bool is_contiguous)
{
    if (!history_add(&row->history, model->alloc, mono_ns, row->last_seq, is_contiguous)) {
        model->overflow.memory++;
    }
    row->peak_per_s = history_peak_rate(&row->history, PEAK_WINDOW_NS);
}

/* A reply that waited in a queue tells what was true when it was written, at the latest. */
static int64_t time_of_sample(const struct model *model, uint32_t server)
{
    int64_t reply_ns = server != ROW_NONE ? model->servers[server].reply_mono_ns : NEVER;
    return apply_time_of_reply(model, reply_ns != NEVER ? model->mono_ns - reply_ns : 0, QUEUED_NS);
}

void apply_stream(struct model *model, const struct event *any)
{
    const struct evt_stream *event = &any->u.stream;
    uint32_t stream = stream_take(model, event->account, event->stream);
    uint32_t region = model_region(model, event->cluster);
    if (stream == ROW_NONE || region == ROW_NONE) {
        return;
    }
    struct stream_row *row = &model->streams[stream];
    moved_note_sample(model, row, event);
    row->seen_mono_ns = model->mono_ns;
    row->gone_mono_ns = NEVER;
    if (!event->is_leader) {
        origin_note_replica(model, row, event);
    } else if (origin_is_applying(model, row, event)) {
        return;
    }
    uint32_t server = model_find_server(model, event->server);
    int64_t at_ns = time_of_sample(model, server);
    bool is_newer = row->sample_mono_ns == NEVER || at_ns >= row->sample_mono_ns;
    if (!is_newer || !is_accepted(model, row, event)) {
        return;
    }
    if (row->region != region) {
        row->region = region;
        writes_moved(model, row->stream);
    }
    bool is_recreated =
        row->created_ns != 0 && event->created_ns != 0 && row->created_ns != event->created_ns;
    if (row->first_mirror != ROW_NONE && row->sample_mono_ns != NEVER) {
        origin_note_sample(model, row, event, is_recreated);
    }
    bool is_contiguous = event->is_leader && row->is_from_leader && row->sample_server == server &&
                         !is_after_gap(model, row);
    note_gap_end(model, row);
    row->sample_server = server;
    row->created_ns = event->created_ns != 0 ? event->created_ns : row->created_ns;
    if (row->sample_mono_ns != NEVER && at_ns - row->sample_mono_ns >= SAMPLES_APART_NS) {
        row->prev_mono_ns = row->sample_mono_ns;
        row->prev_seq = row->last_seq;
    }
    row->sample_mono_ns = at_ns;
    row->is_from_leader = event->is_leader;
    row->is_past = false;
    row->msgs = wide_count(event->msgs);
    row->bytes = wide_count(event->bytes);
    row->first_seq = event->first_seq;
    row->last_seq = event->last_seq;
    row->last_ts_ns = event->last_ts_ns;
    row->deleted = wide_count(event->deleted);
    row->consumers = wide_count(event->consumers);
    /* A replica lags behind: the step from its numbers to the leader's would look like writes. */
    if (row->first_mirror != ROW_NONE && event->is_leader) {
        add_to_history(model, row, at_ns, is_contiguous);
    }
    stream_judge_mirrors(model, stream);
}

/* ---- mirrors ---- */

static void link_mirror(struct model *model, uint32_t mirror, uint32_t origin)
{
    struct stream_row *row = &model->streams[origin];
    model->mirrors[mirror].origin = origin;
    model_free_text(model,
                    &model->streams[model->mirrors[mirror].stream].heir); /* it is a copy now */
    model->mirrors[mirror].sibling = row->first_mirror;
    row->first_mirror = mirror;
    subject_want(model, row);
    if (row->sample_mono_ns != NEVER && row->is_from_leader && row->history.count == 0) {
        add_to_history(model, row, row->sample_mono_ns, false);
    }
}

static uint32_t begin_mirror(struct model *model, uint32_t stream)
{
    bool has_free = model->free_mirror != ROW_NONE;
    if (!has_free && model->mirror_count >= model->limits.mirrors) {
        model->overflow.mirrors++;
        return ROW_NONE;
    }
    if (!has_free && !model_make_room(model, (void **)&model->mirrors, model->mirror_count,
                                      &model->mirror_capacity, sizeof(*model->mirrors))) {
        return ROW_NONE;
    }
    uint32_t taken = has_free ? model->free_mirror : model->mirror_count;
    struct mirror_row *row = &model->mirrors[taken];
    model->free_mirror = has_free ? row->next_free : ROW_NONE;
    model->mirror_count += has_free ? 0 : 1;
    memset(row, 0, sizeof(*row));
    row->next_free = ROW_NONE;
    row->stream = stream;
    row->report_mono_ns = NEVER;
    row->contact_mono_ns = NEVER;
    row->gap_end_mono_ns = NEVER;
    row->active_ns = -1;
    monitor_clear(&row->limits);
    row->is_gone = true; /* until it is shown */
    row->state = MIRROR_UNKNOWN;
    row->lag_step = model->mono_ns / STEP_NS;
    memset(row->lags, 0xff, sizeof(row->lags));
    model_begin_since(model, &row->since);
    return taken;
}

static void show_mirror(struct model *model, uint32_t mirror)
{
    if (model_make_room(model, (void **)&model->shown, model->shown_count, &model->shown_capacity,
                        sizeof(*model->shown))) {
        model->shown[model->shown_count++] = mirror;
        model->mirrors[mirror].is_gone = false;
    }
}

/*
 * The mirror row of a stream that mirrors origin; made or moved as needed.
 *
 * external  the API prefix of an origin in another domain or account, or NULL. Such an origin is
 * not the stream of that name in this account: it stands under its prefix, never sampled.
 */
static uint32_t take_mirror(struct model *model, const char *account, const char *stream_name,
                            const char *origin_name, const char *external)
{
    uint32_t origin = stream_take(model, external != NULL ? external : account, origin_name);
    uint32_t stream = stream_take(model, account, stream_name);
    if (stream == ROW_NONE || origin == ROW_NONE || stream == origin) {
        return ROW_NONE;
    }
    uint32_t mirror = model->streams[stream].mirror;
    if (mirror == ROW_NONE) {
        mirror = begin_mirror(model, stream);
        if (mirror == ROW_NONE) {
            return ROW_NONE;
        }
        model->streams[stream].mirror = mirror;
        link_mirror(model, mirror, origin);
    } else if (model->mirrors[mirror].origin != origin) {
        uint32_t before = model->mirrors[mirror].origin;
        forget_origin_of(model, mirror);
        link_mirror(model, mirror, origin);
        forget_unmirrored(model, before);
    }
    if (model->mirrors[mirror].is_gone) {
        show_mirror(model, mirror);
    }
    return mirror;
}

/* What the mirrors of a region hear is its testimony about their origins' region. */
static void note_contact(struct model *model, const struct mirror_row *row)
{
    uint32_t in = model->streams[row->stream].region;
    uint32_t of = model->streams[row->origin].region;
    if (in >= CONTACT_REGIONS || of >= CONTACT_REGIONS || in == of || row->active_ns < 0) {
        return;
    }
    struct contact *contact = &model->contacts[in][of];
    contact->report_mono_ns = model->mono_ns;
    if (row->contact_mono_ns > contact->contact_mono_ns) {
        contact->contact_mono_ns = row->contact_mono_ns;
    }
}

void apply_mirror(struct model *model, const struct event *any)
{
    const struct evt_mirror *event = &any->u.mirror;
    uint32_t mirror =
        take_mirror(model, event->account, event->stream, event->origin, event->external);
    if (mirror == ROW_NONE) {
        return;
    }
    struct mirror_row *row = &model->mirrors[mirror];
    row->report_mono_ns = model->mono_ns;
    row->lag = wide_count(event->lag);
    row->held_seq = model->streams[row->stream].last_seq;
    row->active_ns = event->active_ns < 0 ? -1 : event->active_ns;
    if (row->active_ns >= 0 && row->active_ns < MONO_MAX_NS) {
        row->contact_mono_ns = model->mono_ns - row->active_ns;
    }
    note_contact(model, row);
    moved_note_mirror(model, row);
    model_set_text(model, &row->external, event->external);
    if (event->error != NULL && !text_equal(row->error, event->error)) {
        CHANGE(model, SEV_WARN, "mirror ", event->stream, ": ", event->error);
    }
    model_set_text(model, &row->error, event->error);
    judge_mirror(model, mirror);
}

/*
 * A mirror that is none any more took its origin's place. Where it ended, its leader told; a replica
 * that lags behind makes a mirror of it once more by its old config alone, and knows no end.
 */
static void inherit(struct model *model, const struct mirror_row *mirror)
{
    struct stream_row *origin = &model->streams[mirror->origin];
    const char *heir = model->streams[mirror->stream].stream;
    if (origin->mirror != ROW_NONE && model->mirrors[origin->mirror].origin == mirror->stream) {
        return; /* it follows its successor by now: they have changed places */
    }
    if (mirror->report_mono_ns != NEVER || !text_equal(origin->heir, heir)) {
        origin->heir_seq = mirror->held_seq;
    }
    moved_note_heir(model, origin, heir);
    model_set_text(model, &origin->heir, heir);
}

void apply_stream_config(struct model *model, const struct event *any)
{
    const struct evt_stream_config *event = &any->u.stream_config;
    uint32_t stream = stream_take(model, event->account, event->stream);
    if (stream == ROW_NONE) {
        return;
    }
    subjects_apply(model, stream, event);
    model_set_raw(model, &model->streams[stream].sources, event->sources);
    if (event->origin != NULL) {
        uint32_t mirror =
            take_mirror(model, event->account, event->stream, event->origin, event->external);
        if (mirror != ROW_NONE) {
            config_keep(model, &model->streams[stream], event->raw, model->mono_ns);
            monitor_read_config(event->raw, &model->mirrors[mirror].limits);
            model->mirrors[mirror].is_partial = config_is_partial(event->raw);
            judge_mirror(model, mirror); /* its origin may be another one now */
        }
        return;
    }
    struct stream_row *row = &model->streams[stream];
    if (row->mirror != ROW_NONE && !model->mirrors[row->mirror].is_gone) {
        CHANGE(model, SEV_WARN, "stream ", row->stream, " is a mirror no more");
        inherit(model, &model->mirrors[row->mirror]);
        forget_mirror(model, row->mirror);
        model_free_text(model, &row->heir); /* one of an earlier move: it has the writes itself */
        history_clear(&row->history);       /* of how fast it was copied */
        config_forget(model, row);          /* of the mirror that it was */
        subject_want(model, row);
    }
    moved_note_config(model, row, event);
    subject_apply(model, row, event->server, event->subjects);
    origin_note_config(row, event); /* also before a mirror of it is known: another region has it */
    if (row->first_mirror != ROW_NONE || row->heir != NULL) {
        config_keep(model, row, event->raw, model->mono_ns);
    }
}

/* ---- the end of a reply ---- */

/* A server without JetStream is nothing new; one that had it has run out of disk or memory. */
static void note_disabled(struct model *model, struct server_row *row, bool is_disabled)
{
    bool had_it = row->streams_mono_ns != NEVER || row->leads_mono_ns != NEVER;
    if (is_disabled == row->is_disabled || (is_disabled && !had_it)) {
        return;
    }
    row->is_disabled = is_disabled;
    CHANGE(model, is_disabled ? SEV_CRIT : SEV_INFO, "server ", row->name,
           is_disabled ? ": JetStream is DISABLED: is its disk full? It needs a restart"
                       : ": JetStream is enabled again");
}

void apply_streams(struct model *model, const struct event *any)
{
    const struct evt_streams *event = &any->u.streams;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    note_disabled(model, row, event->is_disabled);
    moved_note_list(model, server, event);
    if (!event->is_complete) {
        return;
    }
    row->leads_prev_mono_ns = row->leads_mono_ns;
    row->leads_mono_ns = model->mono_ns;
    if (event->has_consumers) {
        consumers_listed(model, server);
    }
    if (event->is_leaders_only) {
        return; /* a stream without a leader is in no list of leaders' streams */
    }
    row->streams_prev_mono_ns = row->streams_mono_ns;
    row->streams_mono_ns = model->mono_ns;
}

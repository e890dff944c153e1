/*
 * stream_identity.c - which of the streams that servers report under one name is the real one.
 *
 * A name is unique in its account across the super-cluster, yet two regions can report it:
 *
 *   move        The stream's placement changed, and its row follows its leader. It keeps its Raft
 *               group. Its creation time changes before nats-server 2.12, after a repeated create.
 *   replaced    It was deleted and created in another region, as in a failover that keeps names. The
 *               newer stream takes the row, and nothing of the old one is kept.
 *   stale copy  A server that missed the delete still lists the old stream. It is counted for that
 *               server, and only the writes that it accepts reach the row (stale_writes.c).
 *
 * None of this applies in a stretch cluster, where the replicas of one stream are in several regions.
 *
 * A server reports a stream's state first, and then its mirror state, config and consumers, which have
 * no creation time. So the decision about the state also holds for what follows it from that server.
 *
 * See: tests/unit/core/events/test_model_identity.c
 */
#include "stream_identity.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/mirrors/origin_break.h"
#include "core/health/promotion/subject_drift.h"
#include "core/health/recovery/harm.h"
#include "core/health/recovery/moved.h"
#include "core/health/run_effects.h"
#include "core/health/stream_alarms.h"
#include "core/model/wiring.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/created_time.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "source.h"

/* time for the failover that replaced a stream to become known */
#define EXPLAINED_NS (5 * NS_PER_S)
#define HOME_BYTES 1024

bool identity_is_same_region(const struct model *model, uint32_t one, uint32_t other)
{
    uint32_t region = model->streams[one].region;
    return region != ROW_NONE && region == model->streams[other].region;
}

/* ---- a stream that was created again in another region ---- */

static bool has_mirror_older_than(const struct model *model, const struct stream_row *row,
                                  int64_t created_ns)
{
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        int64_t mirror_ns = model->streams[model->mirrors[m].stream].created_ns;
        if (mirror_ns != 0 && mirror_ns < created_ns) {
            return true;
        }
    }
    return false;
}

static void forget_samples(struct stream_row *row)
{
    history_clear(&row->history);
    row->peak_per_s = 0;
    row->sample_mono_ns = NEVER;
    row->prev_mono_ns = NEVER;
    row->seen_mono_ns = NEVER;
    row->gone_mono_ns = NEVER;
    row->replica_mono_ns = NEVER;
    row->applying_mono_ns = NEVER;
    row->bare_mono_ns = NEVER;
    row->is_from_leader = false;
    row->last_seq = 0;
    row->last_ts_ns = 0;
    row->oldest_seq = 0;
    row->oldest_ts_ns = 0;
    row->end = (struct moved_end){0};
    row->origin_break = ORIGIN_WHOLE;
}

static void replace_stream(struct model *model, uint32_t stream, uint32_t region,
                           int64_t created_ns)
{
    struct stream_row *row = &model->streams[stream];
    const char *from = model->regions[row->region].name;
    bool is_by_failover = row->successor != NULL || moved_is_reclaiming(model, region);
    uint32_t successor = model_find_stream(model, row->account, row->successor);
    if (successor != ROW_NONE && model->streams[successor].mirror == ROW_NONE) {
        model->streams[successor].is_interim = true;
    }
    forget_samples(row);
    consumers_forget_stream(model, stream);
    config_forget(model, row);
    subjects_forget_stream(model, stream);
    row->subjects_hash = 0;
    row->subjects_reports = 0;
    model_free_text(model, &row->successor);
    row->successor_seq = 0;
    row->successor_at_ns = 0;
    alarms_forget_move(model, row);
    harm_end_return(model, row);
    row->deleted_created_ns = row->created_ns;
    row->created_ns = created_ns;
    row->alias_created_ns = 0;
    row->split_mono_ns = 0;
    row->group_hash = 0;
    model_free_text(model, &row->former_region);
    model_set_text(model, &row->replaced_from, from);
    row->replaced_mono_ns = model->mono_ns;
    stream_set_region(model, row, region);
    writes_moved(model, row->stream);
    if (is_by_failover) {
        identity_note_reclaimed(model, row);
    }
}

void identity_note_reclaimed(struct model *model, struct stream_row *row)
{
    if (row->replaced_from != NULL && row->region != ROW_NONE) {
        struct change_row *line =
            CHANGE(model, SEV_INFO, "stream ", row->stream, " was deleted in ", row->replaced_from,
                   " and created again in ", model->regions[row->region].name);
        run_effect_note(model, line, EFFECT_STREAM, (uint32_t)(row - model->streams));
        model_set_text(model, &row->former_region, row->replaced_from);
        model_free_text(model, &row->replaced_from);
    }
}

void identity_evaluate(struct model *model)
{
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        if (row->replaced_from == NULL || row->region == ROW_NONE) {
            continue;
        }
        if (moved_is_reclaiming(model, row->region)) {
            identity_note_reclaimed(model, row);
        } else if (model_age(model, row->replaced_mono_ns) >= EXPLAINED_NS) {
            model_free_text(model, &row->replaced_from);
            if (has_mirror_older_than(model, row, row->created_ns)) {
                origin_note_recreated(model, row);
            }
        }
    }
}

void identity_note_home(struct model *model, uint32_t holder, uint32_t stream, const char *raw)
{
    struct config {
        char home[HOME_BYTES];
    } config = {""};
    static const struct json_field fields[] = {
        {PLAN_HOME, JSON_AS_TEXT(struct config, home)},
        {0},
    };
    char cluster[HOME_BYTES];
    struct stream_row *origin = &model->streams[stream];
    /* Every poll brings every config, and most lack these keys, which the search finds out sooner. */
    bool has_home = raw != NULL && strstr(raw, PLAN_HOME) != NULL &&
                    json_decode(json_get(json_span_text(raw), "metadata"), fields, &config);
    struct tail_record record;
    if (raw != NULL) {
        bool may_have_record =
            strstr(raw, TAIL_RECORD_KEY) != NULL || strstr(raw, TAIL_RECORD_LATE_KEY) != NULL;
        bool has_record = may_have_record && tail_record_read_any(json_span_text(raw), &record);
        model->streams[holder].tail_state =
            (uint8_t)(has_record ? tail_record_state(&record) : TAIL_NO_RECORD);
    }
    model->streams[holder].is_home_retired =
        has_home && json_has(json_span_text(config.home), PLAN_HOME_SURVIVOR);
    if (!has_home || !identity_is_same_region(model, holder, stream) ||
        !json_get_text(json_span_text(config.home), "cluster", cluster, sizeof(cluster))) {
        return;
    }
    uint32_t home = model_find_region(model, cluster);
    if (home != ROW_NONE && home != origin->region && origin->former_region == NULL) {
        identity_note_reclaimed(model, origin);
        model_set_text(model, &origin->former_region, model->regions[home].name);
        /* The new origin continues the old one's sequences, so older mirrors are intact. */
        origin->origin_break =
            origin->origin_break == ORIGIN_RECREATED ? ORIGIN_WHOLE : origin->origin_break;
    }
}

/* ---- one replica's report ---- */

enum report {
    REPORT_OWN,       /* of the row's stream */
    REPORT_ELSEWHERE, /* of the row's stream, from a follower in a region that it moves to or from */
    REPORT_NEWER,     /* of the stream that replaces it */
    REPORT_EARLY,     /* the same from a follower, while the row's own leader still reports */
    REPORT_STALE,     /* of a stream that was deleted */
};

static bool has_leader(const struct model *model, const struct stream_row *row)
{
    return row->is_from_leader && model_age(model, row->sample_mono_ns) <=
                                      MISSES * judge_streams_interval(model, row->region);
}

static bool follows_our_leader(const struct model *model, const struct stream_row *row,
                               const struct evt_stream *event)
{
    return !event->is_leader && row->is_from_leader && row->sample_server != ROW_NONE &&
           text_equal(event->leader, model->servers[row->sample_server].name);
}

static uint64_t hash_group(const struct evt_stream *event)
{
    return event->group != NULL ? hash_text(HASH_SEED, event->group) | 1 : 0;
}

static bool is_deleted_one(const struct stream_row *row, int64_t created_ns)
{
    int64_t apart_ns = wide_add(created_ns, -row->deleted_created_ns);
    return row->deleted_created_ns > 0 && created_ns < row->created_ns &&
           apart_ns >= -CREATED_BLUR_NS && apart_ns <= CREATED_BLUR_NS &&
           wide_add(row->created_ns, -created_ns) > CREATED_BLUR_NS;
}

static enum report classify(const struct model *model, const struct stream_row *row,
                            uint32_t region, const struct evt_stream *event)
{
    bool is_gone = row->gone_mono_ns != NEVER;
    if (row->region == ROW_NONE) {
        return REPORT_OWN;
    }
    if (row->region == region ||
        wiring_is_stretched(
            model)) { /* a server may keep its stale copy after the stream moved back */
        return !is_gone && is_deleted_one(row, event->created_ns) ? REPORT_STALE : REPORT_OWN;
    }
    if (row->is_past && row->created_ns == 0 && event->created_ns != 0) {
        return REPORT_NEWER; /* the row is from a journal, which has no creation time */
    }
    bool is_same_group = row->group_hash != 0 && hash_group(event) == row->group_hash;
    if (row->created_ns == 0 || event->created_ns == 0 || event->created_ns == row->created_ns ||
        event->created_ns == row->alias_created_ns || is_same_group ||
        follows_our_leader(model, row, event)) {
        return event->is_leader || is_gone ? REPORT_OWN : REPORT_ELSEWHERE;
    }
    if (event->created_ns < row->created_ns && !is_gone) {
        return REPORT_STALE;
    }
    return event->is_leader || is_gone || !has_leader(model, row) ? REPORT_NEWER : REPORT_EARLY;
}

/* The replicas of a restored stream may report two creation times: the snapshot's and the restore's. */
static void note_move(struct model *model, uint32_t stream, uint32_t region, int64_t created_ns)
{
    struct stream_row *row = &model->streams[stream];
    row->split_mono_ns = 0;
    if (created_ns != 0 && created_ns != row->created_ns) {
        row->alias_created_ns = row->created_ns;
        row->created_ns = created_ns;
    }
    if (row->is_from_leader && !row->is_past) {
        alarms_note_move(model, stream, region);
    }
}

/* A replica of the same Raft group is no recreated stream, whatever time it reports. */
static void note_split(const struct model *model, struct stream_row *row,
                       const struct evt_stream *event)
{
    if (row->group_hash != 0 && hash_group(event) == row->group_hash &&
        event->created_ns != row->created_ns && event->created_ns != 0 && row->created_ns != 0) {
        row->alias_created_ns = event->created_ns;
        row->split_mono_ns = model->mono_ns;
    }
}

bool identity_is_recreated(const struct stream_row *row, const struct evt_stream *event)
{
    return row->created_ns != 0 && event->created_ns != 0 && event->created_ns != row->created_ns &&
           event->created_ns != row->alias_created_ns;
}

void identity_take_created(struct stream_row *row, const struct evt_stream *event)
{
    if (event->created_ns == 0 || event->created_ns == row->created_ns) {
        return;
    }
    if (event->created_ns == row->alias_created_ns) {
        row->alias_created_ns = row->created_ns;
    } else {
        row->split_mono_ns = 0;
    }
    row->created_ns = event->created_ns;
}

bool identity_accepts(struct model *model, uint32_t stream, uint32_t region,
                      const struct evt_stream *event)
{
    struct stream_row *row = &model->streams[stream];
    enum report report = classify(model, row, region, event);
    uint32_t server = model_find_server(model, event->server);
    if (server != ROW_NONE) {
        struct server_row *reporter = &model->servers[server];
        bool is_foreign = report == REPORT_STALE || report == REPORT_EARLY;
        reporter->foreign_hash = is_foreign ? row->hash : 0;
        if (report == REPORT_STALE && reporter->stale_taken++ == 0) {
            model_set_text(model, &reporter->stale_stream, row->stream);
        }
    }
    switch (report) {
    case REPORT_OWN:
        if (event->created_ns != row->created_ns) {
            origin_end_recreation(model, row);
        }
        if (row->region != ROW_NONE && row->region != region && !wiring_is_stretched(model)) {
            note_move(model, stream, region, event->created_ns);
        } else {
            note_split(model, row, event);
        }
        /* The row keeps its group until it has taken a recreated stream's time from the leader. */
        if (event->group != NULL && !identity_is_recreated(row, event)) {
            row->group_hash = hash_group(event);
        }
        return true;
    case REPORT_NEWER:
        replace_stream(model, stream, region, event->created_ns);
        return true;
    case REPORT_ELSEWHERE:
        row->alias_created_ns =
            event->created_ns != row->created_ns ? event->created_ns : row->alias_created_ns;
        break;
    case REPORT_STALE:
        row->deleted_created_ns = event->created_ns;
        harm_note_stale(model, row, region, event);
        break;
    case REPORT_EARLY:
        break;
    }
    return false;
}

bool identity_accepts_handover(struct model *model, uint32_t stream, uint32_t region,
                               const struct evt_past_stream *event)
{
    struct stream_row *row = &model->streams[stream];
    if (row->region == ROW_NONE || row->region == region || event->created_ns == row->created_ns ||
        wiring_is_stretched(model)) {
        return true;
    }
    if (event->created_ns > row->created_ns) {
        replace_stream(model, stream, region, event->created_ns);
        return true;
    }
    if (event->successor != NULL && row->former_region == NULL) {
        model_set_text(model, &row->former_region, model->regions[region].name);
    }
    return false;
}

bool identity_is_foreign(const struct model *model, const char *server, const char *account,
                         const char *stream)
{
    uint32_t reporter = model_find_server(model, server);
    if (reporter == ROW_NONE || model->servers[reporter].foreign_hash == 0) {
        return false;
    }
    uint32_t row = model_find_stream(model, account, stream);
    return row != ROW_NONE && model->streams[row].hash == model->servers[reporter].foreign_hash;
}

void identity_note_list(struct model *model, uint32_t server, const struct evt_streams *event)
{
    struct server_row *row = &model->servers[server];
    row->stale = event->is_complete || row->stale_taken > 0 ? row->stale_taken : row->stale;
    row->stale_taken = 0;
    row->foreign_hash = 0;
    if (row->stale == 0) {
        model_free_text(model, &row->stale_stream);
    }
}

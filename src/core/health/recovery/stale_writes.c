/*
 * stale_writes.c - the writes that a deleted stream accepts when its region returns without a gate.
 *
 * Why:   the servers erase the stale copy within seconds, and nothing else records what it held.
 * How:   the stream that took the name was created after the delete. So a stale copy's message with a
 *        later time is a write after the failover, and so is every message after that one.
 * Rules: writes are an alarm until an operator acknowledges them, or a reconcile has recovered them.
 *        A bucket had two writers all the same. The count is a lower bound. The last sequence seen
 *        before the outage is not the origin's end, because the unreplicated tail follows it: only
 *        the stale copy's leader knows the end.
 * See:   include/farshore/core/health/view_harm.h; tests/unit/core/health/recovery/test_harm.c
 */
#include "core/health/judge.h"
#include "core/health/stream_alarms.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "harm.h"
#include "moved.h"
#include "unrecovered.h"

#define SHOWN_NS (60 * NS_PER_MINUTE)
#define SAMPLED_INTERVALS 2 /* a stale copy that is listed for less was seen too briefly */

static const char *const state_names[] = {
    [HARM_NONE] = "NONE",
    [HARM_NO_STALE_COPY] = "NO STALE COPY SEEN",
    [HARM_NO_WRITE] = "NO WRITE SEEN",
    [HARM_NOT_WATCHED] = "NOT WATCHED",
    [HARM_UNKNOWN] = "SEEN TOO BRIEFLY",
    [HARM_AMBIGUOUS] = "WRITER UNKNOWN",
    [HARM_WRITES] = "WRITES",
    [HARM_RECOVERED] = "WRITES RECOVERED",
};
const struct name_table names_harm_state = {state_names, HARM_STATES};

static int64_t time_since(const struct model *model, int64_t at_ns)
{
    return wide_add(model->at_ns, -wide_count(at_ns));
}

/* Delete markers, scheduled messages and sourced ones have sequences too, and no client wrote them. */
static bool may_server_write(const struct stream_row *row)
{
    struct json_span config = json_span_text(row->raw_config);
    return row->raw_config == NULL || row->mirror != ROW_NONE || row->sources != NULL ||
           json_u64(config, "subject_delete_marker_ttl") > 0 ||
           json_is_true(config, "allow_msg_schedules");
}

/* ---- input ---- */

struct past_harm harm_last_return(const struct stream_row *row)
{
    const struct return_harm *harm = &row->harm;
    if (harm->region == NULL) {
        return row->past_harm;
    }
    bool is_earlier = harm->stale_since_ns > 0 && harm->stale_since_ns < harm->back_at_ns;
    return (struct past_harm){.region = harm->region,
                              .first_ns = is_earlier ? harm->stale_since_ns : harm->back_at_ns,
                              .last_ns = wide_later(harm->back_at_ns, harm->stale_at_ns),
                              .writes = harm->state == HARM_WRITES ? harm_writes(harm) : 0,
                              .written_ns = harm->stale_at_ns};
}

int64_t harm_past_writes(const struct model *model, const struct stream_row *row)
{
    const struct past_harm *past = &row->past_harm;
    return past->region != NULL && past->written_ns > model->acknowledged_ns ? past->writes : 0;
}

/* Several processes may report the same writes, so counts are never added. */
static void keep_past(struct model *model, struct stream_row *row, const struct past_harm *more)
{
    struct past_harm *past = &row->past_harm;
    bool has_writes = more->writes > 0 && more->written_ns > model->acknowledged_ns;
    if (has_writes || harm_past_writes(model, row) == 0) {
        model_set_text(model, &past->region, more->region);
    }
    if (has_writes) {
        past->writes = wide_later(harm_past_writes(model, row), more->writes);
        past->written_ns = wide_later(past->written_ns, more->written_ns);
    }
    if (more->last_ns > past->last_ns) {
        past->first_ns = more->first_ns;
        past->last_ns = more->last_ns;
    }
    stream_mark(model, row);
}

void harm_end_return(struct model *model, struct stream_row *row)
{
    if (row->harm.region != NULL) {
        const struct past_harm ended = harm_last_return(row);
        keep_past(model, row, &ended);
    }
    model_free_text(model, &row->harm.region);
    row->harm = (struct return_harm){0};
}

void harm_note_second_writer(struct model *model, struct stream_row *row, int64_t at_ns)
{
    if (at_ns > model->acknowledged_ns && !may_server_write(row)) {
        keep_past(model, row,
                  &(struct past_harm){.region = model->regions[row->region].name,
                                      .writes = 1,
                                      .written_ns = at_ns});
    }
}

void harm_acknowledge(struct model *model, const struct evt_acknowledged *event)
{
    if (event->until_ns <= model->acknowledged_ns) {
        return;
    }
    uint32_t before = alarms_count_harm(model);
    model->acknowledged_ns = event->until_ns;
    harm_evaluate(model);
    harm_evaluate_consumers(model);
    if (alarms_count_harm(model) < before) {
        CHANGE(model, SEV_INFO, event->user != NULL ? event->user : "an operator",
               " acknowledged the harm of a return");
    }
}

static void add_writes(struct return_harm *harm, uint64_t first_seq, uint64_t last_seq)
{
    if (first_seq > 0 && first_seq <= last_seq) {
        if (harm->state == HARM_RECOVERED && last_seq > harm->last_seq) {
            harm->state = HARM_WRITES;
        }
        bool is_earlier = harm->first_seq == 0 || first_seq < harm->first_seq;
        harm->first_seq = is_earlier ? first_seq : harm->first_seq;
        harm->last_seq = last_seq > harm->last_seq ? last_seq : harm->last_seq;
    }
}

static void add_sighting(struct return_harm *harm, int64_t first_at_ns, int64_t last_at_ns)
{
    if (first_at_ns > 0) {
        bool is_earlier = harm->stale_since_ns == 0 || first_at_ns < harm->stale_since_ns;
        harm->stale_since_ns = is_earlier ? first_at_ns : harm->stale_since_ns;
        harm->stale_at_ns = wide_later(harm->stale_at_ns, last_at_ns);
    }
}

/* A follower whose server has been up since before the delete has not returned: it only applies that late. */
static bool is_deleted_late(const struct model *model, const struct stream_row *row,
                            const struct evt_stream *event)
{
    uint32_t server = model_find_server(model, event->server);
    return server != ROW_NONE && model->servers[server].state == SERVER_UP &&
           model->servers[server].since.at_ns < row->created_ns && !event->is_leader &&
           event->last_ts_ns <= row->created_ns;
}

void harm_note_stale(struct model *model, struct stream_row *row, uint32_t region,
                     const struct evt_stream *event)
{
    struct return_harm *harm = &row->harm;
    if (moved_former_region(model, row) != region || coverage_is_own(row->stream) ||
        is_deleted_late(model, row, event)) {
        return;
    }
    model_set_text(model, &harm->region, row->former_region);
    harm->back_at_ns = harm->back_at_ns > 0 ? harm->back_at_ns : model->at_ns;
    add_sighting(harm, model->at_ns, model->at_ns);
    if (event->last_ts_ns <= row->created_ns) {
        harm->end_seq = event->last_seq > harm->end_seq ? event->last_seq : harm->end_seq;
        harm->has_end = harm->has_end || event->is_leader;
    } else if (event->last_seq > harm->end_seq) {
        add_writes(harm, harm->has_end ? harm->end_seq + 1 : event->last_seq, event->last_seq);
    }
}

void harm_take_handover(struct model *model, struct stream_row *row,
                        const struct evt_past_return *event)
{
    struct return_harm *harm = &row->harm;
    uint32_t past = model_find_region(model, event->past_region);
    if (past != ROW_NONE) {
        keep_past(model, row,
                  &(struct past_harm){.region = model->regions[past].name,
                                      .first_ns = event->past_first_ns,
                                      .last_ns = event->past_last_ns,
                                      .writes = event->past_writes,
                                      .written_ns = event->past_written_ns});
    }
    if (event->back_at_ns <= 0 || model_find_region(model, event->region) == ROW_NONE ||
        row->region == ROW_NONE || !text_equal(model->regions[row->region].name, event->cluster)) {
        return;
    }
    model_set_text(model, &harm->region, event->region);
    if (!harm->is_watched) {
        harm->back_at_ns = event->back_at_ns;
    }
    add_sighting(harm, event->stale_since_ns, event->stale_at_ns);
    add_writes(harm, event->first_seq, event->last_seq);
}

/* ---- evaluation ---- */

static bool is_listed(const struct model *model, const struct return_harm *harm, uint32_t region)
{
    return harm->stale_at_ns > 0 &&
           time_since(model, harm->stale_at_ns) <= MISSES * judge_streams_interval(model, region);
}

/*
 * A gate's folder can be older than what its server wrote afterwards, so it must reach the last write
 * that was seen. A failback removes a whole record, so the result is kept.
 */
static bool is_recovered(const struct model *model, const struct stream_row *row, uint32_t region)
{
    struct tail_record record;
    return row->harm.state == HARM_RECOVERED ||
           (!stream_is_bucket(row->stream) && !is_listed(model, &row->harm, region) &&
            unrecovered_read_record(model, row, &record) && record.is_imported &&
            record.imported_seq >= row->harm.last_seq && tail_record_state(&record) == TAIL_WHOLE &&
            unrecovered_refused(model, row->account, row->stream) == ROW_NONE);
}

/* A slow server lists a drained origin long after its delete. The record is stored at the run's end. */
static bool may_have_accepted_writes(const struct model *model, const struct stream_row *row)
{
    return !unrecovered_was_drained(model, row) &&
           (row->harm.is_watched || !moved_is_reclaiming(model, row->region));
}

static enum harm_state state_of(const struct model *model, const struct stream_row *row,
                                uint32_t region)
{
    const struct return_harm *harm = &row->harm;
    if (harm_writes(harm) > 0) {
        return is_recovered(model, row, region) ? HARM_RECOVERED
               : may_server_write(row)          ? HARM_AMBIGUOUS
                                                : HARM_WRITES;
    }
    if (harm->stale_at_ns == 0) {
        return HARM_NO_STALE_COPY;
    }
    int64_t sampled_ns = wide_add(harm->stale_at_ns, -wide_count(harm->stale_since_ns));
    bool is_brief = sampled_ns < SAMPLED_INTERVALS * judge_streams_interval(model, region);
    return is_brief && !is_listed(model, harm, region) && may_have_accepted_writes(model, row)
               ? HARM_UNKNOWN
               : HARM_NO_WRITE;
}

/* Has a failback moved the stream to that region, or a demote one of its mirrors? */
static bool has_copy_in(const struct model *model, const struct stream_row *row, uint32_t region)
{
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (mirror->region == region && mirror->gone_mono_ns == NEVER &&
            mirror->created_ns > row->created_ns) {
            return true;
        }
    }
    return row->region == region;
}

static void note_return(struct model *model, struct stream_row *row, uint32_t former)
{
    struct return_harm *harm = &row->harm;
    bool was_away = harm->is_away;
    harm->is_away = model->regions[former].moved == MOVED_AWAY;
    if (was_away && !harm->is_away) {
        model_set_text(model, &harm->region, row->former_region);
        harm->back_at_ns = model->at_ns;
        harm->is_watched = true;
    }
}

/* Watchers can stop a stale bucket before any sample shows it. True if only its folders show the writes. */
static bool note_folder_writes(struct model *model, struct stream_row *row)
{
    struct tail_record record;
    if (!stream_is_bucket(row->stream) || harm_writes(&row->harm) > 0 ||
        harm_past_writes(model, row) > 0 || !unrecovered_read_record(model, row, &record) ||
        record.written_ns <= model->acknowledged_ns || may_server_write(row)) {
        return false;
    }
    keep_past(model, row,
              &(struct past_harm){
                  .region = row->former_region, .writes = 1, .written_ns = record.written_ns});
    return true;
}

/* True if the log should have a line: when the alarm begins, and once more with the final count. */
static bool evaluate_stream(struct model *model, struct stream_row *row)
{
    struct return_harm *harm = &row->harm;
    uint32_t former = moved_former_region(model, row);
    if (former != ROW_NONE && !coverage_is_own(row->stream)) {
        note_return(model, row, former);
        if (note_folder_writes(model, row)) {
            return true;
        }
    }
    if (harm->region == NULL) {
        return false;
    }
    uint32_t region = model_find_region(model, harm->region);
    enum harm_state before = harm->state;
    harm->state = region != ROW_NONE ? state_of(model, row, region) : before;
    if (harm->state == HARM_RECOVERED && before != HARM_RECOVERED && harm->is_raised) {
        CHANGE(model, SEV_OK, "the writes to the stale copy of ", row->stream, " are recovered");
    }
    bool is_old = time_since(model, wide_later(harm->back_at_ns, harm->stale_at_ns)) > SHOWN_NS;
    if (region == ROW_NONE || row->gone_mono_ns != NEVER || has_copy_in(model, row, region) ||
        (is_old && former == ROW_NONE)) {
        harm_end_return(model, row);
        return false;
    }
    harm->is_raised =
        harm->state >= HARM_UNKNOWN && harm->state <= HARM_WRITES &&
        harm->stale_at_ns > model->acknowledged_ns &&
        (harm->state == HARM_WRITES || time_since(model, harm->stale_at_ns) <= SHOWN_NS);
    bool has_final_count = harm->state == HARM_WRITES && !is_listed(model, harm, region) &&
                           harm->logged_writes != harm_writes(harm);
    if (!harm->is_raised || (harm->state == before && !has_final_count)) {
        return false;
    }
    harm->logged_writes = harm_writes(harm);
    return true;
}

/* A new process gets the consumers after the streams, so it cannot know at once that none has stopped. */
static void expire_past(struct model *model, struct stream_row *row)
{
    if (row->past_harm.region == NULL || harm_past_writes(model, row) > 0 ||
        time_since(model, row->past_harm.last_ns) <= SHOWN_NS ||
        model_age(model, model->begun_mono_ns) <= NS_PER_MINUTE) {
        return;
    }
    for (uint32_t at = row->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        if (model->consumers[at].pulls.is_stopped) {
            return;
        }
    }
    model_free_text(model, &row->past_harm.region);
    row->past_harm = (struct past_harm){0};
}

void harm_evaluate(struct model *model)
{
    struct alarm_log log = {0};
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        if (row->account != NULL && evaluate_stream(model, row)) {
            alarms_log_each(model, &log, alarms_kind_of_harm(model, row), i);
        }
        expire_past(model, row);
    }
    alarms_log_rest(model, &log);
}

/* ---- views ---- */

bool view_harm(const struct model *model, size_t *at, struct harm_view *out)
{
    while (*at < model->stream_count) {
        const struct stream_row *row = &model->streams[(*at)++];
        const struct return_harm *harm = &row->harm;
        uint32_t former = moved_former_region(model, row);
        bool is_known = harm->region != NULL && harm->state != HARM_NONE;
        bool has_count = harm->state == HARM_WRITES || harm->state == HARM_RECOVERED;
        bool is_missed = harm->region == NULL && !harm->is_away && former != ROW_NONE &&
                         judge_answers(model, former) && !has_copy_in(model, row, former) &&
                         !coverage_is_own(row->stream) && !unrecovered_was_drained(model, row);
        if (row->account != NULL && (is_known || is_missed)) {
            *out = (struct harm_view){.state = is_known ? harm->state : HARM_NOT_WATCHED,
                                      .account = row->account,
                                      .stream = row->stream,
                                      .region = is_known ? harm->region : row->former_region,
                                      .writes = has_count ? harm_writes(harm) : -1,
                                      .back_at_ns = harm->back_at_ns};
            return true;
        }
    }
    return false;
}

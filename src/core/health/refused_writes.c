/*
 * refused_writes.c - see refused_writes.h.
 *
 * How:   a write probe through the stream's own region fails, and the stream has no working leader or
 *        the failure has outlasted an election. Or JetStream has stopped on most servers of the region,
 *        and the stream has no quorum.
 * Rules: a probe that never succeeded may be at fault itself, so it counts only beside a missing
 *        quorum. Failovers, fences and returning regions have their own alarms. During any other run, only
 *        the time counts, because the run itself fences streams and changes their leaders.
 * See:   tests/unit/core/health/test_stream_quorum.c
 */
#include "refused_writes.h"

#include "core/health/regions/witness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_run.h"
#include "judge.h"
#include "stream_alarms.h"
#include "stream_life.h"
#include "stream_quorum.h"

static const char *find_disabled(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->region == region && server->state == SERVER_UP && server->is_disabled) {
            return server->name;
        }
    }
    return NULL;
}

const char *refused_writes_cause(const struct model *model, const struct stream_row *row,
                                 const char **server)
{
    *server = find_disabled(model, row->region);
    if (*server != NULL) {
        return "JetStream is disabled on ";
    }
    *server = stream_broken_by(model, row);
    if (*server != NULL) {
        return "its replica has stopped on ";
    }
    if (stream_is_led_alone(model, row)) {
        return "its leader has no quorum";
    }
    return stream_has_leader(model, row) ? "its write probes fail" : "it has no leader";
}

/* A probe that no stream has answered yet is matched by its subject. */
static struct stream_row *find_probed(struct model *model, const struct write_row *write)
{
    const char *account = view_account_name(model, write->account_key);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        if (row->region == write->via && text_equal(row->subject, write->subject) &&
            row->successor == NULL && (account == NULL || text_equal(row->account, account)) &&
            stream_last_role(model, row) == STREAM_IS_WRITER) {
            return row;
        }
    }
    return NULL;
}

static bool is_serving(const struct model *model, uint32_t index)
{
    const struct region_row *region = &model->regions[index];
    return (region->verdict == VERDICT_OK || region->verdict == VERDICT_DEGRADED) &&
           region->writers > 0 && !judge_is_clearing(model, region);
}

static bool may_be_refused(const struct model *model, const struct write_row *write)
{
    return write_has_failed(write) &&
           model_age(model, write->mono_ns) <= MISSES * model->interval_ns &&
           (write->owner_region == write->via || write->owner_region == ROW_NONE) &&
           is_serving(model, write->via);
}

static bool is_refused(const struct model *model, const struct write_row *write,
                       const struct stream_row *row)
{
    bool is_explained =
        find_disabled(model, row->region) != NULL || stream_broken_by(model, row) != NULL;
    if (stream_is_led_alone(model, row)) {
        return true;
    }
    if (write->stream == NULL) {
        bool is_reported = row->sample_mono_ns != NEVER && !row->is_past;
        return write->result == WRITE_NO_RESPONDERS && !stream_has_leader(model, row) &&
               (is_explained || is_reported);
    }
    return (is_explained && !stream_has_leader(model, row)) ||
           model_age(model, write->failing_mono_ns) >= LEADERLESS_NS;
}

/* ---- during a run ---- */

/* An overdue run counts, because what stalls its streams may stall its heartbeats too. */
static bool has_planned_run(const struct model *model)
{
    int64_t lost_ns = run_sees_heartbeats(model) ? RUN_LOST_NS : RUN_QUIET_NS;
    bool has_one = false;
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        bool is_lost = !run->is_here && model_age(model, run->received_mono_ns) > lost_ns;
        if (run->state == ACT_RUNNING && !is_lost) {
            if (!run_is_planned(run->traits)) {
                return false;
            }
            has_one = true;
        }
    }
    return has_one;
}

/* A probe that has never succeeded proves no write either. */
static bool has_succeeded_lately(const struct model *model, const struct write_row *write)
{
    int64_t last_ns = write_has_failed(write) ? write->failing_mono_ns : write->mono_ns;
    return write->stream != NULL && model_age(model, last_ns) < RUN_NO_WRITES_NS;
}

bool refused_writes_is_stalled(const struct model *model, const struct write_row *write)
{
    uint32_t region = write->owner_region;
    if (!write_has_failed(write) || write->stream == NULL || has_succeeded_lately(model, write) ||
        region == ROW_NONE || model->regions[region].verdict > VERDICT_DEGRADED ||
        !has_planned_run(model) || !witness_counts_write(model, write, region, write->via)) {
        return false;
    }
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *other = &model->writes[i];
        if (text_equal(other->subject, write->subject) &&
            text_equal(other->account_key, write->account_key) &&
            has_succeeded_lately(model, other)) {
            return false;
        }
    }
    return true;
}

/* The run may have fenced it, so it is found by its name and not by its subject. */
static struct stream_row *find_last_writer(struct model *model, const struct write_row *write)
{
    const char *account = view_account_name(model, write->account_key);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        if (row->region == write->owner_region && text_equal(row->stream, write->stream) &&
            row->gone_mono_ns == NEVER && (account == NULL || text_equal(row->account, account))) {
            return row;
        }
    }
    return NULL;
}

/* ---- the flags ---- */

/* Clear the flags, and return whether any was set. */
static bool clear_flags(struct model *model)
{
    bool was_any = false;
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        was_any = was_any || model->streams[i].refuses_writes;
        model->streams[i].refuses_writes = false;
    }
    return was_any;
}

static bool is_mostly_disabled(const struct model *model, uint32_t region)
{
    int balance = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->region == region && (server->has_jetstream || server->is_disabled)) {
            balance += server->state == SERVER_UP && server->is_disabled ? 1 : -1;
        }
    }
    return balance > 0;
}

/* After a write error a server still responds, but its Raft groups have stopped, the meta group too. */
static bool has_left_meta_group(const struct model *model, uint32_t region)
{
    struct peer_reports peers;
    return is_serving(model, region) && judge_has_reported(model, region) &&
           judge_peers_of(model, region, &peers) && 2 * peers.alive < peers.known;
}

/* log is NULL if the alarm was already raised. */
static void raise_alarm(struct model *model, struct stream_row *row, struct alarm_log *log)
{
    bool is_new = !row->refuses_writes;
    row->refuses_writes = true;
    stream_mark(model, row);
    if (log != NULL && is_new) {
        alarms_log_each(model, log, ALARM_NO_WRITES, (uint32_t)(row - model->streams));
    }
}

static void raise_in_region(struct model *model, uint32_t region, struct alarm_log *log)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->region == region && row->successor == NULL &&
            !coverage_is_own(row->stream) &&
            (!stream_has_leader(model, row) || stream_is_led_alone(model, row)) &&
            stream_last_role(model, row) == STREAM_IS_WRITER) {
            raise_alarm(model, row, log);
        }
    }
}

static void raise_stalled(struct model *model, struct alarm_log *log)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *write = &model->writes[i];
        struct stream_row *row =
            refused_writes_is_stalled(model, write) ? find_last_writer(model, write) : NULL;
        if (row != NULL) {
            raise_alarm(model, row, log);
        }
    }
}

void refused_writes_evaluate(struct model *model)
{
    struct alarm_log log = {0}, *news = clear_flags(model) ? NULL : &log;
    raise_stalled(model, news);
    if (alarms_is_run_active(model)) {
        alarms_log_rest(model, &log);
        return;
    }
    for (uint32_t i = 0; i < model->write_count; i++) {
        struct write_row *write = &model->writes[i];
        struct stream_row *row = may_be_refused(model, write) ? find_probed(model, write) : NULL;
        if (row != NULL && is_refused(model, write, row)) {
            write->owner_region =
                row->region; /* so that the probe counts for the region's verdict */
            raise_alarm(model, row, news);
        }
    }
    for (uint32_t region = 0; region < model->region_count; region++) {
        if (is_mostly_disabled(model, region) || has_left_meta_group(model, region)) {
            raise_in_region(model, region, news);
        }
    }
    alarms_log_rest(model, &log);
}

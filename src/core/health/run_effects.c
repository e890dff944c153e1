/*
 * run_effects.c - is a change that the servers report the intended effect of a run?
 *
 * Why:   a run fences, renames and moves streams, and the polls report that like any fault.
 * Rules: a run explains a change only if all of these hold.
 *        - One of its steps can cause that kind of change, and names that stream or DNS record.
 *        - Such a step has begun, and the last one has not ended more than SEEN_NS ago.
 *        - The run has not stopped, and still reports.
 *        - No server or link has failed lately, except in the region that the run gives up.
 *        - A problem has not lasted too long. If it does, its line is unfolded after all.
 *          Failing writes get less time in a planned run than in a failover (refused_writes.h).
 *        Another process's run is reported late, so a line is evaluated again during SETTLE_NS.
 * See:   docs/tasks/monitoring.md "A run's intended effects"; tests/unit/core/health/test_run_effects.c
 */
#include "run_effects.h"

#include <string.h>

#include "core/health/promotion/subject_drift.h"
#include "core/health/regions/witness_impl.h"
#include "core/util/line.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/views/view_account.h"
#include "refused_writes.h"

#define SEEN_NS (12 * NS_PER_S)   /* by then every poll has shown a step's changes */
#define SETTLE_NS (6 * NS_PER_S)  /* for a late report, or a frozen server's silence */
#define FAULT_NS (150 * NS_PER_S) /* an older fault causes no new changes */

#define BIT(phase) (UINT64_C(1) << (phase))
#define STOPS_WRITES                                                                               \
    (BIT(PHASE_FENCE) | BIT(PHASE_UNFENCE) | BIT(PHASE_EMPTY) | BIT(PHASE_PROMOTE) |               \
     BIT(PHASE_MOVE) | BIT(PHASE_CANCEL) | BIT(PHASE_NAMES) | BIT(PHASE_BRIDGE) |                  \
     BIT(PHASE_DISCARD))
#define CHANGES_STREAM                                                                             \
    (STOPS_WRITES | BIT(PHASE_MIRRORS) | BIT(PHASE_NUDGE) | BIT(PHASE_REPAIR) |                    \
     BIT(PHASE_OWN_STREAMS))
#define ELECTS_META_LEADER (BIT(PHASE_LEADER) | BIT(PHASE_QUORUM) | BIT(PHASE_PEERS))
static_assert(PHASES <= 64, "a set of phases has 64 bits");

uint32_t run_number(const struct run_row *run)
{
    return (uint32_t)hash_finish(hash_bytes(HASH_SEED, run->run, strlen(run->run))) | 1;
}

/* ---- when a run's steps were at work ---- */

/* Does this run explain a change at that time? The steps that could are added one by one. */
struct inquiry {
    const struct model *model;
    const struct run_row *run;
    int64_t mono_ns;   /* of the change, or a later time at which its problem still lasts */
    int64_t onset_ns;  /* of the change */
    int64_t linger_ns; /* how long after a step its changes may appear */
    bool has_steps, has_begun, has_not_ended;
};

static bool was_active(const struct model *model, const struct run_row *run, int64_t mono_ns,
                       int64_t linger_ns)
{
    switch (run->state) {
    case ACT_RUNNING:
        return mono_ns >= wide_add(run->since.mono_ns, -RUN_REPORT_NS) &&
               !run_is_overdue(model, run) &&
               (run->is_here || model_age(model, run->received_mono_ns) < RUN_QUIET_NS);
    case ACT_DONE:
        return mono_ns < wide_add(run->since.mono_ns, linger_ns);
    case ACT_STOPPED:
        return mono_ns < run->since.mono_ns;
    case ACT_REFUSED:
    case ACT_GIVEN_UP:
        break;
    }
    return false;
}

static void add_step(struct inquiry *inquiry, const struct run_step_row *step)
{
    const struct run_row *run = inquiry->run;
    int64_t since_ns = step->since.mono_ns;
    inquiry->has_steps = true;
    if (step->state == ACT_STEP_NOT_STARTED) {
        bool is_running = run->state == ACT_RUNNING;
        inquiry->has_not_ended |= is_running;
        inquiry->has_begun |= is_running && !run->is_here &&
                              model_age(inquiry->model, inquiry->onset_ns) < RUN_REPORT_NS;
    } else if (step->state != ACT_STEP_REFUSED) {
        int64_t begin_ns = wide_add(since_ns, step->state == ACT_STEP_RUNNING ? 0 : -step->took_ns);
        inquiry->has_begun |= since_ns == NEVER || begin_ns <= inquiry->mono_ns + RUN_REPORT_NS;
        inquiry->has_not_ended |= since_ns == NEVER || step->state == ACT_STEP_RUNNING ||
                                  inquiry->mono_ns < wide_add(since_ns, inquiry->linger_ns);
    }
}

static void add_steps_of_phases(struct inquiry *inquiry, uint64_t phases)
{
    for (uint32_t i = 0; i < inquiry->run->step_count; i++) {
        if ((BIT(inquiry->run->steps[i].class.phase) & phases) != 0) {
            add_step(inquiry, &inquiry->run->steps[i]);
        }
    }
}

static bool is_at_work(const struct inquiry *inquiry)
{
    return inquiry->has_begun && (inquiry->has_not_ended || run_has_unknown_steps(inquiry->run));
}

/* Is this the region that the run takes the writes from, or gives them to? */
static bool is_end_of_route(const struct inquiry *inquiry, uint32_t region, bool is_from)
{
    const char *from = inquiry->run->from, *to = inquiry->run->to;
    run_switch_route(inquiry->run->verb, &from, &to);
    return region < inquiry->model->region_count &&
           text_equal(inquiry->model->regions[region].name, is_from ? from : to);
}

/* ---- streams ---- */

static bool is_named(const struct stream_row *row, const char *name)
{
    return row->account != NULL && row->stream[0] == name[0] && strcmp(row->stream, name) == 0;
}

static bool is_label_of(const char *account, const struct step_stream *id)
{
    size_t bytes = id->label_bytes - id->name_bytes - 1;
    return account != NULL && strncmp(account, id->label, bytes) == 0 && account[bytes] == '\0';
}

/*
 * account is a display name, or NULL if it is unknown. A step's id has an account only if the plan has
 * several. Without one, a shared name proves nothing.
 */
static void add_steps_of_name(struct inquiry *inquiry, const char *account, const char *name,
                              uint64_t phases)
{
    const struct model *model = inquiry->model;
    const struct run_row *run = inquiry->run;
    enum tri is_shared = TRI_UNKNOWN;
    for (uint32_t i = run_first_step_of(run, name); i != ROW_NONE; i = run->steps[i].sibling) {
        if ((BIT(run->steps[i].class.phase) & phases) == 0) {
            continue;
        }
        struct step_stream id = step_stream_of(run->steps[i].id);
        bool can_compare = account != NULL && id.label != id.name;
        if (!can_compare && is_shared == TRI_UNKNOWN) {
            is_shared = stream_name_is_shared(model, name) ? TRI_YES : TRI_NO;
        }
        if (can_compare
                ? is_label_of(account, &id) || is_label_of(view_account_key(model, account), &id)
                : is_shared == TRI_NO) {
            add_step(inquiry, &run->steps[i]);
        }
    }
    /* A step that is not known here may be about any stream. */
    inquiry->has_begun |= run_has_unknown_steps(run) && (run->begun_phases & phases) != 0;
}

/* A mirror is also changed by the steps of its origin. */
static void add_steps_of_stream(struct inquiry *inquiry, uint32_t stream, uint64_t phases)
{
    const struct model *model = inquiry->model;
    const struct stream_row *row = stream < model->stream_count ? &model->streams[stream] : NULL;
    if (row == NULL || row->account == NULL) {
        return;
    }
    add_steps_of_name(inquiry, row->account, row->stream, phases);
    if (row->mirror != ROW_NONE) {
        const struct stream_row *origin = &model->streams[model->mirrors[row->mirror].origin];
        add_steps_of_name(inquiry, origin->account, origin->stream, phases);
    }
}

/* The writes may have passed to another stream since, so each one with the probe's subject counts. */
static void add_steps_of_write(struct inquiry *inquiry, const struct write_row *write)
{
    const struct model *model = inquiry->model;
    const char *account = view_account_name(model, write->account_key);
    if (write->stream != NULL) {
        add_steps_of_name(inquiry, account, write->stream, STOPS_WRITES);
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (text_equal(row->subject, write->subject) &&
            (account == NULL || text_equal(row->account, account))) {
            add_steps_of_name(inquiry, account, row->stream, STOPS_WRITES);
        }
    }
}

/* A reclaim leaves a stream beside its new mirror. Planned work never leaves one in a single region. */
static void add_steps_of_reclaim(struct inquiry *inquiry, uint32_t stream)
{
    const struct model *model = inquiry->model;
    if ((inquiry->run->traits & RUN_RECLAIMS_NAMES) == 0 || stream >= model->stream_count ||
        model->streams[stream].account == NULL) {
        return;
    }
    for (uint32_t m = model->streams[stream].first_mirror; m != ROW_NONE;
         m = model->mirrors[m].sibling) {
        add_steps_of_stream(inquiry, model->mirrors[m].stream, CHANGES_STREAM);
    }
}

/* ---- DNS ---- */

/* A flip is named "flip.PROVIDER", or "flip.PROVIDER.NAMETYPE" if it changes one record. */
static const struct run_step_row *find_flip(const struct run_row *run, const struct dns_row *record)
{
    char object[NAME_MAX_BYTES] = "";
    if (record->provider == NULL) {
        return NULL;
    }
    LINE_ADD(object, sizeof(object), record->provider, ".", record->name, record->type);
    uint32_t step = run_find_step(run, STEP_ROLE_FLIPS_DNS, object);
    step = step != ROW_NONE ? step : run_find_step(run, STEP_ROLE_FLIPS_DNS, record->provider);
    return step != ROW_NONE ? &run->steps[step] : NULL;
}

/* The streams move before the flip, so a record's verdict also changes while its values do not. */
static void add_flip(struct inquiry *inquiry, const struct dns_row *record, bool is_verdict)
{
    const struct model *model = inquiry->model;
    const struct run_step_row *flip = find_flip(inquiry->run, record);
    if (flip == NULL) {
        return;
    }
    uint32_t place = record->values != NULL ? dns_place(record, record->values) : ROW_NONE;
    bool is_due = is_verdict && record->verdict != DNS_MIXED && flip->state != ACT_STEP_DONE;
    if (place >= model->region_count || is_due || is_end_of_route(inquiry, place, false)) {
        struct inquiry streams = *inquiry;
        add_steps_of_phases(&streams, is_verdict ? STOPS_WRITES : 0);
        add_step(inquiry, flip);
        inquiry->has_begun |= streams.has_begun;
    }
}

/* Resolvers give the old answer until it expires. */
static int64_t longest_ttl_ns(const struct dns_row *record)
{
    int64_t ttl_s = 0;
    for (uint32_t i = 0; i < record->answer_count; i++) {
        ttl_s = wide_later(ttl_s, wide_clamp(record->answers[i].ttl_s, 0, DNS_TTL_MOST_S));
    }
    return ttl_s * NS_PER_S;
}

/* ---- the rule ---- */

static bool is_new_fault(const struct inquiry *inquiry, uint32_t region, struct since since)
{
    const struct run_row *run = inquiry->run;
    bool is_given_up = (run->traits & (RUN_ABANDONS_FROM | RUN_FENCES_FROM)) != 0 &&
                       is_end_of_route(inquiry, region, true);
    return !is_given_up && since.mono_ns > inquiry->mono_ns - FAULT_NS &&
           since.mono_ns < inquiry->mono_ns + SETTLE_NS;
}

/* A second fault can cause the same changes as the run, so the run then explains none of them. */
static bool has_other_fault(const struct inquiry *inquiry)
{
    const struct model *model = inquiry->model;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name != NULL && row->state > SERVER_UP &&
            is_new_fault(inquiry, row->region, row->since)) {
            return true;
        }
    }
    for (uint32_t i = 0; i < model->link_count; i++) {
        const struct link_row *row = &model->links[i];
        if (row->state > LINK_UP && is_new_fault(inquiry, row->from, row->since) &&
            is_new_fault(inquiry, row->to, row->since)) {
            return true;
        }
    }
    return false;
}

/* What has changed: a row of the effect's table, or else the name of a stream. */
struct subject {
    enum effect effect;
    uint32_t row;
    int64_t onset_ns;
    const char *name;
    uint32_t
        run; /* that explained it, before a step may have renamed or deleted the stream; else 0 */
};

static void add_steps_of(struct inquiry *inquiry, const struct subject *subject)
{
    const struct model *model = inquiry->model;
    uint32_t row = subject->row;
    switch (subject->effect) {
    case EFFECT_UNPROTECTED:
        add_steps_of_reclaim(inquiry, row);
        break;
    case EFFECT_STREAM:
    case EFFECT_MIRROR_STATE:
        add_steps_of_stream(inquiry, row, CHANGES_STREAM);
        if (subject->name != NULL) {
            add_steps_of_name(inquiry, NULL, subject->name, CHANGES_STREAM);
        }
        break;
    case EFFECT_WRITE_STATE:
        if (row < model->write_count) {
            add_steps_of_write(inquiry, &model->writes[row]);
        }
        break;
    case EFFECT_SOURCE_STATE:
        if (row < model->sourcing.count) {
            const struct sourcing_row *source = &model->sourcing.rows[row];
            const char *account = view_account_name(model, source->account_key);
            add_steps_of_name(inquiry, account, source->origin, CHANGES_STREAM);
            add_steps_of_name(inquiry, account, source->stream, CHANGES_STREAM);
        }
        break;
    case EFFECT_PROBED_STREAMS:
        add_steps_of_phases(inquiry, CHANGES_STREAM);
        break;
    case EFFECT_FENCE:
        add_steps_of_phases(inquiry, is_end_of_route(inquiry, row, true) ? BIT(PHASE_FENCE) : 0);
        break;
    case EFFECT_META_LEADER:
        add_steps_of_phases(inquiry, ELECTS_META_LEADER);
        break;
    case EFFECT_DNS_VALUES:
    case EFFECT_DNS_STATE:
        if (row < model->dns_count) {
            add_flip(inquiry, &model->dns[row], subject->effect == EFFECT_DNS_STATE);
        }
        break;
    case EFFECT_NONE:
    case EFFECT_RUN:
    case EFFECT_STEP:
    case EFFECT_VERDICT:
        break;
    }
}

/* The number of the run that explains a change at that time; 0 none. */
static uint32_t find_run(const struct model *model, struct subject subject, int64_t mono_ns)
{
    bool is_dns = subject.effect == EFFECT_DNS_STATE || subject.effect == EFFECT_DNS_VALUES;
    bool is_cached = subject.effect == EFFECT_DNS_STATE && subject.row < model->dns_count;
    int64_t linger_ns = SEEN_NS + (is_cached ? longest_ttl_ns(&model->dns[subject.row]) : 0);
    for (uint32_t i = 0; i < model->run_count; i++) {
        struct inquiry inquiry = {.model = model,
                                  .run = &model->runs[i],
                                  .mono_ns = mono_ns,
                                  .onset_ns = subject.onset_ns,
                                  .linger_ns = linger_ns};
        if (!was_active(model, inquiry.run, mono_ns, linger_ns)) {
            continue;
        }
        add_steps_of(&inquiry, &subject);
        bool is_renamed = !inquiry.has_steps && subject.run == run_number(inquiry.run);
        if ((is_at_work(&inquiry) || is_renamed) && (is_dns || !has_other_fault(&inquiry))) {
            return run_number(inquiry.run);
        }
    }
    return 0;
}

bool run_explains(const struct model *model, enum effect effect, uint32_t row)
{
    return find_run(model,
                    (struct subject){.effect = effect, .row = row, .onset_ns = model->mono_ns},
                    model->mono_ns) != 0;
}

static bool has_active_run(const struct model *model)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        if (was_active(model, &model->runs[i], model->mono_ns, SEEN_NS)) {
            return true;
        }
    }
    return false;
}

bool view_run_redirects_clients(const struct model *model)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        struct inquiry inquiry = {.model = model,
                                  .run = &model->runs[i],
                                  .mono_ns = model->mono_ns,
                                  .onset_ns = model->mono_ns};
        if (was_active(model, inquiry.run, model->mono_ns, 0)) {
            add_steps_of_phases(&inquiry, STOPS_WRITES | BIT(PHASE_DNS));
        }
        if (inquiry.has_begun) {
            return true;
        }
    }
    return false;
}

/* Any other reclaim follows a failover, which has promoted the mirrors already. */
bool run_has_restored(const struct model *model)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        bool is_reclaim = (run->traits & RUN_ONLY_RECLAIMS) != 0 && run->state != ACT_REFUSED;
        for (uint32_t k = 0;
             is_reclaim && k < run->step_count && run->steps[k].class.phase != PHASE_NAMES; k++) {
            if (run->steps[k].class.phase == PHASE_PROMOTE) {
                return true;
            }
        }
    }
    return false;
}

/* ---- the lines of the log ---- */

static int64_t time_of(const struct model *model, const struct change_row *line)
{
    return model->mono_ns -
           wide_clamp(wide_add(model->at_ns, -wide_count(line->at_ns)), 0, MONO_MAX_NS);
}

static uint32_t find_run_of_line(const struct model *model, const struct change_row *line,
                                 int64_t mono_ns)
{
    char name[CHANGE_TEXT_BYTES];
    struct subject subject = {.effect = (enum effect)line->effect,
                              .row = line->subject - 1,
                              .onset_ns = time_of(model, line),
                              .run = mono_ns == time_of(model, line) ? line->run : 0};
    if (subject.row == ROW_NONE) {
        change_subject_name(line, name);
        subject.name = name;
        for (uint32_t i = 0; i < model->stream_count && model->run_count > 0; i++) {
            if (is_named(&model->streams[i], name)) {
                subject.row = stream_name_is_shared(model, name) ? ROW_NONE : i;
                break;
            }
        }
    }
    return find_run(model, subject, mono_ns);
}

/* A folded line raises no alarm. */
static void set_run(struct model *model, struct change_row *line, uint32_t run)
{
    if (run == line->run) {
        return;
    }
    if (run != 0 && line->severity > SEV_INFO) {
        line->own_severity = line->severity;
        line->severity = SEV_INFO;
    } else if (run == 0 && line->own_severity != SEV_OK) {
        line->severity = line->own_severity;
        line->own_severity = SEV_OK;
    }
    line->run = run;
    model->revision++;
}

static void make_news(struct model *model, struct change_row *line)
{
    set_run(model, line, 0);
    line->is_news = true;
}

/* For how long the problem that the line reports may still be intended; -1 if it is over. */
static int64_t problem_limit_ns(const struct model *model, const struct change_row *line)
{
    uint32_t row = line->subject - 1;
    if (line->effect == EFFECT_MIRROR_STATE && row < model->stream_count) {
        const struct stream_row *stream = &model->streams[row];
        bool is_mirror = stream->account != NULL && stream->mirror != ROW_NONE;
        const struct mirror_row *mirror = is_mirror ? &model->mirrors[stream->mirror] : NULL;
        bool lasts = mirror != NULL && !mirror->is_gone && !mirror->is_hidden &&
                     mirror->state != MIRROR_CAUGHT_UP;
        return lasts ? RUN_STALL_MOST_NS : -1;
    }
    if (line->effect == EFFECT_WRITE_STATE && row < model->write_count) {
        const struct write_row *write = &model->writes[row];
        bool is_probed = model_age(model, write->mono_ns) <= MISSES * model->interval_ns;
        int64_t limit_ns = refused_writes_is_stalled(model, write) ? 0 : RUN_PAUSE_MOST_NS;
        return is_probed && write->result != WRITE_TAKEN ? limit_ns : -1;
    }
    if (line->effect == EFFECT_SOURCE_STATE && row < model->sourcing.count) {
        return model->sourcing.rows[row].state != MIRROR_CAUGHT_UP ? RUN_STALL_MOST_NS : -1;
    }
    if (line->effect == EFFECT_DNS_STATE && row < model->dns_count) {
        enum dns_verdict verdict = model->dns[row].verdict;
        bool was_alarm = line->severity > SEV_INFO || line->own_severity > SEV_INFO;
        return !was_alarm               ? -1
               : verdict == DNS_MIXED   ? INT64_MAX
               : verdict == DNS_STANDBY ? RUN_PAUSE_MOST_NS
                                        : -1;
    }
    bool is_electing = line->effect == EFFECT_META_LEADER && model->meta.leader == ROW_NONE;
    return is_electing ? RUN_PAUSE_MOST_NS : -1;
}

/* The previous line about the same thing, before the one at `index`; NULL none. */
static struct change_row *find_previous(struct model *model, const struct change_row *line,
                                        size_t index)
{
    for (; index < model->log_count; index++) {
        struct change_row *other = change_at(model, index);
        if (other != line && other->effect == line->effect && other->subject == line->subject) {
            return other;
        }
    }
    return NULL;
}

void run_effect_restore(struct model *model, struct change_row *line, enum effect effect,
                        uint32_t row)
{
    line->effect = effect;
    line->subject = row + 1;
    line->is_open = problem_limit_ns(model, line) >= 0;
    set_run(model, line, find_run_of_line(model, line, time_of(model, line)));
}

void run_effect_note(struct model *model, struct change_row *line, enum effect effect, uint32_t row)
{
    if (line == NULL) {
        return;
    }
    run_effect_restore(model, line, effect, row);
    const struct change_row *previous = line->run != 0 ? find_previous(model, line, 1) : NULL;
    if (previous != NULL && previous->is_open && previous->is_news) {
        make_news(model, line); /* a problem that the log shows also ends there */
    }
    for (size_t i = 0; i < model->log_count && !line->is_open && model->run_count > 0; i++) {
        struct change_row *other = change_at(model, i);
        other->is_open &= other->effect != line->effect || other->subject != line->subject;
    }
}

static bool is_known_run(const struct model *model, uint32_t number)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        if (run_number(&model->runs[i]) == number) {
            return true;
        }
    }
    return false;
}

static void review_line(struct model *model, struct change_row *line)
{
    int64_t mono_ns = time_of(model, line);
    int64_t age_ns = model_age(model, mono_ns);
    int64_t limit_ns = line->is_open ? problem_limit_ns(model, line) : -1;
    line->is_open = limit_ns >= 0;
    if (line->is_news) {
        return;
    }
    bool was_folded = line->run != 0;
    if (age_ns <= SETTLE_NS && (!was_folded || is_known_run(model, line->run))) {
        set_run(model, line, find_run_of_line(model, line, mono_ns));
    }
    if (line->run != 0 && line->is_open &&
        (age_ns > limit_ns || find_run_of_line(model, line, model->mono_ns) == 0)) {
        set_run(model, line, 0);
    }
    /* The end of a problem from before the run may be the run's doing. */
    line->is_news =
        line->run == 0 &&
        (was_folded || (age_ns > RUN_REPORT_NS && age_ns <= SETTLE_NS && has_active_run(model)));
}

void run_effects_review(struct model *model)
{
    for (size_t i = 0; i < model->log_count && model->run_count > 0; i++) {
        struct change_row *line = change_at(model, i);
        if (line->effect > EFFECT_VERDICT) {
            review_line(model, line);
        }
    }
}

/* ---- a region's verdict ---- */

/* Keep the run while it explains everything; ROW_NONE once something is unexplained. */
static uint32_t require(const struct model *model, uint32_t run, enum effect effect, uint32_t row,
                        int64_t onset_ns)
{
    const struct subject subject = {.effect = effect, .row = row, .onset_ns = onset_ns};
    uint32_t found = run != ROW_NONE && model_age(model, onset_ns) <= RUN_PAUSE_MOST_NS
                         ? find_run(model, subject, model->mono_ns)
                         : 0;
    return found != 0 ? found : ROW_NONE;
}

static uint32_t require_writes(const struct model *model, uint32_t run, uint32_t region)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *row = &model->writes[i];
        if (witness_counts_write(model, row, region, region) && row->result != WRITE_TAKEN) {
            run = write_has_failed(row)
                      ? require(model, run, EFFECT_WRITE_STATE, i, row->failing_mono_ns)
                      : ROW_NONE;
        }
    }
    return run;
}

/* The run that explains every signal that is not healthy; 0 if all are healthy; ROW_NONE if none does. */
static uint32_t find_run_of_signals(const struct model *model, uint32_t region,
                                    const struct witness *witnesses, size_t count)
{
    uint32_t run = judge_is_clearing(model, &model->regions[region]) ? ROW_NONE : 0;
    for (size_t i = 0; i < count && run != ROW_NONE; i++) {
        const struct witness *witness = &witnesses[i];
        uint32_t stream = ROW_NONE;
        if (witness->says != SAYS_SICK && witness->says != SAYS_SILENT) {
            continue;
        }
        if (witness->kind == WITNESS_WRITES) {
            run = require_writes(model, run, region);
        } else if (witness->kind == WITNESS_MIRRORS) {
            /* Each mirror that the run does not explain has a warning of its own. */
            run =
                require(model, run, EFFECT_PROBED_STREAMS, 0, model->regions[region].since.mono_ns);
        } else if (witness->kind == WITNESS_SUBJECTS) {
            (void)subjects_dissenter(model, region, &stream);
            run = require(model, run, EFFECT_STREAM, stream, model->regions[region].since.mono_ns);
        } else {
            run = ROW_NONE;
        }
        run = run != 0 ? run : ROW_NONE;
    }
    return run;
}

static bool has_stalled_writes(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *row = &model->writes[i];
        if (row->owner_region == region && refused_writes_is_stalled(model, row)) {
            return true;
        }
    }
    return false;
}

void run_effect_of_verdict(struct model *model, uint32_t region, enum verdict before,
                           struct change_row *line, const struct witness *witnesses, size_t count)
{
    struct region_row *row = &model->regions[region];
    const struct change_row about = {.effect = EFFECT_VERDICT, .subject = region + 1};
    uint32_t old_run = row->blip_run;
    if (row->verdict != before && (before != VERDICT_DEGRADED || row->verdict != VERDICT_OK)) {
        row->is_blip_news = before != VERDICT_OK || row->verdict != VERDICT_DEGRADED;
        row->blip_run = 0;
    }
    bool is_blip = row->verdict == VERDICT_DEGRADED && !row->is_blip_news;
    uint32_t run = is_blip ? find_run_of_signals(model, region, witnesses, count) : 0;
    if (is_blip && has_stalled_writes(model, region)) {
        row->is_blip_news = true; /* it has lasted already */
        run = ROW_NONE;
    }
    if (run != 0) {
        row->blip_run = run != ROW_NONE ? run : 0;
    }
    attention_update(&row->attention, model->mono_ns,
                     row->verdict == VERDICT_DEGRADED && row->blip_run == 0 &&
                         !judge_is_clearing(model, row));
    row->is_blip_news = row->is_blip_news ||
                        (is_blip && (!row->attention.is_quiet || judge_is_clearing(model, row)));
    /* The line with which the DEGRADED began shares its fate, also when that ends in something worse. */
    struct change_row *first = before == VERDICT_DEGRADED && row->blip_run != old_run
                                   ? find_previous(model, &about, 0)
                                   : NULL;
    if (first != NULL) {
        set_run(model, first, row->blip_run);
        first->is_news = row->blip_run == 0;
    }
    if (line != NULL) {
        line->effect = about.effect;
        line->subject = about.subject;
        set_run(model, line, row->blip_run);
    }
}

enum blip view_blip(const struct model *model, const char *region)
{
    uint32_t at = model_find_region(model, region);
    const struct region_row *row = at != ROW_NONE ? &model->regions[at] : NULL;
    bool is_current =
        row != NULL &&
        (row->verdict == VERDICT_DEGRADED ||
         (row->verdict == VERDICT_OK && model_age(model, row->since.mono_ns) < RUN_REPORT_NS));
    if (!is_current || row->is_blip_news) {
        return BLIP_NONE;
    }
    return row->blip_run != 0 ? BLIP_INTENDED : row->attention.is_quiet ? BLIP_BRIEF : BLIP_NONE;
}

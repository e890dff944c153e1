/*
 * judge_region.c - a region's verdict over time: hold, clear time, flapping.
 *
 * Why:   one instant (verdict.c) would turn a blip into DOWN and a returning region into OK.
 * How:   DOWN when two witness classes agree on silence for the hold; DEGRADED instead of OK until
 *        the clear time has passed; FLAPPING when the region was lost too often.
 * Rules: the hold counts from the last sign of life that any witness saw, and only while we watched
 *        and were not blind. A link problem counts against the region at whose end it is. A gap
 *        shorter than an interval is taken for a reply in flight.
 * See:   docs/develop/architecture.md; witness.c; docs/reference/concepts.md "Verdicts";
 *        tests/unit/core/sources/test_model_regions.c
 */
#include <string.h>

#include "core/health/run_effects.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "outside_life.h"
#include "witness_impl.h"

#define FLAPS_MANY 3
#define PAST_FRESH_NS (3 * NS_PER_S)
#define CONFIRMED_NS (5 * NS_PER_S) /* for the first probes after a connection is lost */
#define PAST_KEPT_NS (5 * NS_PER_S)
#define STARTS_NS (20 * NS_PER_S)      /* too short for a region to start and accept many writes */
#define FLAP_WINDOW_NS (60 * NS_PER_S) /* at least; else ten times the hold */

bool judge_answers(const struct model *model, uint32_t region)
{
    return model->regions[region].last_mono_ns != NEVER &&
           model_age(model, model->regions[region].last_mono_ns) <= MISSES * model->interval_ns;
}

bool judge_is_suspect(const struct model *model, const struct region_row *row)
{
    /* Uses the conclusion too, which precedes the verdict. Two partitioned regions still witness
     * each other. */
    bool is_alone = row->said.verdict == VERDICT_PARTITION;
    if (model->region_count == 2 && (is_alone || row->verdict == VERDICT_PARTITION)) {
        return false;
    }
    return is_alone || row->verdict == VERDICT_RETIRED ||
           (row->verdict >= VERDICT_SUSPECT && row->verdict <= VERDICT_DOWN);
}

bool judge_is_dying(const struct region_row *row)
{
    return row->verdict == VERDICT_SUSPECT || row->verdict == VERDICT_DOWN ||
           row->verdict == VERDICT_RETIRED ||
           (row->verdict == VERDICT_FLAPPING && row->said.verdict == VERDICT_SUSPECT);
}

/* True if all servers have stopped responding, which may be a failure of our own link. */
bool judge_is_deaf(const struct model *model)
{
    return model->last_answer_mono_ns != NEVER &&
           model_age(model, model->last_answer_mono_ns) > MISSES * model->interval_ns;
}

/* ---- flapping ---- */

int64_t judge_flap_window_ns(const struct model *model)
{
    return wide_later(FLAP_WINDOW_NS, wide_scale(model->hold_ns, 10, 1));
}

uint32_t judge_count_flaps(const struct model *model, const struct region_row *row)
{
    uint32_t count = 0;
    for (size_t i = 0; i < FLAPS; i++) {
        count +=
            row->flaps[i] != NEVER && model_age(model, row->flaps[i]) <= judge_flap_window_ns(model)
                ? 1
                : 0;
    }
    return count;
}

/* True while the gap may be just a reply in flight, or a gateway that reconnects. */
static bool is_young_cut(const struct model *model, const struct region_row *row)
{
    return model_age(model, row->cut_mono_ns) <= model->interval_ns / 2 * 3;
}

/* If all gateways led to one server that died, they need a second to reconnect. */
static bool is_young_partition(const struct model *model, const struct region_row *row)
{
    return model_age(model, row->alone_mono_ns) < 2 * model->interval_ns;
}

/* Other regions may see a returning region before our own request is answered. */
static bool is_young_return(const struct model *model, const struct region_row *row)
{
    return model_age(model, row->elsewhere_mono_ns) < model->interval_ns / 2 * 3;
}

/* A handed-over verdict is valid until our own samples are due. */
static bool is_past_valid(const struct model *model, const struct region_row *row)
{
    return row->past_mono_ns != NEVER && model_age(model, row->past_mono_ns) <= PAST_KEPT_NS;
}

/* Count a flap only for a lasting change between two states that were both observed. */
static void note_edges(struct model *model, struct region_row *row, const struct conclusion *now)
{
    bool is_seen = now->verdict != VERDICT_BLIND && now->verdict != VERDICT_UNKNOWN;
    bool was_seen = row->said.verdict != VERDICT_BLIND && row->said.verdict != VERDICT_UNKNOWN;
    if (!is_seen) {
        return;
    }
    if (!now->is_cut) {
        row->cut_mono_ns = NEVER;
    } else if (row->cut_mono_ns == NEVER) {
        row->cut_mono_ns = model->mono_ns;
    }
    if (!now->is_apart) {
        row->alone_mono_ns = NEVER;
    } else if (row->alone_mono_ns == NEVER) {
        row->alone_mono_ns = model->mono_ns;
    }
    bool is_gone = now->verdict == VERDICT_SUSPECT || now->verdict == VERDICT_UNREACHABLE;
    bool is_lost = now->is_cut && (is_gone || !is_young_cut(model, row));
    if (is_lost == row->is_lost) {
        return;
    }
    row->is_lost = is_lost;
    if (is_lost && is_past_valid(model, row)) {
        return; /* the process whose verdict was taken over has counted this loss */
    }
    row->edge_mono_ns = model->mono_ns;
    if (is_lost && was_seen) {
        row->flaps[row->flap_next] = model->mono_ns;
        row->flap_next = (row->flap_next + 1) % FLAPS;
    }
}

static bool is_flapping(const struct model *model, const struct region_row *row)
{
    int64_t calm_ns = row->is_lost ? model->hold_ns : model->clear_ns;
    return judge_count_flaps(model, row) >= FLAPS_MANY &&
           model_age(model, row->edge_mono_ns) < calm_ns;
}

/* ---- hold and clear time ---- */

/* Track since when other witnesses have watched the region. A short pause does not restart that. */
static void note_watch_of_others(struct model *model, struct region_row *row, bool is_watched)
{
    bool is_paused = model_age(model, row->watched_mono_ns) > MISSES * model->interval_ns;
    if (is_watched && is_paused) {
        row->others_mono_ns = model->mono_ns;
    }
    if (is_watched) {
        row->watched_mono_ns = model->mono_ns;
    }
}

int64_t judge_hold_left_ns(const struct model *model, const struct region_row *row)
{
    int64_t begin_ns = wide_later(row->silence_mono_ns, row->others_mono_ns);
    int64_t left_ns = model->hold_ns - model_age(model, begin_ns);
    return left_ns > 0 ? left_ns : 0;
}

bool judge_is_downable(const struct model *model, const struct region_row *row,
                       const struct conclusion *now)
{
    return now->is_downable && !row->was_apart && outside_life_of(model, row) == NULL;
}

static enum verdict verdict_of_silence(const struct model *model, struct region_row *row,
                                       const struct conclusion *now)
{
    int64_t begin =
        wide_later(row->watch_mono_ns, wide_later(row->life_mono_ns, row->seen_mono_ns));
    bool was_down = row->verdict == VERDICT_DOWN && begin == row->silence_mono_ns &&
                    outside_life_of(model, row) == NULL;
    row->silence_mono_ns = begin;
    bool is_down = judge_hold_left_ns(model, row) == 0 && judge_is_downable(model, row, now);
    return is_down || was_down ? VERDICT_DOWN : VERDICT_SUSPECT;
}

bool judge_is_clearing(const struct model *model, const struct region_row *row)
{
    return row->trouble_mono_ns != NEVER &&
           model_age(model, row->trouble_mono_ns) < model->clear_ns;
}

static enum verdict verdict_of_life(const struct model *model, struct region_row *row,
                                    const struct conclusion *now)
{
    row->silence_mono_ns = NEVER;
    if (now->is_cut && is_young_cut(model, row)) {
        return row->verdict == VERDICT_OK && !now->is_own ? VERDICT_OK : VERDICT_DEGRADED;
    }
    if (now->verdict == VERDICT_PARTITION && is_young_partition(model, row)) {
        return VERDICT_DEGRADED;
    }
    if (now->verdict != VERDICT_OK) {
        return now->verdict;
    }
    /* After a reconnect, the last replies of servers that have just died are still fresh. */
    uint32_t region = (uint32_t)(row - model->regions);
    if (judge_is_clearing(model, row) ||
        (row->verdict == VERDICT_DEGRADED &&
         (!witness_has_new_replies(model, region) || witness_awaits_servers(model, region)))) {
        return VERDICT_DEGRADED;
    }
    return witness_awaits_servers(model, region) ? VERDICT_UNKNOWN : VERDICT_OK;
}

/* If other regions lost the region while it was up, their silence no longer proves an outage. That
 * lasts until one of them sees the region again, or it is OK. */
static void note_apart(const struct model *model, struct region_row *row,
                       const struct conclusion *now)
{
    if (now->is_apart && !is_young_partition(model, row)) {
        row->was_apart = true;
    } else if (now->is_seen_elsewhere || now->verdict == VERDICT_OK) {
        row->was_apart = false;
    }
}

/*
 * No quorum stops a JetStream domain that is only cut off, so its silence proves nothing. If the outage is
 * confirmed late, the region may have accepted writes until then: the hold and the loss count from there.
 */
static void note_outside_evidence(const struct model *model, struct region_row *row,
                                  const struct conclusion *now, bool is_confirmed)
{
    if (row->wiring.configured_domain == NULL || now->verdict != VERDICT_SUSPECT ||
        row->verdict == VERDICT_DOWN) {
        return;
    }
    if (is_confirmed && row->was_apart && model_age(model, row->cut_mono_ns) > CONFIRMED_NS) {
        row->watch_mono_ns = row->unseen_mono_ns = model->mono_ns;
    }
    row->was_apart = !is_confirmed;
}

static enum verdict verdict_of(struct model *model, struct region_row *row,
                               const struct conclusion *now)
{
    enum verdict verdict = now->verdict;
    switch (now->verdict) {
    case VERDICT_BLIND:
        row->watch_mono_ns = model->mono_ns; /* restart the hold while we are blind */
        row->silence_mono_ns = NEVER;
        return VERDICT_BLIND;
    case VERDICT_UNKNOWN:
        if (is_past_valid(model, row)) {
            return row->verdict;
        }
        if (judge_is_clearing(model, row) &&
            witness_is_within(model, row->life_mono_ns, witness_fresh_ns(model))) {
            verdict = VERDICT_DEGRADED; /* returning: its servers were not polled yet */
            break;
        }
        row->silence_mono_ns = NEVER;
        return VERDICT_UNKNOWN;
    case VERDICT_SUSPECT:
    case VERDICT_FLAPPING:
    case VERDICT_DOWN:
    case VERDICT_RETIRED:
        verdict = verdict_of_silence(model, row, now);
        break;
    case VERDICT_UNREACHABLE:
        if (row->said.verdict != VERDICT_UNREACHABLE) {
            row->elsewhere_mono_ns = model->mono_ns;
        }
        if (judge_is_dying(row) && is_young_return(model, row)) {
            verdict = verdict_of_silence(model, row, now);
            break;
        }
        row->silence_mono_ns = NEVER;
        break;
    case VERDICT_OK:
    case VERDICT_DEGRADED:
    case VERDICT_PARTITION:
        verdict = verdict_of_life(model, row, now);
        if (verdict == VERDICT_UNKNOWN) {
            return verdict; /* replies are awaited, which is no trouble */
        }
        break;
    }
    bool is_trouble = verdict > VERDICT_DEGRADED;
    if (verdict != VERDICT_DOWN && is_flapping(model, row)) {
        verdict = VERDICT_FLAPPING;
        is_trouble = is_trouble || row->is_lost; /* the calm that ends it counts as clear time */
    }
    if (is_trouble) {
        row->trouble_mono_ns = model->mono_ns;
    }
    return verdict;
}

/* What a retired region did says nothing about the servers that replace it. */
static void forget_troubles(struct region_row *row)
{
    row->trouble_mono_ns = NEVER;
    row->was_apart = false;
    for (size_t i = 0; i < FLAPS; i++) {
        row->flaps[i] = NEVER;
    }
}

/* A replacement that has joined the meta group can have an outage like any other region. */
static bool is_given_up(const struct model *model, uint32_t region, enum verdict verdict)
{
    struct peer_reports peers;
    bool is_silent = verdict == VERDICT_SUSPECT || verdict == VERDICT_DOWN ||
                     (verdict == VERDICT_UNKNOWN && !judge_answers(model, region));
    return model->regions[region].is_retired && is_silent && !judge_peers_of(model, region, &peers);
}

static void update_reason(struct model *model, uint32_t region, const struct witness *witnesses,
                          size_t count)
{
    struct region_row *row = &model->regions[region];
    reason_build(model, region, witnesses, count);
    if (judge_is_dying(row) && judge_is_refusing(model, region)) {
        text_copy(row->reason, sizeof(row->reason),
                  "every NATS port refuses connections; no other region can confirm it");
    }
}

static struct change_row *change_verdict(struct model *model, uint32_t region, enum verdict verdict,
                                         const struct witness *witnesses, size_t count)
{
    struct region_row *row = &model->regions[region];
    enum verdict before = row->verdict;
    int64_t before_for_ns = wide_later(model->mono_ns - row->since.mono_ns, 0);
    bool is_alive = verdict == VERDICT_OK || verdict == VERDICT_DEGRADED;
    if (is_alive && (judge_is_dying(row) || before == VERDICT_UNREACHABLE)) {
        row->back_mono_ns = model->mono_ns;
    }
    row->verdict = verdict;
    model_begin_since(model, &row->since);
    update_reason(model, region, witnesses, count);
    witness_note_transition(model, region, before, before_for_ns, witnesses, count);
    return CHANGE_OF(model, TOPIC_REGION, severity_of_verdict(verdict), "region ", row->name, " ",
                     name_of(&names_verdict, before), " -> ", name_of(&names_verdict, verdict),
                     "  (", row->reason, ")");
}

/* True if mirrors report silence. Only they know its duration; gateways report just the present. */
static bool has_silent_mirrors(const struct region_row *row, const struct witness *witnesses,
                               size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (witnesses[i].kind == WITNESS_MIRRORS && witnesses[i].says == SAYS_SILENT &&
            witnesses[i].sample_mono_ns >= row->watch_mono_ns) {
            return true;
        }
    }
    return false;
}

/*
 * The region may have been up while we were blind, unless it was silent for all witnesses before
 * and its mirrors had no contact since. After a long blind period, it may still have been up during
 * the mirrors' back-off.
 */
static void note_quiet(const struct model *model, struct region_row *row,
                       const struct conclusion *now, const struct witness *witnesses, size_t count)
{
    int64_t life_ns = wide_later(row->life_mono_ns, row->seen_mono_ns);
    if (now->verdict != VERDICT_SUSPECT || !judge_is_downable(model, row, now) ||
        !has_silent_mirrors(row, witnesses, count)) {
        return;
    }
    if (row->watch_mono_ns > row->quiet_mono_ns) {
        /* Two reports of the same contact differ by their transit times. */
        bool was_quiet = row->quiet_mono_ns != NEVER &&
                         life_ns <= wide_add(row->quiet_life_ns, model->interval_ns / 2 * 3);
        if (!was_quiet) {
            row->unseen_mono_ns = row->watch_mono_ns;
        } else if (row->watch_mono_ns - row->quiet_mono_ns > STARTS_NS) {
            int64_t asleep_ns = wide_add(life_ns, ASLEEP_NS);
            row->unseen_mono_ns =
                wide_later(row->unseen_mono_ns,
                           asleep_ns < row->watch_mono_ns ? asleep_ns : row->watch_mono_ns);
        }
    }
    row->quiet_mono_ns = model->mono_ns;
    row->quiet_life_ns = life_ns;
}

/* Without replies from elsewhere, a lost connection may be the fault of our own link or process. */
static void note_reset(const struct model *model, struct region_row *row)
{
    if (row->conn != CONN_UP && row->conn_mono_ns != NEVER &&
        model->last_answer_mono_ns > wide_later(row->conn_mono_ns, row->last_mono_ns) &&
        model->last_answer_mono_ns <= row->conn_mono_ns + model->interval_ns / 2 * 3) {
        row->is_reset_watched = true;
    }
}

/*
 * The only region has no second witness but its hosts. Where it was never reached, the address may be
 * wrong, so nothing is concluded before the hold is over.
 */
static bool is_dead_by_refusal(const struct model *model, const struct region_row *row,
                               const struct conclusion *now)
{
    bool is_silent = now->verdict == VERDICT_SUSPECT || now->verdict == VERDICT_BLIND ||
                     now->verdict == VERDICT_UNKNOWN;
    return is_silent &&
           (row->last_mono_ns != NEVER || model_age(model, row->others_mono_ns) >= model->hold_ns);
}

/*
 * The API server can only turn OK into DEGRADED. Whether a region is dead decides whether its streams may be
 * promoted, and only NATS can prove that: a control plane fails, and survives, without its nodes.
 */
static void weigh_kubernetes(struct conclusion *now, const struct witness *witnesses, size_t count)
{
    for (size_t i = 0; i < count && now->verdict == VERDICT_OK; i++) {
        if (witnesses[i].kind == WITNESS_KUBERNETES &&
            (witnesses[i].says == SAYS_SICK || witnesses[i].says == SAYS_SILENT)) {
            now->verdict = VERDICT_DEGRADED;
            now->is_own = true;
        }
    }
}

void judge_region(struct model *model, uint32_t region)
{
    struct region_row *row = &model->regions[region];
    struct witness witnesses[WITNESSES_MOST];
    struct witness_word words[WITNESSES_MOST];
    size_t count = witness_collect(model, region, witnesses);
    witness_words(model, witnesses, count, words);
    struct conclusion now =
        verdict_conclude(words, count, witness_is_blind(model, region), witness_fresh_ns(model));
    weigh_kubernetes(&now, witnesses, count);
    if (row->watch_mono_ns == NEVER) {
        row->watch_mono_ns = model->mono_ns;
    }
    bool is_refusing = judge_is_refusing(model, region);
    note_watch_of_others(model, row, is_refusing || witness_others_watch(model, witnesses, count));
    if (is_refusing && is_dead_by_refusal(model, row, &now)) {
        now = (struct conclusion){.verdict = VERDICT_SUSPECT, .is_cut = true, .is_downable = true};
    }
    note_edges(model, row, &now);
    note_reset(model, row);
    row->seen_mono_ns = wide_later(row->seen_mono_ns, witness_last_life(witnesses, count));
    note_apart(model, row, &now);
    note_outside_evidence(model, row, &now,
                          witness_confirms_from_outside(model, region, witnesses, count));
    note_quiet(model, row, &now, witnesses, count);
    if (row->is_retired) {
        forget_troubles(row);
    }
    enum verdict verdict = verdict_of(model, row, &now);
    verdict = is_given_up(model, region, verdict) ? VERDICT_RETIRED : verdict;
    row->said = now;
    enum verdict before = row->verdict;
    struct change_row *line = NULL;
    if (verdict != before) {
        line = change_verdict(model, region, verdict, witnesses, count);
    } else {
        update_reason(model, region, witnesses, count);
    }
    run_effect_of_verdict(model, region, before, line, witnesses, count);
}

void judge_life(struct model *model, uint32_t region)
{
    if (region != ROW_NONE && model->regions[region].verdict != VERDICT_OK &&
        model->regions[region].verdict != VERDICT_DEGRADED) {
        judge_region(model, region);
    }
}

void judge_regions(struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        judge_region(model, i);
    }
}

/* ---- handover from another process ---- */

/* A report dates a contact too late by its transit time, and gateway traffic by up to an interval. */
bool outage_is_outlived(const struct model *model, const struct region_row *row, int64_t life_ns)
{
    return life_ns > wide_add(row->outage.died_mono_ns, model->interval_ns / 2 * 3);
}

/* A period in which this process was blind contradicts nothing: the writer may have watched. */
bool outage_is_shared(const struct model *model, const struct region_row *row)
{
    int64_t life_ns = wide_later(row->life_mono_ns, row->seen_mono_ns);
    if (life_ns == NEVER && row->outage.has_contact) {
        life_ns = row->outage.contact_mono_ns;
    }
    int64_t doubt_ns = row->outage.is_exact ? model->interval_ns / 2 : model->interval_ns;
    /* Without any sign of life, the record could be of an earlier outage. */
    return row->outage.host != NULL && !row->outage.is_withdrawn && judge_is_dying(row) &&
           !row->was_apart && life_ns != NEVER && !outage_is_outlived(model, row, life_ns) &&
           row->last_mono_ns <= wide_add(row->outage.died_mono_ns, doubt_ns);
}

/* True if this model has seen the region respond, or has concluded more than silence. */
static bool is_judged(const struct region_row *row)
{
    bool is_only_silent = row->verdict == VERDICT_SUSPECT && row->life_mono_ns == NEVER;
    return row->last_mono_ns != NEVER || (row->verdict != VERDICT_UNKNOWN && !is_only_silent);
}

bool judge_awaits_past(const struct model *model, uint32_t region)
{
    int64_t written_ns = model->observer.mono_ns;
    return !is_judged(&model->regions[region]) &&
           (written_ns == NEVER || model_age(model, written_ns) > PAST_FRESH_NS);
}

/*
 * A partition may cut this process off too, and then looks like a death. So the observer's report that
 * the region is alive and cut off counts whenever it comes. Its other verdicts may predate a death.
 */
static void note_report(const struct model *model, struct region_row *row,
                        const struct evt_past *event, int64_t then_ns)
{
    bool is_alive = (event->verdict == VERDICT_DEGRADED || event->verdict == VERDICT_FLAPPING) &&
                    event->silent_ns < 0;
    bool is_apart = event->verdict == VERDICT_PARTITION || (is_alive && event->was_apart);
    if (row->reported_mono_ns != 0 && then_ns < row->reported_mono_ns) {
        return;
    }
    row->reported_mono_ns = is_apart ? then_ns : 0;
    row->was_apart = row->was_apart || witness_is_reported(model, row);
}

void apply_past(struct model *model, const struct event *any)
{
    const struct evt_past *event = &any->u.past;
    uint32_t region = model_region(model, event->region);
    if (region == ROW_NONE || event->age_ns < 0) {
        return;
    }
    struct region_row *row = &model->regions[region];
    int64_t for_ns = wide_clamp(event->for_ns, 0, MONO_MAX_NS);
    int64_t then_ns = model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS);
    bool is_own =
        event->verdict == VERDICT_UNREACHABLE; /* the sender's link failed, not the region */
    note_report(model, row, event, then_ns);
    /* The clear time also applies to a region that looks healthy here. */
    if (event->trouble_ns >= 0 && (!is_own || !is_judged(row))) {
        row->trouble_mono_ns = wide_later(row->trouble_mono_ns,
                                          then_ns - wide_clamp(event->trouble_ns, 0, MONO_MAX_NS));
    }
    if (event->age_ns > PAST_FRESH_NS || is_judged(row) || event->verdict == VERDICT_UNKNOWN ||
        event->verdict == VERDICT_BLIND) {
        return;
    }
    if (event->verdict > VERDICT_DEGRADED) { /* a healthy verdict needs our own samples */
        row->verdict = event->verdict;
        row->past_mono_ns = model->mono_ns;
        row->since = (struct since){.mono_ns = then_ns - for_ns,
                                    .at_ns = wide_add(model->at_ns, -(event->age_ns + for_ns))};
    }
    if (event->silent_ns >= 0) {
        row->life_mono_ns = then_ns - wide_clamp(event->silent_ns, 0, MONO_MAX_NS);
        row->watch_mono_ns = row->life_mono_ns;
        row->unseen_mono_ns = row->life_mono_ns;
        row->silence_mono_ns = row->life_mono_ns;
    }
    if (event->watched_ns >= 0) {
        row->others_mono_ns = then_ns - wide_clamp(event->watched_ns, 0, MONO_MAX_NS);
        row->watched_mono_ns = model->mono_ns;
    }
    int64_t flaps = wide_clamp(event->flaps, 0, FLAPS);
    for (int64_t i = 0; i < flaps; i++) {
        row->flaps[i] = then_ns;
    }
    if (flaps > 0 && event->verdict == VERDICT_FLAPPING) {
        row->edge_mono_ns = then_ns - wide_clamp(event->trouble_ns, 0, MONO_MAX_NS);
    }
    row->flap_next = (uint32_t)(flaps % FLAPS);
    row->was_apart = event->was_apart;
    model->changes++;
    NOTE_OF(model, TOPIC_REGION, SEV_INFO, "region ", row->name, ": ",
            name_of(&names_verdict, event->verdict), ", taken over from another farshore process");
}

void view_past(const struct model *model, size_t region_index, struct evt_past *out)
{
    const struct region_row *row = &model->regions[region_index];
    *out = (struct evt_past){.region = row->name,
                             /* every process reads a retirement from the streams */
                             .verdict =
                                 row->verdict == VERDICT_RETIRED ? VERDICT_UNKNOWN : row->verdict,
                             .for_ns = wide_later(model->mono_ns - row->since.mono_ns, 0),
                             .silent_ns = -1,
                             .trouble_ns = -1,
                             .watched_ns = -1,
                             .flaps = judge_count_flaps(model, row),
                             .was_apart = row->was_apart};
    if (row->silence_mono_ns != NEVER) {
        out->silent_ns = model_age(model, row->silence_mono_ns);
    }
    /* The other process has yet to see that evidence itself, and must not find the hold served. */
    bool is_held_off = judge_is_dying(row) && outside_life_of(model, row) != NULL;
    if (row->others_mono_ns != NEVER && !is_held_off &&
        model_age(model, row->watched_mono_ns) <= MISSES * model->interval_ns) {
        out->watched_ns = model_age(model, row->others_mono_ns);
    }
    if (row->trouble_mono_ns != NEVER) {
        out->trouble_ns = model_age(model, row->trouble_mono_ns);
    }
}

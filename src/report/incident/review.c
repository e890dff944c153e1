/*
 * review.c - collects incidents from events and the model.
 *
 * Why:   all export formats must describe the same incident.
 * How:   verdicts come from EVT_VERDICT, so they are the recorded ones, not those of the current
 *        rules. The timeline is copied from the model's log as it grows.
 * Rules: this runs for every event of up to a day, so avoid walking the model's tables per event.
 * See:   review.h; tests/unit/report/incident/test_review.c
 */
#include "farshore/report/review.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/chart.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/problems/harms.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_run.h"
#include "farshore/ui/keymap.h"
#include "review_impl.h"

#define LINES 300 /* main and minor lines, each */
#define CHANGES 120
#define MARKS 500
#define CALM_LINES 64
#define REFOLDED_NS (3 * NS_PER_MINUTE) /* an older line is neither folded nor unfolded any more */
#define STRAYS_NS (5 * NS_PER_S)        /* between checks for split-brain writes */

/* ---- helpers ---- */

void *tally_add(void *rows, struct tally *tally, size_t row_bytes, size_t most)
{
    char *at = NULL;
    memcpy(&at, rows, sizeof(at));
    if (tally->count >= most) {
        tally->more++;
        return NULL;
    }
    if (tally->count == tally->capacity) {
        size_t capacity = tally->capacity == 0 ? 8 : 2 * tally->capacity;
        char *bigger = realloc(at, capacity * row_bytes);
        if (bigger == NULL) {
            tally->more++;
            return NULL;
        }
        at = bigger;
        memcpy(rows, &at, sizeof(at));
        tally->capacity = capacity;
    }
    memset(at + tally->count * row_bytes, 0, row_bytes);
    return at + tally->count++ * row_bytes;
}

char *copy_text(const char *text)
{
    return text != NULL ? strdup(text) : NULL;
}

struct instant instant_of(const struct model *model)
{
    return (struct instant){model_mono_ns(model), model_at_ns(model)};
}

unsigned verdict_rank(enum verdict verdict)
{
    static const unsigned ranks[] = {
        [VERDICT_OK] = 0,          [VERDICT_UNKNOWN] = 0,   [VERDICT_DEGRADED] = 1,
        [VERDICT_BLIND] = 2,       [VERDICT_SUSPECT] = 3,   [VERDICT_FLAPPING] = 4,
        [VERDICT_UNREACHABLE] = 5, [VERDICT_PARTITION] = 6, [VERDICT_DOWN] = 7,
        [VERDICT_RETIRED] = 0,
    };
    return (size_t)verdict < ARRAY_COUNT(ranks) ? ranks[verdict] : 0;
}

static void free_lines(struct review_line *lines, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free(lines[i].text);
    }
    free(lines);
}

/* ---- lines ---- */

bool review_is_step_line(const struct review_line *line)
{
    return line->severity == SEV_INFO && line->topic == TOPIC_STEP;
}

static struct tally *tally_of(struct review_incident *incident, const struct review_line *line)
{
    return line->is_main && !line->is_intended && !review_is_step_line(line)
               ? &incident->main_tally
               : &incident->minor_tally;
}

/* Takes ownership of the text. Minor lines have their own limit, so they cannot hide a verdict. */
static void add_line(struct review_incident *incident, struct review_line line)
{
    struct tally *tally = tally_of(incident, &line);
    struct review_line *row = NULL;
    if (tally->count < LINES) {
        row = tally_add(&incident->lines, &incident->line_tally, sizeof(*row), SIZE_MAX);
    }
    if (row == NULL) {
        tally->more++;
        free(line.text);
        return;
    }
    tally->count++;
    *row = line;
}

/* Between incidents, keep the newest lines as the lead-in for the next one. */
static void keep_calm_line(struct review *review, struct review_line line)
{
    if (review->calm_tally.count == CALM_LINES) {
        free(review->calm[0].text);
        memmove(review->calm, review->calm + 1, (CALM_LINES - 1) * sizeof(*review->calm));
        review->calm_tally.count--;
        review->calm_tally.more++;
    }
    struct review_line *row =
        tally_add(&review->calm, &review->calm_tally, sizeof(*row), CALM_LINES);
    if (row == NULL) {
        free(line.text);
        return;
    }
    *row = line;
}

void review_take_line(struct review *review, struct review_line line)
{
    if (line.text == NULL) {
        return;
    }
    /* Lines about single objects or write probe routes would flood the timeline: full log only. */
    line.is_main = line.topic < TOPIC_SERVER || line.topic > TOPIC_KUBERNETES ||
                   (line.topic == TOPIC_SERVER_STATE && line.severity == SEV_CRIT);
    if (review->watch->open == NULL) {
        keep_calm_line(review, line);
        return;
    }
    /* While all is well again, the line may turn out to be the lead-in of the next incident. */
    struct review_line copy = line;
    copy.text = is_set(review->watch->calm) &&
                        instant_after(line.when, review->watch->calm) > INCIDENT_APART_NS / 2
                    ? copy_text(line.text)
                    : NULL;
    if (copy.text != NULL) {
        keep_calm_line(review, copy);
    }
    add_line(review->watch->open, line);
}

static void take_log(struct review *review, const struct model *model)
{
    struct watch *watch = review->watch;
    struct instant now = instant_of(model);
    uint64_t fresh = view_changes_after(model, watch->lines);
    watch->lines = model_lines(model);
    for (uint64_t i = fresh; i > 0; i--) {
        struct change_view change;
        view_change(model, (size_t)i - 1, &change);
        review_take_line(review, (struct review_line){.when = instant_before(
                                                          now, time_apart(now.at_ns, change.at_ns)),
                                                      .severity = change.severity,
                                                      .topic = change.topic,
                                                      .is_intended = change.is_intended,
                                                      .number = change.number,
                                                      .text = copy_text(change.text)});
    }
}

/* The model may fold or unfold a line after it was copied. `incident` owns the lines, or is NULL. */
static void refold_lines(struct review_incident *incident, struct review_line *lines, size_t count,
                         const struct model *model)
{
    struct change_view change = {.number = UINT64_MAX};
    size_t index = 0;
    while (count-- > 0 && instant_after(instant_of(model), lines[count].when) < REFOLDED_NS) {
        struct review_line *line = &lines[count];
        while (line->number != 0 && change.number > line->number && index < view_changes(model)) {
            view_change(model, index++, &change);
        }
        /* An older snapshot numbers its lines differently, and lacks some effects. Those lines keep what
         * was found before it. */
        if (change.number != line->number || change.at_ns != line->when.at_ns ||
            change.is_intended == line->is_intended || (!change.is_intended && !change.is_news)) {
            continue;
        }
        if (incident != NULL) {
            tally_of(incident, line)->count--;
        }
        line->is_intended = change.is_intended;
        line->severity = change.severity;
        if (incident != NULL) {
            tally_of(incident, line)->count++;
        }
    }
}

static void refold(struct review *review, const struct model *model)
{
    struct review_incident *open = review->watch->open;
    review->refolded = instant_of(model);
    refold_lines(NULL, review->calm, review->calm_tally.count, model);
    if (open != NULL) {
        refold_lines(open, open->lines, open->line_tally.count, model);
    }
}

/* Log only danger keys, which show when the operator began to act. */
static void take_key(struct review *review, const struct evt_key *key, struct instant now)
{
    char text[160];
    enum action action = key->action != NULL ? action_by_name(key->action) : ACTION_NONE;
    if (action == ACTION_NONE || action_describe(action).class != ACTION_DANGER) {
        return;
    }
    (void)snprintf(text, sizeof(text), "the operator pressed %.20s: %.100s",
                   key->key != NULL ? key->key : "?", key->action);
    const struct review_line line = {
        .when = now, .severity = SEV_INFO, .is_key = true, .text = copy_text(text)};
    review_take_line(review, line);
}

void review_take_mark(struct review *review, const char *text, struct instant now)
{
    struct review_line *row = tally_add(&review->marks, &review->mark_tally, sizeof(*row), MARKS);
    if (row != NULL) {
        *row = (struct review_line){.when = now,
                                    .severity = SEV_INFO,
                                    .is_main = true,
                                    .text = copy_text(text != NULL ? text : "")};
    }
}

void review_take_note(struct review *review, const struct model *model, const char *text)
{
    struct instant now = instant_of(model);
    char line[256];
    review_take_mark(review, text, now);
    (void)snprintf(line, sizeof(line), "marked in a review: %.220s", text);
    review_take_line(
        review, (struct review_line){.when = now, .severity = SEV_INFO, .text = copy_text(line)});
}

/* ---- incidents ---- */

static void open_incident(struct review *review, const struct model *model, struct instant now)
{
    struct review_incident *incident =
        tally_add(&review->incidents, &review->incident_tally, sizeof(*incident), REVIEW_INCIDENTS);
    review->watch->open = incident;
    if (incident == NULL) {
        return;
    }
    incident->begin = now;
    incident->blip =
        BLIP_INTENDED; /* until close_incident() or review_take_present() knows better */
    incident->kube_begin = review_kube_take(model);
    for (size_t i = 0; i < review->calm_tally.count; i++) {
        if (instant_after(now, review->calm[i].when) <= REVIEW_LEAD_NS) {
            add_line(incident, review->calm[i]);
        } else {
            free(review->calm[i].text);
        }
    }
    review->calm_tally.count = 0;
}

/* Remove the lines with which the next incident begins. The rest of its lead-in may belong to either. */
static void drop_lead_in(const struct review *review, struct review_incident *incident,
                         struct instant now)
{
    while (incident->line_tally.count > 0 && review->calm_tally.count > 0) {
        struct review_line *last = &incident->lines[incident->line_tally.count - 1];
        if (instant_after(now, last->when) > INCIDENT_APART_NS / 2 ||
            instant_after(last->when, review->calm[0].when) < 0) {
            break;
        }
        tally_of(incident, last)->count--;
        incident->line_tally.count--;
        free(last->text);
    }
}

/* The region's latest change before `end`, if that is from OK to DEGRADED; else NULL. */
static struct review_change *find_blip(struct review_incident *incident, size_t end,
                                       const char *region)
{
    while (end-- > 0) {
        struct review_change *row = &incident->changes[end];
        if (text_equal(row->region, region)) {
            bool is_blip = row->before == VERDICT_OK && row->after == VERDICT_DEGRADED;
            return is_blip ? row : NULL;
        }
    }
    return NULL;
}

static void weigh_changes(struct review_incident *incident, const struct model *model)
{
    incident->blip = incident->change_tally.more == 0 ? incident->blip : BLIP_NONE;
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        struct review_change *row = &incident->changes[i];
        if (find_blip(incident, incident->change_tally.count, row->region) == row) {
            row->blip = view_blip(model, row->region); /* the recording ends during it */
        }
        if (verdict_rank(row->after) > 0 && row->blip < incident->blip) {
            incident->blip = row->blip;
        }
    }
}

/* Outages of services that began after `until` belong to the next incident. */
static void close_incident(struct review *review, const struct model *model, struct instant until)
{
    struct watch *watch = review->watch;
    struct review_incident *incident = watch->open;
    if (incident == NULL) {
        return;
    }
    refold(review, model);
    weigh_changes(incident, model);
    watch_end_services(watch, until, instant_of(model));
    review_end_losses(incident, model);
    review_forget_losses(watch);
    review_choose_main(watch, incident);
    incident->kube_end = review_kube_take(model);
    incident->end = watch->calm;
    watch->open = NULL;
}

static void note_change(struct review_incident *incident, const struct model *model,
                        const struct evt_verdict *verdict, struct instant now)
{
    struct review_change *blip =
        verdict->after == VERDICT_OK && incident->change_tally.more == 0
            ? find_blip(incident, incident->change_tally.count, verdict->region)
            : NULL;
    enum blip kind = blip != NULL ? view_blip(model, verdict->region) : BLIP_NONE;
    if (blip != NULL) {
        blip->blip = kind;
    }
    struct review_change *row =
        tally_add(&incident->changes, &incident->change_tally, sizeof(*row), CHANGES);
    if (row != NULL) {
        *row = (struct review_change){.when = now,
                                      .region = copy_text(verdict->region),
                                      .inputs = copy_text(verdict->inputs),
                                      .before = verdict->before,
                                      .after = verdict->after,
                                      .confidence = verdict->confidence,
                                      .before_for_ns = verdict->before_for_ns,
                                      .blip = kind};
    }
}

static bool are_regions_healthy(const struct watch *watch)
{
    for (size_t i = 0; i < REVIEW_REGIONS; i++) {
        if (watch->is_unhealthy[i]) {
            return false;
        }
    }
    return true;
}

static bool is_calm(const struct watch *watch)
{
    return are_regions_healthy(watch) && !watch->is_failing;
}

/* Trouble continues the open incident, or begins the next one. */
static void begin_trouble(struct review *review, const struct model *model, struct instant since)
{
    struct watch *watch = review->watch;
    if (watch->open != NULL && is_set(watch->calm) &&
        instant_after(since, watch->calm) > INCIDENT_APART_NS) {
        drop_lead_in(review, watch->open, since);
        close_incident(review, model, watch->calm);
    }
    while (watch->open != NULL && review->calm_tally.count > 0) { /* they lead into nothing new */
        free(review->calm[--review->calm_tally.count].text);
    }
    if (watch->open == NULL && is_calm(watch)) {
        open_incident(review, model, since);
    }
}

void review_follow_harm(struct review *review, const struct model *model,
                        const struct evt_harm *harm, struct instant now)
{
    struct watch *watch = review->watch;
    if (!harm->is_over) {
        begin_trouble(review, model, now);
    }
    watch->is_failing = harm->is_any_failing;
    if (!is_calm(watch)) {
        watch->calm = (struct instant){0};
    } else if (!harm->is_over) {
        watch->calm = now;
    } else if (!is_set(watch->calm)) {
        struct instant well = watch->open != NULL ? watch->open->well : (struct instant){0};
        struct instant apart = instant_before(now, INCIDENT_APART_NS);
        watch->calm = is_set(well) && instant_after(well, apart) > 0 ? well : apart;
    }
}

/* The event that ends a failure waits for verdict.clear, which is longer than the calm between two incidents. */
static void follow_failures(struct watch *watch, const struct model *model)
{
    int64_t age_ns = harms_failure_age_ns(model, NULL);
    if (age_ns < 0 || watch->is_failing == (age_ns <= INCIDENT_APART_NS)) {
        return;
    }
    watch->is_failing = !watch->is_failing;
    watch->calm = (struct instant){0};
    if (is_calm(watch)) {
        struct instant since = is_set(watch->open->well) ? watch->open->well : watch->open->begin;
        struct instant failed = instant_before(instant_of(model), age_ns);
        watch->calm = instant_after(since, failed) > 0 ? since : failed;
    }
}

/* ---- regions that stay DEGRADED ---- */

/* The incident that the region still prolongs, although it counts as calm; or NULL. */
static struct review_incident *lasting_incident(const struct review *review, size_t index)
{
    size_t number = review->watch->degraded[index].incident;
    return number > 0 ? &review->incidents[number - 1] : NULL;
}

static bool is_lasting(const struct review *review, const struct review_incident *incident)
{
    for (size_t i = 0; i < REVIEW_REGIONS; i++) {
        if (lasting_incident(review, i) == incident) {
            return true;
        }
    }
    return false;
}

static void follow_degraded(struct review *review, struct instant now)
{
    struct watch *watch = review->watch;
    for (size_t i = 0; i < REVIEW_REGIONS; i++) {
        struct degraded *region = &watch->degraded[i];
        if (watch->is_unhealthy[i] && is_set(region->since) &&
            instant_after(now, region->since) > INCIDENT_LASTING_NS) {
            region->incident = (size_t)(watch->open - review->incidents) + 1;
            watch->is_unhealthy[i] = false;
            watch->calm = is_calm(watch) ? now : (struct instant){0};
        }
    }
}

/* The region is OK or worse. If its incident is still the open one, an OK ends that as usual. */
static void end_lasting(struct review *review, const struct model *model, size_t index,
                        enum verdict verdict, struct instant since)
{
    struct watch *watch = review->watch;
    struct review_incident *incident = lasting_incident(review, index);
    size_t at = watch->degraded[index].incident - 1;
    watch->degraded[index].incident = 0;
    if (incident == watch->open && verdict == VERDICT_OK) {
        watch->is_unhealthy[index] = true;
        watch->calm = (struct instant){0};
        return;
    }
    if (verdict != VERDICT_OK) {
        begin_trouble(review, model, since); /* this may move the incidents */
    }
    incident = &review->incidents[at];
    if (incident != watch->open) {
        incident->end = since;
        incident->well = verdict == VERDICT_OK ? since : (struct instant){0};
    }
}

/* ---- verdicts ---- */

static void take_region(struct review *review, const struct model *model, size_t index,
                        enum verdict verdict, struct instant since, bool is_reported)
{
    struct watch *watch = review->watch;
    if (index >= REVIEW_REGIONS) {
        return;
    }
    bool has_changed = verdict != VERDICT_DEGRADED && verdict != VERDICT_UNKNOWN;
    if (lasting_incident(review, index) != NULL) {
        if (!has_changed) {
            return;
        }
        end_lasting(review, model, index, verdict, since);
    }
    if (has_changed) {
        watch->degraded[index].since = (struct instant){0};
    } else if (verdict == VERDICT_DEGRADED && !is_set(watch->degraded[index].since)) {
        watch->degraded[index].since =
            instant_after(since, watch->begin) > 0 ? since : watch->begin;
    }
    bool were_healthy = are_regions_healthy(watch);
    watch->was_alive[index] = watch->was_alive[index] || review_is_life(verdict);
    if (verdict_rank(verdict) > 0) {
        begin_trouble(review, model, since);
        watch->is_unhealthy[index] = true;
    } else if (verdict == VERDICT_OK) {
        watch->is_unhealthy[index] = false;
    }
    if (watch->open != NULL) {
        review_take_region(watch, model, index, verdict, since, is_reported);
    }
    if (watch->open != NULL && were_healthy != are_regions_healthy(watch)) {
        watch->open->well = were_healthy ? (struct instant){0} : since;
    }
    if (!is_calm(watch) || !is_set(watch->calm)) {
        watch->calm = is_calm(watch) ? since : (struct instant){0};
    }
}

size_t review_find_region(const struct model *model, const char *name)
{
    size_t count = view_regions(model);
    for (size_t i = 0; i < count; i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (name != NULL && strcmp(region.name, name) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

void review_take_verdict(struct review *review, const struct model *model,
                         const struct evt_verdict *verdict, struct instant now, bool is_reported)
{
    size_t index = review_find_region(model, verdict->region);
    take_region(review, model, index, verdict->after, now, is_reported);
    if (review->watch->open != NULL && index < REVIEW_REGIONS) {
        note_change(review->watch->open, model, verdict, now);
    }
}

/* ---- the span ---- */

static void take_session(struct review *review, const struct model *model)
{
    struct session_view session;
    char **const slots[] = {&review->version, &review->mode, &review->context,
                            &review->operator_name, &review->host};
    view_session(model, &session);
    const char *const texts[] = {session.version, session.mode, session.context,
                                 session.operator_name, session.host};
    for (size_t i = 0; i < ARRAY_COUNT(slots); i++) {
        free(*slots[i]);
        *slots[i] = copy_text(texts[i]);
    }
    review->hold_ns = session.hold_ns;
    review->lag_warn_ns = session.lag_warn_ns;
    review->rpo_ns = session.rpo_ns;
    review->api_rto_ns = session.api_rto_ns;
    review->stream_rto_ns = session.stream_rto_ns;
}

/* Silence says nothing about the login, and a lock that was never polled has no reason. */
static void take_lock(struct review *review, const struct model *model)
{
    struct holder_view holder;
    view_holder(model, &holder);
    if (holder.state != LOCK_SILENT) {
        review->cannot_see_runs = holder.state == LOCK_UNASKED && holder.text != NULL;
    }
}

static bool changes_health(const struct review *review, size_t index, enum verdict verdict)
{
    if (lasting_incident(review, index) != NULL) {
        return verdict != VERDICT_DEGRADED && verdict != VERDICT_UNKNOWN;
    }
    return review->watch->is_unhealthy[index] ? verdict == VERDICT_OK : verdict_rank(verdict) > 0;
}

bool review_changes_health(const struct review *review, const struct model *model,
                           const char *region, enum verdict verdict)
{
    size_t index = review_find_region(model, region);
    return index < REVIEW_REGIONS && changes_health(review, index, verdict);
}

void review_take_present(struct review *review, const struct model *model)
{
    struct instant now = instant_of(model);
    for (size_t i = 0; i < view_regions(model) && i < REVIEW_REGIONS; i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (changes_health(review, i, region.verdict) ||
            review_is_worse(review->watch->open, region.name, region.verdict)) {
            struct instant since = {time_apart(now.mono_ns, region.for_ns), region.since_at_ns};
            take_region(review, model, i, region.verdict, since, false);
            if (review->watch->open != NULL && verdict_rank(region.verdict) > 0 &&
                region.blip != BLIP_INTENDED) {
                review->watch->open->blip = BLIP_NONE;
            }
        }
    }
}

enum fs_status review_begin(struct review *review, const struct model *model)
{
    memset(review, 0, sizeof(*review));
    review->watch = calloc(1, sizeof(*review->watch));
    review->chart = chart_create(alloc_heap());
    if (review->watch == NULL || review->chart == NULL) {
        return ST_NO_MEMORY;
    }
    review->begin = review->watch->begin = instant_of(model);
    review->watch->lines = model_lines(model);
    review->watch->mirrors = view_mirrors(model);
    take_session(review, model);
    for (size_t i = 0; i < view_regions(model) && i < REVIEW_REGIONS; i++) {
        struct region_view region;
        view_region(model, i, &region);
        review->watch->was_alive[i] = region.verdict == VERDICT_OK;
    }
    review_take_present(review, model);
    review_take_present_harms(review, model);
    if (review->watch->open != NULL) {
        review->watch->open->is_older = true;
    }
    return ST_OK;
}

void review_set_lines(struct review *review, uint64_t lines)
{
    review->watch->lines = lines;
}

void review_take(struct review *review, const struct model *model, const struct event *event)
{
    struct watch *watch = review->watch;
    struct instant now = instant_of(model);
    review->events++;
    chart_take(review->chart, model, event);
    review->begin = watch->begin = is_set(review->begin) ? review->begin : now;
    if (model_lines(model) != watch->lines) {
        take_log(review, model);
    }
    if (event->type == EVT_TICK && instant_after(now, review->refolded) >= NS_PER_S) {
        refold(review, model);
        if (watch->open != NULL) {
            follow_failures(watch, model);
            follow_degraded(review, now);
            review_take_servers(watch, model);
        }
    }
    if (event->type == EVT_LOCK) {
        take_lock(review, model);
    }
    if (event->type == EVT_VERDICT) {
        review_take_verdict(review, model, &event->u.verdict, now, false);
    } else if (event->type == EVT_PAST) { /* a verdict that was handed over has no transition */
        review_take_present(review, model);
    } else if (event->type == EVT_HARM) {
        review_take_harm(review, model, &event->u.harm, now);
    } else if (event->type == EVT_MARK) {
        review_take_mark(review, event->u.mark.text, now);
    } else if (event->type == EVT_KEY) {
        take_key(review, &event->u.key, now);
    } else if (event->type == EVT_SETTINGS) {
        take_session(review, model);
    } else {
        watch_services(watch, event, now);
        watch_names(watch, model, event, now);
        review_take_action(review, model, event, now);
    }
    if (watch->open != NULL && view_mirrors(model) < watch->mirrors &&
        event->type == EVT_STREAM_CONFIG && !is_set(watch->open->promoted)) {
        watch->open->promoted = now; /* a mirror was promoted */
    }
    watch->mirrors = view_mirrors(model);
    if (watch->open != NULL) {
        review_follow_losses(watch, model);
    }
    if (watch->open != NULL && instant_after(now, watch->strays) >= STRAYS_NS) {
        watch->strays = now;
        review_take_strays(watch->open, model);
    }
    if (watch->open != NULL && is_set(watch->calm) &&
        instant_after(now, watch->calm) > INCIDENT_CALM_NS && !is_lasting(review, watch->open)) {
        close_incident(review, model, now);
    }
}

bool review_is_calm(const struct review *review)
{
    size_t runs = review->action_tally.count;
    if (runs > 0 && review->actions[runs - 1].state == ACT_RUNNING) {
        return false;
    }
    return review->watch->open == NULL && is_calm(review->watch);
}

void review_skip(struct review *review, const struct model *model, uint64_t events)
{
    review->events += events;
    review->watch->lines = model_lines(model);
    review->watch->mirrors = view_mirrors(model);
    watch_skip(review->watch);
}

void review_end(struct review *review, const struct model *model)
{
    struct alarms_view alarms;
    view_alarms(model, &alarms);
    view_service(model, &alarms, &review->service);
    review->end = instant_of(model);
    if (instant_after(review->missing_to, review->end) > 0) {
        review->end = review->missing_to; /* the rest could not be read */
    }
    review_end_cleared_harms(review, model);
    close_incident(review, model, instant_of(model));
    for (size_t i = 0; i < REVIEW_REGIONS; i++) {
        struct review_incident *lasting = lasting_incident(review, i);
        if (lasting != NULL) {
            lasting->end = lasting->well = (struct instant){0};
        }
    }
    take_lock(review, model);
    review_assign_actions(review);
    review_settle_problems(review);
    review->kube_end = review_kube_take(model);
    for (size_t i = 0; i < review->watch->service_count; i++) {
        review->has_writes = review->has_writes || review->watch->services[i].is_write;
        review->has_probes = review->has_probes || !review->watch->services[i].is_write;
    }
    watch_destroy(review->watch);
    review->watch = NULL;
}

static void free_incident(struct review_incident *incident)
{
    for (size_t i = 0; i < incident->region_count; i++) {
        free(incident->regions[i].name);
        free(incident->regions[i].fault_words);
    }
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        free(incident->changes[i].region);
        free(incident->changes[i].inputs);
    }
    free(incident->changes);
    for (size_t i = 0; i < incident->server_tally.count; i++) {
        free(incident->servers[i].name);
    }
    free(incident->servers);
    free_lines(incident->lines, incident->line_tally.count);
    review_kube_free(incident->kube_begin);
    review_kube_free(incident->kube_end);
    review_free_losses(incident);
    review_free_outages(incident);
    review_free_problems(incident);
}

void review_destroy(struct review *review)
{
    char *const texts[] = {review->version, review->mode, review->context, review->operator_name,
                           review->host};
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        free(texts[i]);
    }
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        free_incident(&review->incidents[i]);
    }
    free(review->incidents);
    chart_destroy(review->chart);
    review_free_actions(review);
    review_kube_free(review->kube_end);
    free_lines(review->marks, review->mark_tally.count);
    free_lines(review->calm, review->calm_tally.count);
    watch_destroy(review->watch);
    memset(review, 0, sizeof(*review));
}

size_t review_count_incidents(const struct review *review)
{
    size_t count = review->incident_tally.more;
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        count += review->incidents[i].blip != BLIP_NONE ? 0 : 1;
    }
    return count;
}

void review_choose(struct review *review, int64_t at_ns)
{
    int64_t least_ns = INT64_MAX;
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        const struct review_incident *row = &review->incidents[i];
        int64_t apart_ns =
            wide_later(time_apart(row->fault.at_ns, at_ns), time_apart(at_ns, row->fault.at_ns));
        if (row->blip == BLIP_NONE && apart_ns < least_ns) {
            review->chosen = row;
            least_ns = apart_ns;
        }
    }
}

/* A warning ranks with DEGRADED, and failing applications above it. */
static unsigned rank_harm(const struct review_incident *incident)
{
    unsigned of_region = verdict_rank(incident->regions[incident->main].lasting);
    unsigned of_problems =
        incident->problem_tally.count == 0
            ? 0
            : verdict_rank(VERDICT_DEGRADED) + (review_has_failure(incident) ? 1 : 0);
    return of_region > of_problems ? of_region : of_problems;
}

const struct review_incident *review_worst(const struct review *review)
{
    const struct review_incident *worst = NULL;
    unsigned most = 0;
    int64_t longest_ns = -1;
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        const struct review_incident *row = &review->incidents[i];
        unsigned rank = rank_harm(row) + (row->failover != NULL ? verdict_rank(VERDICT_DOWN) : 0);
        struct instant end = is_set(row->end) ? row->end : review->end;
        int64_t length_ns = instant_after(end, row->begin);
        rank = 2 * rank + (row->blip != BLIP_NONE ? 0 : 1);
        if (rank > most || (rank == most && length_ns > longest_ns)) {
            worst = row;
            most = rank;
            longest_ns = length_ns;
        }
    }
    return review->chosen != NULL ? review->chosen : worst;
}

/*
 * guard_region.c - is the old region dead, and can the new one take over?
 *
 * Rules: GUARDS.md. Death may be asserted only where nothing is known for certain; a sign of life
 *        is never argued away. A region whose streams were promoted may be fenced while it lives:
 *        that ends a split brain.
 * See:   guard_table.c; tests/unit/core/guard/test_guard.c
 */
#include <string.h>

#include "core/health/hold_served.h"
#include "core/util/versions.h"
#include "core/util/wide.h"
#include "guard_impl.h"

#define FRESH_NS (5 * NS_PER_S)

static const char *from_name(const struct guarding *guarding)
{
    return guarding->plan->from;
}

static enum verdict verdict_of(const struct guarding *guarding)
{
    return guarding->model->regions[guarding->from].verdict;
}

/* Is all that the plan fences an origin whose place was taken? */
static bool ends_a_split(const struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    bool is_all = plan->stream_count > 0 && (plan->verb == VERB_FENCE || plan->verb == VERB_REOPEN);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_all = is_all && plan->streams[i].is_promoted;
    }
    return is_all;
}

static bool say_split(struct guarding *guarding)
{
    if (!ends_a_split(guarding)) {
        return false;
    }
    FIND(guarding, GUARD_GO, 0, "the streams of ", from_name(guarding),
         " were promoted: it may be fenced alive");
    return true;
}

static bool may_assert(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_SUSPECT:
    case VERDICT_FLAPPING:
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        return true;
    case VERDICT_OK:
    case VERDICT_DEGRADED:
    case VERDICT_PARTITION:
    case VERDICT_UNREACHABLE:
    case VERDICT_DOWN:
        break;
    }
    return false;
}

static bool is_asserted(const struct guarding *guarding)
{
    const char *reason = guarding->facts->death_reason;
    return reason != NULL && reason[0] != '\0' && may_assert(verdict_of(guarding));
}

static bool is_served(const struct guarding *guarding)
{
    return hold_is_served(guarding->model, guarding->from, guarding->step != GUARD_ALL);
}

static const char *why_not(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_PARTITION:
        return ": it lives, cut off from the others; a failover now is split brain";
    case VERDICT_UNREACHABLE:
        return ": others reach it; a failover now is split brain";
    case VERDICT_OK:
    case VERDICT_DEGRADED:
        return ": it lives; a switchover moves a living region";
    case VERDICT_SUSPECT:
    case VERDICT_FLAPPING:
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        return "; if you know that it is dead, --assert-death REASON says so";
    case VERDICT_DOWN:
        break;
    }
    return "";
}

/* For G1 to G3: neither waiting nor --assert-death helps with a region that is known to be alive. */
static void remedy_life(struct guarding *guarding)
{
    enum verdict verdict = verdict_of(guarding);
    if (verdict == VERDICT_OK || verdict == VERDICT_DEGRADED) {
        SET_REMEDY(guarding,
                   "Move a region that is alive with `farshore plan switchover`, or stop ",
                   "all of its servers first.");
    } else if (verdict == VERDICT_PARTITION) {
        SET_REMEDY(guarding, "Repair the gateways to ", from_name(guarding),
                   ", or stop all of its servers, so that it takes no more writes.");
    } else if (verdict == VERDICT_UNREACHABLE) {
        SET_REMEDY(guarding, "Repair this machine's connection to ", from_name(guarding),
                   ": the other regions reach it.");
    }
}

/* Neither a failover nor a switchover takes it as it is. */
static bool has_lost_most(const struct guarding *guarding)
{
    struct region_view view;
    view_region(guarding->model, guarding->from, &view);
    return view.verdict == VERDICT_DEGRADED && view.servers_up > 0 &&
           2 * view.servers_up <= view.servers;
}

void guard_death(struct guarding *guarding)
{
    const struct verdict_view *said = &guarding->verdict;
    enum verdict verdict = verdict_of(guarding);
    const char *word = name_of(&names_verdict, verdict);
    struct ready_number agree;
    struct ready_number of;
    if (say_split(guarding)) {
        return;
    }
    if (is_asserted(guarding)) {
        FIND(guarding, GUARD_GO, 0, from_name(guarding), " is ", word,
             ", and its death is asserted: ", guarding->facts->death_reason);
        return;
    }
    if (is_served(guarding)) {
        FIND(guarding, GUARD_GO, 0, from_name(guarding), " is ", word, ", ",
             ready_print(&agree, said->agree), " of ", ready_print(&of, said->of),
             " witnesses agree, and the meta leader has not heard from it for the hold");
        return;
    }
    if (verdict != VERDICT_DOWN) {
        FIND(guarding, GUARD_STOP, 0, from_name(guarding), " is ", word,
             has_lost_most(guarding) ? ": most of its servers are gone, and its streams have no "
                                       "quorum. Stop the rest, and it can be failed over after the "
                                       "hold"
                                     : why_not(verdict));
        remedy_life(guarding);
        return;
    }
    FIND(guarding, GUARD_GO, 0, from_name(guarding), " is DOWN, ", ready_print(&agree, said->agree),
         " of ", ready_print(&of, said->of), " witnesses agree",
         said->dissent[0] != '\0' ? ", not " : "", said->dissent);
}

void guard_hold(struct guarding *guarding)
{
    const struct verdict_view *said = &guarding->verdict;
    enum verdict verdict = verdict_of(guarding);
    struct ready_number time;
    struct ready_number hold;
    ready_print_time(&hold, guarding->model->hold_ns);
    if (say_split(guarding)) {
        return;
    }
    if (is_asserted(guarding)) {
        FIND(guarding, GUARD_GO, 0, "not waited for: death is asserted");
    } else if (verdict == VERDICT_DOWN) {
        bool is_known = said->silent_ns >= 0;
        FIND(guarding, GUARD_GO, 0, "silent for ",
             is_known ? ready_print_time(&time, said->silent_ns) : "longer than we look",
             ", the hold is ", hold.text);
    } else if (is_served(guarding)) {
        FIND(guarding, GUARD_GO, 0, "the meta leader has not heard from ", from_name(guarding),
             " for the hold of ", hold.text);
    } else if (said->hold_left_ns >= 0) {
        FIND(guarding, GUARD_STOP, 0, ready_print_time(&time, said->hold_left_ns),
             " of the hold are left: it may come back");
    } else {
        FIND(guarding, GUARD_STOP, 0, "no hold of ", hold.text,
             " has passed: ", from_name(guarding), " is ", name_of(&names_verdict, verdict));
        remedy_life(guarding);
    }
}

/* How long we have looked without a stand-still of our own. */
static int64_t looked_ns(const struct model *model)
{
    int64_t since_ns = wide_later(model->begun_mono_ns, model->refill_mono_ns);
    return since_ns == NEVER ? 0 : wide_count(model->mono_ns - since_ns);
}

void guard_life(struct guarding *guarding)
{
    int64_t hold_ns = guarding->model->hold_ns;
    int64_t fresh_ns = hold_ns > 0 && hold_ns < HOLD_LOOK_NS ? hold_ns : HOLD_LOOK_NS;
    int64_t age_ns = guarding->life_age_ns;
    struct ready_number age;
    struct ready_number least;
    if (say_split(guarding)) {
        return;
    }
    bool is_fresh = age_ns >= 0 && age_ns < fresh_ns;
    if (!is_fresh && verdict_of(guarding) != VERDICT_DOWN &&
        looked_ns(guarding->model) < fresh_ns) {
        FIND(guarding, GUARD_STOP, age_ns, "we have looked for ",
             ready_print_time(&age, looked_ns(guarding->model)), ", and a sign of life needs ",
             ready_print_time(&least, fresh_ns), " to grow old");
        return;
    }
    if (age_ns < 0) {
        FIND(guarding, GUARD_GO, -1, "nobody here ever saw ", from_name(guarding), " alive");
        return;
    }
    FIND(guarding, is_fresh ? GUARD_STOP : GUARD_GO, age_ns, from_name(guarding),
         " was seen alive ", age_ns >= NS_PER_S ? ready_print_time(&age, age_ns) : "this second",
         age_ns >= NS_PER_S ? " ago" : "", is_fresh ? ": it lives, or died just now" : "");
    remedy_life(guarding);
}

/* ---- its return ---- */

/* Has it told its config since it came back? */
static bool has_told(const struct guarding *guarding, const struct stream_row *origin)
{
    int64_t back_ns = guarding->model->regions[guarding->from].back_mono_ns;
    return origin->config_mono_ns != NEVER && origin->config_mono_ns > back_ns;
}

/*
 * A run that stopped long ago may be gone on with when all of it is over: the streams are home, and
 * what is made on their mirrors stands in the way of the next failover. The plan may be older than its own
 * promotions, so that both streams are judged as they are now.
 */
static bool say_home(struct guarding *guarding, const struct plan_stream *stream,
                     const struct stream_row *origin)
{
    const struct model *model = guarding->model;
    uint32_t copy = stream->mirror != NULL
                        ? model_find_stream(model, stream->account, stream->mirror)
                        : ROW_NONE;
    bool is_copy = copy != ROW_NONE && model->streams[copy].mirror != ROW_NONE;
    if (guarding->step == GUARD_ALL || !guard_is_about(guarding, stream) || !is_copy ||
        !has_told(guarding, origin) || config_is_parked(origin->raw_config)) {
        return false;
    }
    FIND(guarding, GUARD_STOP, 0, from_name(guarding), " is back, and ", stream->origin,
         " takes its own writes: this run is over, give it up");
    return true;
}

void guard_return(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    const struct model *model = guarding->model;
    if (!judge_answers(model, guarding->from)) {
        FIND(guarding, GUARD_GO, guarding->life_age_ns, from_name(guarding), " is silent");
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        uint32_t row = model_find_stream(model, stream->account, stream->origin);
        if (row != ROW_NONE && say_home(guarding, stream, &model->streams[row])) {
            return;
        }
        if (!stream->is_promoted || row == ROW_NONE) {
            continue;
        }
        const struct stream_row *origin = &model->streams[row];
        if (!has_told(guarding, origin)) {
            FIND(guarding, GUARD_STOP, 0, from_name(guarding),
                 " is back, and has not told whether ", stream->origin, " is fenced");
            return;
        }
        if (!config_is_parked(origin->raw_config)) {
            FIND(guarding, GUARD_STOP, 0, "split brain: ", from_name(guarding), " is back and ",
                 stream->origin, " takes writes beside ", stream->mirror, ": fence it");
            return;
        }
    }
    FIND(guarding, GUARD_GO, 0, from_name(guarding),
         " answers, and no promoted stream has a rival");
}

/* ---- who takes over ---- */

void guard_quorum(struct guarding *guarding)
{
    struct meta_view meta;
    struct ready_number alive;
    struct ready_number size;
    view_meta(guarding->model, &meta);
    if (meta.has_quorum == TRI_YES && meta.leader != NULL) {
        FIND(guarding, GUARD_GO, meta.leader_age_ns, "leader ", meta.leader, " in ",
             meta.leader_region, ", ", ready_print(&alive, meta.alive.number), " of ",
             ready_print(&size, meta.size.number), " peers");
        return;
    }
    if (guarding->step == GUARD_ALL && guard_will(guarding, DO_RESCUE)) {
        FIND(guarding, GUARD_GO, meta.leader_age_ns, "not without ", from_name(guarding),
             ": the plan begins with a rescue");
        return;
    }
    struct quorum_advice advice;
    view_quorum_advice(guarding->model, &advice);
    bool is_final = meta.has_quorum != TRI_NO && /* else the advice says it */
                    versions_all_from(guarding->model, guarding->from, 2, 15, 0) == TRI_NO;
    FIND(guarding, GUARD_STOP, meta.leader_age_ns,
         advice.text[0] != '\0' ? advice.text : "no meta leader is known yet",
         is_final ? "; where it is lost there is no rescue before 2.15" : "",
         "; what is sent now may be executed much later");
}

void guard_standby(struct guarding *guarding)
{
    const struct model *model = guarding->model;
    /* Who takes its own subjects back needs nobody else. */
    uint32_t region = guarding->plan->verb == VERB_UNFENCE ? guarding->from : guarding->to;
    const struct region_row *row = &model->regions[region];
    struct region_view view;
    struct ready_number up;
    struct ready_number all;
    struct ready_number age;
    view_region(model, region, &view);
    /* A stand-still of our own counts: what was true before it may be true no more. */
    int64_t age_ns = row->last_mono_ns == NEVER ? -1 : model->mono_ns - row->last_mono_ns;
    if (age_ns < 0 || age_ns > FRESH_NS || view.servers_up == 0) {
        FIND(guarding, GUARD_STOP, age_ns, view.name, " answered last ",
             age_ns < 0 ? "never" : ready_print_time(&age, age_ns), age_ns < 0 ? "" : " ago");
        return;
    }
    ready_print(&up, view.servers_up);
    ready_print(&all, view.servers);
    enum guard_state state = 2 * view.servers_up <= view.servers ? GUARD_STOP
                             : view.servers_up < view.servers    ? GUARD_WARN
                                                                 : GUARD_GO;
    FIND(guarding, state, age_ns, up.text, " of ", all.text, " servers of ", view.name, " answer",
         state == GUARD_STOP ? ": its streams have no quorum" : "");
}

/* ---- both live ---- */

void guard_both(struct guarding *guarding)
{
    struct region_view view;
    struct ready_number up;
    struct ready_number all;
    view_region(guarding->model, guarding->from, &view);
    if (view.verdict != VERDICT_OK && view.verdict != VERDICT_DEGRADED) {
        FIND(guarding, GUARD_STOP, guarding->life_age_ns, view.name, " is ",
             name_of(&names_verdict, view.verdict), ": both regions must be well for this");
        return;
    }
    /* Not in its middle, when it is better to go on. */
    bool is_home = guarding->step == GUARD_ALL &&
                   (guarding->plan->verb == VERB_FAILBACK || guarding->plan->verb == VERB_DEMOTE);
    if (is_home && guarding->verdict.clear_left_ns >= 0) {
        FIND(guarding, GUARD_STOP, guarding->life_age_ns, view.name,
             " is back, and may go again: it has to be well for ",
             ready_print_time(&up, guarding->verdict.clear_left_ns), " more");
        return;
    }
    enum guard_state state = 2 * view.servers_up <= view.servers ? GUARD_STOP
                             : view.servers_up < view.servers    ? GUARD_WARN
                                                                 : GUARD_GO;
    FIND(guarding, state, guarding->life_age_ns, ready_print(&up, view.servers_up), " of ",
         ready_print(&all, view.servers), " servers of ", view.name, " answer",
         state == GUARD_STOP ? ": its streams have no quorum" : "");
}

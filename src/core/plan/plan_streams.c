/*
 * plan_streams.c - which streams a plan is about, and from which configs its requests are made.
 *
 * How:   each origin of the one region that has a mirror in the other; one whose mirror was promoted
 *        stands there with its heir, so that a plan that was half done can be made again.
 * Rules: nothing is guessed: what is missing is the stream's lack, in words.
 * See:   tests/unit/core/plan/test_plan.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/loss.h"
#include "core/util/store.h"
#include "core/util/versions.h"
#include "farshore/base/suggest.h"
#include "farshore/base/text.h"
#include "farshore/core/json.h"
#include "farshore/core/view_account.h"
#include "plan_accounts.h"
#include "plan_impl.h"
#include "plan_lack.h"
#include "plan_select.h"
#include "plan_unseen.h"

#define NAMES_MOST 256 /* that a misspelt one is held against */

/* ---- configs ---- */

int plan_compare_names(const char *account, const char *stream, const char *other_account,
                       const char *other_stream)
{
    int order = strcmp(account, other_account);
    return order != 0 ? order : strcmp(stream, other_stream);
}

/* Of thousands, by halves. */
static const char *find_config(const struct plan_facts *facts, const char *account,
                               const char *stream)
{
    size_t low = 0;
    size_t high = facts->config_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct plan_original *row = &facts->configs[middle];
        int order = plan_compare_names(row->account, row->stream, account, stream);
        if (order == 0) {
            return row->raw;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

/* The journal's are few, the newest first. */
static const char *find_told(const struct plan_original *rows, size_t count, const char *account,
                             const char *stream)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(rows[i].stream, stream) == 0 && strcmp(rows[i].account, account) == 0) {
            return rows[i].raw;
        }
    }
    return NULL;
}

struct plan_raws plan_raws_of(const struct planning *planning, const struct plan_stream *stream)
{
    const struct plan_facts *facts = planning->facts;
    struct kept_config origin = {.age_ns = -1};
    struct kept_config copy = {.age_ns = -1};
    (void)view_kept_config(planning->model, stream->account, stream->origin, &origin);
    const char *now = find_config(facts, stream->account, stream->origin);
    struct plan_raws raws = {.now = now != NULL ? now : origin.raw};
    origin.age_ns = now != NULL ? 0 : origin.age_ns;
    if (raws.now == NULL) {
        raws.now = plan_listed_config(planning, stream);
        origin.age_ns = 0;
    }
    const char *file = plan_file_config(planning, stream);
    raws.now = raws.now != NULL ? raws.now : file;
    raws.own = !config_is_parked(raws.now) ? raws.now : origin.before;
    if (raws.own == NULL) {
        raws.own =
            find_told(facts->originals, facts->original_count, stream->account, stream->origin);
    }
    raws.own = raws.own != NULL ? raws.own : file;
    if (stream->mirror != NULL) {
        (void)view_kept_config(planning->model, stream->account, stream->mirror, &copy);
        now = find_config(facts, stream->account, stream->mirror);
        raws.copy = now != NULL ? now : copy.raw;
        copy.age_ns = now != NULL ? 0 : copy.age_ns;
    }
    if (planning->raws != NULL) {
        return *planning->raws;
    }
    bool is_known = raws.now != NULL && (raws.copy != NULL || stream->is_promoted);
    raws.age_ns = !is_known ? -1 : origin.age_ns > copy.age_ns ? origin.age_ns : copy.age_ns;
    return raws;
}

/* ---- rows ---- */

static const char *read_text(struct plan *plan, const char *raw, const char *name)
{
    const char *value = NULL;
    size_t bytes = 0;
    if (raw == NULL || !edit_find(raw, strlen(raw), name, &value, &bytes) || bytes < 2 ||
        value[0] != '"') {
        return NULL;
    }
    const char *copy = texts_keep(plan->alloc, &plan->chunks, value + 1, bytes - 2);
    plan->has_failed = plan->has_failed || copy == NULL;
    return copy;
}

const char *plan_read_subjects(struct plan *plan, const char *raw)
{
    const char *value = NULL;
    size_t bytes = 0;
    struct json_reader in;
    if (raw == NULL || !edit_find(raw, strlen(raw), "subjects", &value, &bytes)) {
        return NULL;
    }
    json_begin(&in, value, bytes);
    if (json_next(&in) != JSON_ARRAY || !json_text_element(&in)) {
        return NULL;
    }
    const char *copy = texts_keep(plan->alloc, &plan->chunks, value, bytes);
    plan->has_failed = plan->has_failed || copy == NULL;
    return copy;
}

static enum plan_recipe recipe_of(const struct planning *planning)
{
    if (planning->request->recipe != RECIPE_BY_VERSION) {
        return planning->request->recipe;
    }
    /* Where both live the servers of both have a say. */
    uint32_t dead = plan_is_moving(planning->request->verb) ? ROW_NONE : planning->from;
    switch (versions_all_from(planning->model, dead, 2, 12, 0)) {
    case TRI_YES:
        return RECIPE_IN_PLACE;
    case TRI_NO:
        return RECIPE_RESTORE;
    case TRI_UNKNOWN:
        break;
    }
    return RECIPE_BY_VERSION;
}

/* copy: the mirror's row, or the heir's. */
static void add_stream(struct planning *planning, uint32_t origin, uint32_t copy)
{
    struct plan *plan = planning->plan;
    const struct stream_row *row = &planning->model->streams[origin];
    const struct stream_row *other = &planning->model->streams[copy];
    struct plan_stream *stream =
        table_add(plan->alloc, (void **)&plan->streams, &plan->stream_count, &plan->capacities[0],
                  sizeof(*plan->streams));
    if (stream == NULL) {
        plan->has_failed = true;
        return;
    }
    stream->account = plan_keep(plan, row->account);
    stream->account_key = plan_keep(plan, view_account_key(planning->model, row->account));
    stream->origin = plan_keep(plan, row->stream);
    stream->mirror = plan_keep(plan, other->stream);
    stream->is_promoted = other->mirror == ROW_NONE;
    stream->recipe = recipe_of(planning);
    stream->loss = (struct loss_view){.sample_age_ns = -1, .high = -1, .rpo_ns = -1};
    stream->holes = -1;
    if (plan->verb == VERB_SWITCHOVER) { /* it waits until the mirror has everything */
        stream->loss = (struct loss_view){.is_known = true, .sample_age_ns = -1};
    } else if (!stream->is_promoted) {
        const struct mirror_row *mirror = &planning->model->mirrors[other->mirror];
        struct loss_writes writes;
        loss_writes_read(planning->model, &writes);
        loss_of_mirror(planning->model, mirror, &writes, &stream->loss);
        stream->holes = loss_of_holes(planning->model, mirror);
    }
    struct plan_raws raws = plan_raws_of(planning, stream);
    bool is_homing = plan_is_homing(plan->verb);
    stream->subjects = plan_read_subjects(plan, is_homing ? raws.copy : raws.own);
    stream->retention = read_text(plan, raws.own, "retention");
    plan_take_unseen(planning, stream, &raws);
    stream->again = other->msgs > row->msgs ? other->msgs - row->msgs : 0;
    stream->is_partial = config_is_partial(raws.copy);
    stream->config_age_ns = stream->unseen.is_from_file ? -1 : raws.age_ns;
    const char *read = find_config(planning->facts, stream->account, stream->mirror);
    stream->read_config = read != NULL ? plan_keep(plan, read) : NULL;
    stream->is_unread = ((is_homing && plan->verb != VERB_RECONCILE) ||
                         (plan_takes_mirrors(plan->verb) && !stream->is_promoted)) &&
                        raws.copy == NULL;
    if (plan_is_moving(plan->verb)) {
        plan_take_readers(planning, stream);
    }
    stream->lack = plan_lack_of_stream(planning, stream, &raws);
    bool is_new = !stream->is_promoted && stream->recipe == RECIPE_SOURCES;
    stream->heir = is_new ? JOIN(plan, stream->mirror, SOURCED) : stream->mirror;
}

/* ---- which ones ---- */

static bool is_row_partial(const struct model *model, const struct stream_row *row)
{
    struct kept_config kept = {.age_ns = -1};
    (void)view_kept_config(model, row->account, row->stream, &kept);
    return config_is_partial(kept.raw);
}

static bool is_better(const struct model *model, const struct stream_row *row,
                      const struct stream_row *than)
{
    bool is_less = is_row_partial(model, row);
    if (is_less != is_row_partial(model, than)) {
        return !is_less;
    }
    return row->last_seq > than->last_seq ||
           (row->last_seq == than->last_seq && strcmp(row->stream, than->stream) < 0);
}

/* Of an origin's mirrors in the region one that takes all of it, then the one that has most, then the
 * first by name. */
static uint32_t best_mirror(const struct model *model, const struct stream_row *origin, uint32_t to)
{
    uint32_t best = ROW_NONE;
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        uint32_t at = model->mirrors[m].stream;
        const struct stream_row *row = &model->streams[at];
        if (model->mirrors[m].is_gone || row->region != to) {
            continue;
        }
        if (best == ROW_NONE || is_better(model, row, &model->streams[best])) {
            best = at;
        }
    }
    return best;
}

/* The stream that took over by copying the mirror, which stays a mirror; else the mirror. */
static uint32_t sourced_of(const struct planning *planning, uint32_t mirror)
{
    const struct model *model = planning->model;
    const struct stream_row *row = &model->streams[mirror];
    uint32_t heir =
        model_find_stream(model, row->account, JOIN(planning->plan, row->stream, SOURCED));
    return heir != ROW_NONE && model->streams[heir].sources != NULL ? heir : mirror;
}

/* Who took over goes before mirrors that are left. */
static uint32_t copy_of(const struct planning *planning, const struct stream_row *origin)
{
    const struct model *model = planning->model;
    uint32_t heir = moved_heir_of(model, origin);
    if (heir != ROW_NONE && model->streams[heir].region == planning->to) {
        return heir;
    }
    uint32_t copy = best_mirror(model, origin, planning->to);
    return copy != ROW_NONE && plan_is_homing(planning->request->verb) ? sourced_of(planning, copy)
                                                                       : copy;
}

static bool is_of_region(const struct planning *planning, const struct stream_row *row)
{
    /* One that no server ever told may be of any region; another domain's is none of ours. */
    bool is_unseen = row->region == ROW_NONE && row->first_mirror != ROW_NONE &&
                     planning->model->mirrors[row->first_mirror].external == NULL;
    return row->account != NULL && (row->region == planning->from || is_unseen);
}

static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct plan_stream *streams = rows;
    int order = strcmp(streams[a].account, streams[b].account);
    return order < 0 || (order == 0 && strcmp(streams[a].origin, streams[b].origin) < 0);
}

/* ---- names that are not there ---- */

static const char *nearest(const struct planning *planning, const char *name)
{
    const char *names[NAMES_MOST];
    size_t count = 0;
    for (uint32_t i = 0; i < planning->model->stream_count && count < NAMES_MOST; i++) {
        const struct stream_row *row = &planning->model->streams[i];
        uint32_t copy = is_of_region(planning, row) ? copy_of(planning, row) : ROW_NONE;
        if (copy != ROW_NONE && strcmp(planning->model->streams[copy].stream, name) == 0) {
            return row->stream; /* the mirror was named instead of its origin */
        }
        if (copy != ROW_NONE) {
            names[count++] = row->stream;
        }
    }
    return suggest_nearest(name, names, count);
}

/* Was no stream of a region ever told, and are its servers silent about them? */
static bool is_untold(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        if (model->streams[i].region == region) {
            return false;
        }
    }
    return !judge_has_told(model, region);
}

const char *plan_lack_of_news(struct planning *planning)
{
    struct plan *plan = planning->plan;
    bool is_from_needed = plan_is_homing(plan->verb) || plan->verb == VERB_SWITCHOVER;
    bool is_to_needed = plan->verb != VERB_UNFENCE;
    const char *untold = is_to_needed && is_untold(planning->model, planning->to)       ? plan->to
                         : is_from_needed && is_untold(planning->model, planning->from) ? plan->from
                                                                                        : NULL;
    return untold == NULL ? NULL
                          : JOIN(plan, "the servers of ", untold,
                                 " have not told which streams they have: look at the way to "
                                 "them, and ask again");
}

static void say_missing(struct planning *planning, const char *name)
{
    struct plan *plan = planning->plan;
    plan->lack = plan_lack_of_news(planning);
    if (plan->lack != NULL) {
        return;
    }
    const char *near = nearest(planning, name);
    plan->lack = JOIN(plan, "no stream ", plan_keep_clean(plan, name), " of ", plan->from,
                      " has a mirror in ", plan->to, near != NULL ? "; did you mean " : "",
                      near != NULL ? near : "", near != NULL ? "?" : "");
}

void plan_name_streams(struct plan *plan)
{
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct plan_stream *stream = &plan->streams[i];
        bool has_accounts =
            strcmp(plan->streams[0].account, plan->streams[plan->stream_count - 1].account) != 0;
        stream->name =
            has_accounts ? JOIN(plan, stream->account, "/", stream->origin) : stream->origin;
    }
}

/*
 * Of a region that lives and has lost a part of its streams to others, a fence is about that part, and to
 * unfence about the rest, where nobody names any. TRI_UNKNOWN: all are meant.
 */
static enum tri half_of(const struct planning *planning)
{
    enum plan_verb verb = planning->request->verb;
    bool is_fence = verb == VERB_FENCE || verb == VERB_REOPEN;
    uint32_t counts[2] = {0}; /* not promoted, promoted */
    if (planning->request->stream_count > 0 || (!is_fence && verb != VERB_UNFENCE) ||
        (is_fence && !judge_answers(planning->model, planning->from))) {
        return TRI_UNKNOWN;
    }
    for (uint32_t i = 0; i < planning->model->stream_count; i++) {
        const struct stream_row *row = &planning->model->streams[i];
        uint32_t copy = is_of_region(planning, row) && plan_is_asked(planning, row)
                            ? copy_of(planning, row)
                            : ROW_NONE;
        if (copy != ROW_NONE) {
            counts[planning->model->streams[copy].mirror == ROW_NONE ? 1 : 0]++;
        }
    }
    return counts[0] == 0 || counts[1] == 0 ? TRI_UNKNOWN : is_fence ? TRI_YES : TRI_NO;
}

/* A living origin with a mirror moves; a fenced one with a successor comes home. */
static bool is_concerned(const struct planning *planning, const struct stream_row *row,
                         uint32_t copy, enum tri half)
{
    bool is_promoted = planning->model->streams[copy].mirror == ROW_NONE;
    enum plan_verb verb = planning->request->verb;
    if (half != TRI_UNKNOWN) {
        return is_promoted == (half == TRI_YES);
    }
    return plan_is_homing(verb) ? is_promoted && row->mirror == ROW_NONE
                                : verb != VERB_SWITCHOVER || !is_promoted;
}

void plan_take_streams(struct planning *planning)
{
    struct plan *plan = planning->plan;
    const struct plan_request *request = planning->request;
    enum tri half = half_of(planning);
    for (uint32_t i = 0; i < planning->model->stream_count; i++) {
        const struct stream_row *row = &planning->model->streams[i];
        if (is_of_region(planning, row) && plan_is_asked(planning, row)) {
            uint32_t copy = copy_of(planning, row);
            if (copy == ROW_NONE || !is_concerned(planning, row, copy, half)) {
                continue;
            }
            if (request->stream_count == 0 && plan_is_foreign(planning, row->account)) {
                plan->foreign = plan_keep(plan, row->account);
                plan->foreign_count++;
            } else {
                add_stream(planning, i, copy);
            }
        }
    }
    table_sort(plan->streams, plan->stream_count, sizeof(*plan->streams), is_before);
    plan_name_streams(plan);
    for (size_t i = 0; i < request->stream_count && plan->lack == NULL; i++) {
        if (!plan_resolve(plan, request->streams[i])) {
            say_missing(planning, request->streams[i]);
        }
    }
    if (plan->stream_count == 0 && plan->lack == NULL) {
        plan->lack = plan_lack_of_news(planning);
    }
    if (plan->stream_count == 0 && plan->lack == NULL && plan->foreign != NULL) {
        plan->lack = plan_lack_of_login(planning, plan->foreign);
    }
    if (plan->stream_count == 0 && plan->lack == NULL) {
        plan->lack = plan_is_homing(plan->verb)
                         ? JOIN(plan, "no stream of ", plan->from, " was taken over by one in ",
                                plan->to, ": there is nothing to bring home")
                         : JOIN(plan, "no stream of ", plan->from, " has a mirror in ", plan->to);
    }
}

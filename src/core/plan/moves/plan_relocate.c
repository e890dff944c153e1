/*
 * plan_relocate.c - switchover, failback and demote using NATS's own stream move.
 *
 * Why:   a stream that moves by an update of `placement` keeps its name, consumers and retention.
 * How:   for each origin and mirror: store the origin's placement in the mirror's metadata
 *        (PLAN_HOME), create the move copies (plan_move_copy.c), move the origin, renew the tail
 *        mirror, move the mirror in the opposite direction, and remove the copies and the metadata.
 *        A failover that keeps names leaves the pair as if the
 *        origin had just moved, so a new plan uses that metadata to find and finish both cases.
 * Rules: a moving stream loses its quorum if either region dies. So the origin and its mirror never move
 *        at the same time, and a run limits how many streams do (run_schedule.c).
 *        An origin whose owner names no cluster ends with the owner's placement (relocate.h).
 * See:   step_relocate.c; docs/guide/switch-over.md "Switchover";
 *        tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include "plan_relocate.h"

#include <string.h>

#include "core/health/sourcing/sourcing_rows.h"
#include "core/health/stream_life.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/mirrors/plan_queue_copy.h"
#include "core/plan/recovery/plan_clear.h"
#include "core/plan/sourcing/plan_sources.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/wide.h"
#include "plan_move_copy.h"
#include "plan_unfinished.h"
#include "plan_unpaired.h"

/* ---- finding pairs ---- */

/* Read a mirror's PLAN_HOME placement. False if it is missing or names no cluster. */
static bool read_home(const char *config, char out[PLAN_HOME_BYTES])
{
    struct json_span value = plan_find_home(json_span_text(config));
    return json_get_text(value, "", out, PLAN_HOME_BYTES) && json_is_valid(json_span_text(out)) &&
           json_type(json_span_text(out), "cluster") == JSON_STRING;
}

/* Once the home is retired, any region but the surviving one can take its place. */
static bool has_home(const char *config, const char *region)
{
    char home[PLAN_HOME_BYTES];
    if (!read_home(config, home)) {
        return false;
    }
    struct json_span placement = json_span_text(home);
    return json_has(placement, PLAN_HOME_SURVIVOR)
               ? !json_is_text(placement, PLAN_HOME_SURVIVOR, region)
               : json_is_text(placement, "cluster", region);
}

/* The row of an origin's tail mirror; NULL if none. */
static const struct stream_row *find_tail(const struct model *model, const char *account,
                                          const char *origin)
{
    char name[STREAM_NAME_BYTES];
    uint32_t at =
        tail_mirror_name(origin, name) ? model_find_stream(model, account, name) : ROW_NONE;
    return at != ROW_NONE && model->streams[at].gone_mono_ns == NEVER ? &model->streams[at] : NULL;
}

static bool is_held(const struct stream_row *tail)
{
    return tail != NULL && tail_mirror_is_held(json_span_text(tail->raw_config), NULL);
}

bool plan_is_successor(const struct model *model, const struct stream_row *row)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *other = &model->streams[i];
        if (text_equal(other->successor, row->stream) && text_equal(other->account, row->account) &&
            other->gone_mono_ns == NEVER) {
            return true;
        }
    }
    return false;
}

/* If all of the origin's mirrors are in its own region, the row of an unfiltered one. Otherwise
 * ROW_NONE. */
static uint32_t find_local_mirror(const struct model *model, const struct stream_row *origin)
{
    uint32_t found = ROW_NONE;
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct mirror_row *mirror = &model->mirrors[m];
        if (stream_is_move_copy(&model->streams[mirror->stream])) {
            continue;
        }
        if (!mirror->is_gone && model->streams[mirror->stream].region != origin->region) {
            return ROW_NONE;
        }
        found = mirror->is_gone || mirror->is_partial ? found : mirror->stream;
    }
    return found;
}

/* True if the mirror's PLAN_HOME shows an unfinished move that this verb has to handle. */
static bool is_unfinished(const struct plan_ctx *ctx, const struct stream_row *origin,
                          const struct stream_row *mirror, uint32_t from, uint32_t to)
{
    const struct region_row *regions = ctx->model->regions;
    enum plan_verb verb = ctx->request->verb;
    bool is_from_home = has_home(mirror->raw_config, regions[from].name);
    if (verb == VERB_SWITCHOVER) {
        bool is_going_home = origin->region == from && mirror->region == from &&
                             has_home(mirror->raw_config, regions[to].name);
        return life_next(ctx->plan->strategy, verb, LIFE_PROTECTED)->steps == STEPS_MOVE &&
               (is_going_home || (is_from_home && origin->region == to));
    }
    if (verb_has(verb, VERB_RETIRES)) {
        return is_from_home && origin->region == to;
    }
    return verb_has(verb, VERB_AFTER_FAILOVER) && is_from_home &&
           (origin->region == to || (origin->region == from && verb != VERB_DEMOTE));
}

/* No server moves a stream to another JetStream domain. */
static bool can_relocate(const struct plan *plan)
{
    return life_next(plan->strategy, VERB_FAILBACK, LIFE_UNPROTECTED) != NULL;
}

uint32_t plan_find_displaced(const struct plan_ctx *ctx, uint32_t origin, uint32_t from,
                             uint32_t to)
{
    const struct model *model = ctx->model;
    const struct stream_row *row = &model->streams[origin];
    if (row->account == NULL || row->gone_mono_ns != NEVER || !can_relocate(ctx->plan)) {
        return ROW_NONE;
    }
    uint32_t marker = moved_marker_of(model, row);
    if (marker != ROW_NONE && is_unfinished(ctx, row, &model->streams[marker], from, to)) {
        return marker;
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        uint32_t mirror = model->mirrors[m].stream;
        if (!model->mirrors[m].is_gone &&
            is_unfinished(ctx, row, &model->streams[mirror], from, to)) {
            return mirror;
        }
    }
    bool is_after_failover = verb_has(ctx->request->verb, VERB_AFTER_FAILOVER);
    bool has_left = moved_former_region(model, row) == from;
    bool may_be_displaced =
        (is_after_failover || (has_left && verb_has(ctx->request->verb, VERB_RETIRES))) &&
        row->region == to && row->mirror == ROW_NONE;
    uint32_t mirror = may_be_displaced ? find_local_mirror(model, row) : ROW_NONE;
    bool is_meant = mirror != ROW_NONE && (model_roles(model).standby == to || !is_after_failover ||
                                           model->streams[mirror].is_home_retired);
    return is_meant && !plan_is_successor(model, row) ? mirror : ROW_NONE;
}

bool plan_has_displaced(const struct plan_ctx *ctx, uint32_t from, uint32_t to)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; from != ROW_NONE && to != ROW_NONE && i < model->stream_count; i++) {
        /* A switchover could move the pair in either direction. By default it finishes the
         * interrupted move. */
        bool is_meant = ctx->request->verb != VERB_SWITCHOVER || model->streams[i].region == to;
        if (is_meant && plan_find_displaced(ctx, i, from, to) != ROW_NONE) {
            return true;
        }
    }
    return false;
}

/* ---- placements ---- */

/* Where a stream runs, and its config. */
struct site {
    const char *region, *config;
};

struct pair {
    struct site origin, mirror;
};

static struct site site_of(const struct plan_ctx *ctx, const char *account, const char *name,
                           const char *config)
{
    const struct model *model = ctx->model;
    uint32_t region = model->streams[model_find_stream(model, account, name)].region;
    return (struct site){region != ROW_NONE ? model->regions[region].name : NULL, config};
}

static struct pair pair_of(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan_raws raws = plan_raws_of(ctx, stream);
    if (plan_continues(stream)) {
        return (struct pair){{stream->earlier.stream.region, raws.now},
                             {stream->earlier.mirror.region, raws.copy}};
    }
    return (struct pair){site_of(ctx, stream->account, stream->origin, raws.now),
                         site_of(ctx, stream->account, stream->mirror, raws.copy)};
}

/* True if the config places the stream in the region. If it names no cluster, the stream's current
 * region counts. */
static bool is_placed_in(struct site site, const char *region)
{
    struct json_span cluster = json_get(json_span_text(site.config), "placement.cluster");
    return cluster.length > 0 ? json_is_text(cluster, "", region) : text_equal(site.region, region);
}

static bool is_settled_in(struct site site, const char *region)
{
    return text_equal(site.region, region) && is_placed_in(site, region);
}

/* A placement in the region. The stream's tags are kept only if it is placed there now. */
static const char *placement_of(struct plan *plan, struct site site, const char *region)
{
    struct json_span placement = json_get(json_span_text(site.config), "placement");
    const char *raw = json_type(placement, "") == JSON_OBJECT && is_placed_in(site, region)
                          ? plan_keep_json(plan, placement)
                          : NULL;
    return EDITED(plan, raw != NULL ? raw : "{}", {"cluster", plan_quote(plan, region)});
}

/* A member of the JSON in a metadata key of the mirror; NULL unless it is an object. */
static const char *read_noted(struct plan *plan, const struct pair *pair, const char *key,
                              const char *member)
{
    char text[PLAN_HOME_BYTES];
    struct json_span metadata = json_get(json_span_text(pair->mirror.config), "metadata");
    return json_get_text(json_member(metadata, key), "", text, sizeof(text)) &&
                   json_is_valid(json_span_text(text)) &&
                   json_type(json_span_text(text), member) == JSON_OBJECT
               ? plan_keep_json(plan, json_get(json_span_text(text), member))
               : NULL;
}

static bool has_same_tags(const char *placement, const char *other)
{
    struct json_span a = json_get(json_span_text(placement), "tags");
    struct json_span b = json_get(json_span_text(other), "tags");
    return a.length == b.length && (a.length == 0 || memcmp(a.text, b.text, a.length) == 0);
}

/* The config's placement if it names no cluster, and {} for none. Otherwise NULL. */
static const char *read_declared(struct plan *plan, struct json_span config)
{
    return json_has(config, "placement.cluster") ? NULL
                                                 : plan_read_object(plan, config, "placement");
}

/* The owner's declared placement (relocate.h), or NULL. A cluster in the origin's config may be
 * farshore's, so then the mirror's metadata decides. */
static const char *declared_of(struct plan *plan, const struct pair *pair)
{
    const char *own = read_declared(plan, json_span_text(pair->origin.config));
    own = own != NULL ? own : read_noted(plan, pair, PLAN_HOME, RELOCATE_DECLARED);
    return own != NULL ? own : read_noted(plan, pair, RELOCATE_NOTE, RELOCATE_DECLARED);
}

/* The region's placement, taken from the origin, else from PLAN_HOME, else from the mirror. */
static const char *placement_in(struct plan *plan, const struct pair *pair, const char *region)
{
    char home[PLAN_HOME_BYTES];
    if (is_placed_in(pair->origin, region)) {
        return placement_of(plan, pair->origin, region);
    }
    if (has_home(pair->mirror.config, region) && read_home(pair->mirror.config, home)) {
        return EDITED(plan, home, {"cluster", plan_quote(plan, region)}, {PLAN_HOME_SURVIVOR, NULL},
                      {RELOCATE_DECLARED, NULL}, {RELOCATE_TAIL_BYTES, NULL});
    }
    return placement_of(plan, pair->mirror, region);
}

/* The value of PLAN_HOME for an origin that leaves the region. */
static const char *home_in(struct plan *plan, const struct pair *pair, const char *region)
{
    return EDITED(plan, placement_in(plan, pair, region),
                  {RELOCATE_DECLARED, declared_of(plan, pair)});
}

const char *plan_home_placement(struct plan_ctx *ctx, const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const struct pair pair = {{plan->from, raws->own}, {plan->to, raws->copy}};
    return home_in(plan, &pair, plan->from);
}

/* The target placement in the region for the origin or the mirror: its own, if it is already placed
 * there. */
static const char *goal_of(struct plan *plan, const struct pair *pair, struct site site,
                           const char *region)
{
    return is_placed_in(site, region) ? placement_of(plan, site, region)
                                      : placement_in(plan, pair, region);
}

/* The placement that the mirror had in the region, if RELOCATE_NOTE has it; else NULL. */
static const char *former_mirror_placement(struct plan *plan, const struct pair *pair,
                                           const char *region)
{
    const char *noted = read_noted(plan, pair, RELOCATE_NOTE, "mirror");
    return json_is_text(json_span_text(noted), "cluster", region) ? noted : NULL;
}

static const char *mirror_goal_of(struct plan *plan, const struct pair *pair, const char *region)
{
    const char *former = former_mirror_placement(plan, pair, region);
    return former != NULL && !is_placed_in(pair->mirror, region)
               ? former
               : goal_of(plan, pair, pair->mirror, region);
}

/*
 * The RELOCATE_NOTE for the time in which the origin is in `primary`; NULL if none is needed. An
 * origin with a declared placement does not take over the mirror's tags there, and the servers
 * there may lack its own.
 */
static const char *note_of(struct plan *plan, const struct pair *pair, const char *primary)
{
    const char *declared = declared_of(plan, pair);
    if (declared == NULL) {
        return NULL;
    }
    const char *mirror = is_placed_in(pair->mirror, primary)
                             ? placement_of(plan, pair->mirror, primary)
                             : former_mirror_placement(plan, pair, primary);
    bool may_not_fit = json_has(json_span_text(declared), "tags") &&
                       !has_same_tags(declared, goal_of(plan, pair, pair->origin, primary));
    bool has_other_tags = mirror != NULL && !has_same_tags(mirror, declared);
    if (!may_not_fit && !has_other_tags) {
        return NULL;
    }
    return PLAN_JSON(plan, JSON_IF(may_not_fit, JSON_RAW(RELOCATE_DECLARED, declared)),
                     JSON_IF(has_other_tags, JSON_RAW("mirror", mirror)));
}

/* ---- the streams of the plan ---- */

/* True for a stream that a failover created empty: a home marker stands in for its mirror. */
static bool has_marker(const struct plan_stream *stream)
{
    return home_marker_origin(stream->mirror) != NULL;
}

static bool has_real_mirror(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    return !has_marker(stream) && !plan_has_queue_copy(ctx, stream);
}

static const char *lack_of_switchover(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                      const struct pair *pair)
{
    char home[PLAN_HOME_BYTES];
    if (is_held(find_tail(ctx->model, stream->account, stream->origin))) {
        return "its tail mirror holds messages from before a failover: run `farshore plan "
               "reconcile`, then failback or demote";
    }
    bool is_settled = is_placed_in(pair->origin, pair->origin.region) &&
                      is_placed_in(pair->mirror, pair->mirror.region);
    if (!is_settled && !read_home(pair->mirror.config, home)) {
        return "the stream or its mirror does not run in the cluster that its placement names: "
               "wait until that move has ended, or correct the placement";
    }
    return NULL;
}

/*
 * True if the mirror must be deleted while its origin moves. Consumers do not move together with
 * their stream. A replica of a work queue or interest stream that has only the mirror's consumer
 * drops every message that the mirror has copied (2.12.15 and 2.15.3).
 */
static bool must_detach(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan *plan = ctx->plan;
    const struct pair pair = pair_of(ctx, stream);
    return verb_has(plan->verb, VERB_MOVES_LIVE) &&
           !is_settled_in(pair.origin, plan_next_primary(plan)) &&
           stream_config_of_text(pair.origin.config).removes_acked;
}

#define DETACH_REASON "the servers can drop its messages if it moves while it is mirrored"

/* A source's row outlasts an update that removes the source, so the config decides. */
static bool still_sources(const struct stream_row *row, const char *origin)
{
    struct json_list sources = json_list(json_span_text(row->raw_config), "sources");
    while (json_list_object(&sources)) {
        if (json_is_text(sources.item, "name", origin)) {
            return true;
        }
    }
    return row->raw_config == NULL;
}

/* A stream that sources the origin, other than its tail mirror; NULL if none. */
static const char *find_sourcer(const struct model *model, const struct stream_row *origin)
{
    uint32_t first = 0, count = sourcing_find(model, origin, &first);
    for (uint32_t i = first; i < first + count; i++) {
        const struct stream_row *row = sourcing_stream(model, &model->sourcing.rows[i]);
        if (row != NULL && row->gone_mono_ns == NEVER && tail_mirror_origin(row->stream) == NULL &&
            row->sources != NULL && still_sources(row, origin->stream)) {
            return row->stream;
        }
    }
    return NULL;
}

static const char *lack_of_detaching(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct model *model = ctx->model;
    uint32_t origin = model_find_stream(model, stream->account, stream->origin);
    if (origin == ROW_NONE) {
        return "the servers have not reported its mirrors yet";
    }
    int64_t copies = 0; /* each reads the mirror through a consumer */
    for (uint32_t m = model->streams[origin].first_mirror; m != ROW_NONE;
         m = model->mirrors[m].sibling) {
        copies += stream_is_move_copy(&model->streams[model->mirrors[m].stream]) ? 1 : 0;
    }
    for (uint32_t m = model->streams[origin].first_mirror; m != ROW_NONE;
         m = model->mirrors[m].sibling) {
        const struct stream_row *row = &model->streams[model->mirrors[m].stream];
        /* A filtered mirror would be created again without its filter. */
        bool is_ours = text_equal(row->stream, stream->mirror) && !model->mirrors[m].is_partial;
        if (row->gone_mono_ns == NEVER && !model->mirrors[m].is_gone && !stream_is_move_copy(row) &&
            !row->traits.is_queue_copy && (!is_ours || row->consumers > copies)) {
            return JOIN(ctx->plan, DETACH_REASON, ": delete ", is_ours ? "the consumers of " : "",
                        row->stream, " first");
        }
    }
    const char *sourcer = find_sourcer(model, &model->streams[origin]);
    return sourcer != NULL ? JOIN(ctx->plan, DETACH_REASON,
                                  " or sourced: remove it from the sources of ", sourcer, " first")
                           : NULL;
}

static const char *lack_of_copy(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    bool is_marked = auto_mark_is_set(json_span_text(pair_of(ctx, stream).mirror.config));
    return JOIN(ctx->plan, DETACH_REASON, ": first replace ", stream->mirror,
                " with a copy, by `farshore setup --mirrors",
                is_marked ? "" : JOIN(ctx->plan, " --adopt ", stream->account, "/", stream->mirror),
                "`");
}

static const char *lack_of_relocation(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct pair pair = pair_of(ctx, stream);
    if (!stream_name_is_intact(stream->origin) || !stream_name_is_intact(stream->mirror)) {
        return "the name of the stream or its mirror contains control or invisible characters, "
               "which farshore does not send";
    }
    const char *no_login = plan_obstacle_of_login(ctx, stream->account);
    if (no_login != NULL || ctx->plan->verb == VERB_RECONCILE) {
        return no_login;
    }
    if (pair.origin.config == NULL || pair.mirror.config == NULL || pair.origin.region == NULL) {
        return "the config of the stream or its mirror is not known yet";
    }
    if (config_is_parked(pair.origin.config)) {
        return "the stream is fenced: resume the run that fenced it, or unfence it";
    }
    if (ctx->plan->verb != VERB_SWITCHOVER) {
        return NULL;
    }
    if (!plan_servers_have(ctx, 10)) {
        return "keeping names needs nats-server 2.10 or later on every server, because the move is "
               "recorded in stream metadata: use ^N in the console, or --no-keep-names";
    }
    return lack_of_switchover(ctx, stream, &pair);
}

/* Record the placements and the tail mirror's size now, because the move changes the former and may
 * delete the mirrors. */
static void record_relocation(struct plan_ctx *ctx, struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct pair pair = pair_of(ctx, stream);
    const struct stream_row *tail = find_tail(ctx->model, stream->account, stream->origin);
    char home[PLAN_HOME_BYTES];
    struct strbuf text;
    struct json_out out = plan_begin_record(ctx, stream, MOVE_RELOCATE, &text);
    json_raw(&out, "placement", goal_of(plan, &pair, pair.origin, plan_next_primary(plan)));
    json_raw(&out, "mirror_placement", mirror_goal_of(plan, &pair, plan_next_standby(plan)));
    JSON_ADD(&out, JSON_RAW(RELOCATE_DECLARED, declared_of(plan, &pair)),
             JSON_RAW("note", note_of(plan, &pair, plan_next_primary(plan))));
    if (tail != NULL) {
        int64_t max_bytes = plan_read_number(tail->raw_config, "max_bytes");
        json_int(&out, RELOCATE_TAIL_BYTES, max_bytes > 0 ? max_bytes : TAIL_MIRROR_BYTES);
    } else if (read_home(pair.mirror.config, home) &&
               plan_read_number(home, RELOCATE_TAIL_BYTES) > 0) {
        json_int(&out, RELOCATE_TAIL_BYTES, plan_read_number(home, RELOCATE_TAIL_BYTES));
    }
    plan_end_record(plan, stream, &out);
}

void plan_continue_relocation(struct plan_ctx *ctx, struct plan_stream *stream)
{
    bool has_mirror = stream->earlier.mirror.presence != MOVE_ABSENT;
    if (has_mirror && must_detach(ctx, stream)) {
        stream->lack = lack_of_detaching(ctx, stream);
        stream->is_detached = stream->lack == NULL && has_real_mirror(ctx, stream);
    }
}

void plan_prepare_relocation(struct plan_ctx *ctx, struct plan_stream *stream)
{
    stream->lack = lack_of_relocation(ctx, stream);
    if (stream->lack == NULL && must_detach(ctx, stream)) {
        bool is_new = plan_gives_first_mirror(stream) && has_real_mirror(ctx, stream);
        stream->lack = has_real_mirror(ctx, stream) && plan_servers_have(ctx, 15)
                           ? lack_of_copy(ctx, stream)
                           : lack_of_detaching(ctx, stream);
        stream->is_detached = stream->lack == NULL && has_real_mirror(ctx, stream) && !is_new;
        stream->uncopied = is_new ? DETACH_REASON : NULL;
    }
    if (stream->lack == NULL && ctx->plan->verb != VERB_RECONCILE) {
        record_relocation(ctx, stream);
    }
}

bool plan_take_relocation(struct plan_ctx *ctx, struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    if (stream->is_promoted || !plan_has_steps(stream, STEPS_MOVE | STEPS_RECONCILE)) {
        return false;
    }
    struct plan_raws raws = plan_raws_of(ctx, stream);
    stream->is_relocated = true;
    stream->successor = stream->origin;
    stream->loss = (struct loss_view){.is_known = true, .sample_age_ns = -1};
    stream->subjects = plan_read_subjects(plan, raws.now);
    stream->config_age_ns = raws.age_ns;
    uint32_t origin = plan_origin_row(ctx->model, stream);
    stream->is_left_out = plan->verb != VERB_RECONCILE && origin != ROW_NONE &&
                          ctx->model->streams[origin].gone_mono_ns != NEVER;
    if (stream->is_left_out) {
        stream->lack = "it was deleted, and only its mirror remains";
        return true;
    }
    stream->is_unread = raws.copy == NULL;
    plan_prepare_relocation(ctx, stream);
    return true;
}

/* ---- steps ---- */

static const char *goal_in_record(struct plan *plan, const struct plan_stream *stream,
                                  bool is_mirror)
{
    return plan_read_object(plan, json_span_text(stream->record),
                            is_mirror ? "mirror_placement" : "placement");
}

/* The records of earlier releases have only the origin's config. */
const char *plan_declared_in_record(struct plan *plan, const char *text)
{
    struct json_span record = json_span_text(text);
    return json_has(record, RELOCATE_DECLARED) ? plan_read_object(plan, record, RELOCATE_DECLARED)
                                               : read_declared(plan, json_get(record, "config"));
}

/* With interest retention, a new replica would drop the messages that it receives before the
 * stream's consumers. Such a stream moves with the retention limits. */
static bool has_interest(const struct plan_stream *stream)
{
    return plan_recorded_origin(stream).retention == RETENTION_INTEREST;
}

/* The name of the tail mirror that the origin had when its move began; NULL if none. */
static const char *tail_in_record(struct plan *plan, const struct plan_stream *stream)
{
    char name[STREAM_NAME_BYTES];
    return json_has(json_span_text(stream->record), RELOCATE_TAIL_BYTES) &&
                   tail_mirror_name(stream->origin, name)
               ? plan_keep(plan, name)
               : NULL;
}

/* True if the plan has to recreate the stream's mirror. */
static bool lacks_mirror(const struct plan_stream *stream)
{
    return stream->is_detached || stream->earlier.mirror.presence == MOVE_ABSENT;
}

/* STREAM.UPDATE of a mirror: set or remove PLAN_HOME in its metadata. */
DEFINE_STEP_KIND(home, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = STEP_KEEPS_NAMES);

void plan_add_home(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id,
                   const char *target, const char *metadata, const char *title)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_OF(ctx, stream, DO_HOME, id, title);
    step_sends(plan, step, JS_STREAM_UPDATE, target,
               PLAN_JSON(plan, JSON_RAW("metadata", metadata)));
    step->undo = "not needed: only farshore reads this metadata";
}

static void add_mark(struct plan_ctx *ctx, const struct plan_stream *stream, const char *home)
{
    struct plan *plan = ctx->plan;
    plan_add_home(ctx, stream, "mark", stream->mirror, PLAN_JSON(plan, JSON_TEXT(PLAN_HOME, home)),
                  JOIN(plan, "record the placement of ", stream->origin, " in the metadata of ",
                       stream->mirror));
}

static void add_unmark(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *note = plan_read_set(plan, stream->record, "note");
    const char *metadata = PLAN_JSON(plan, JSON_RAW(PLAN_HOME, "null"),
                                     JSON_IF(note != NULL, JSON_TEXT(RELOCATE_NOTE, note)));
    plan_add_home(ctx, stream, "unmark", stream->mirror, metadata,
                  JOIN(plan, "remove " PLAN_HOME " from the metadata of ", stream->mirror));
}

/* STREAM.UPDATE that changes the placement of an origin or its mirror. */
DEFINE_STEP_KIND(move, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_NEEDS_OLD_REGION | STEP_MOVES_STREAM |
                           STEP_MOVES_REPLICAS | STEP_COPIES_DATA);

/* True if the stream's final config could reject or alter messages that it stored while it was
 * still a mirror. */
static bool depends_on_config(const struct pair *pair)
{
    const struct stream_config own = stream_config_of_text(pair->origin.config);
    bool may_reject = own.sealed || own.max_msg_size > 0 || own.rejects_when_full;
    bool loses_rollups =
        !own.allow_rollup_hdrs && stream_config_of_text(pair->mirror.config).allow_rollup_hdrs;
    return may_reject || loses_rollups || own.subject_transform.length > 0;
}

/* True if the markers that carried the message ids may have needed higher limits. */
static bool may_have_had_room(const struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct pair *pair)
{
    const struct stream_config own = stream_config_of_text(pair->origin.config);
    const struct stream_row *row = plan_origin_of(ctx->model, stream);
    if (row == NULL || stream_is_bucket(stream->origin)) {
        return false;
    }
    uint64_t held = (uint64_t)wide_count(row->msgs), bytes = (uint64_t)wide_count(row->bytes);
    return (own.max_msgs > 0 && held + CARRY_IDS_MOST > own.max_msgs) ||
           (own.max_bytes > 0 && bytes + CARRY_IDS_BYTES > own.max_bytes);
}

/* Estimate when a failover gave the stream its final config: the mirror was recreated right
 * afterwards. */
static void add_configured_time(struct plan_ctx *ctx, const struct plan_stream *stream,
                                struct plan_step *step)
{
    const char *const names[] = {stream->origin, stream->mirror};
    int64_t latest_ns = 0;
    for (size_t i = 0; i < 2; i++) {
        uint32_t at = model_find_stream(ctx->model, stream->account, names[i]);
        latest_ns = wide_later(latest_ns, at != ROW_NONE ? ctx->model->streams[at].created_ns : 0);
    }
    step_add_number(ctx->plan, step, PLAN_CONFIGURED_NS, (uint64_t)latest_ns);
}

/* One stream of a pair, and where it goes. */
struct move {
    const char *id, *name, *region, *placement;
    bool is_there;    /* the step only checks that */
    bool is_retained; /* it moves with the retention limits */
    const char *declared;
    uint64_t replicas;
};

static struct plan_step *add_move(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const struct move *move)
{
    struct plan *plan = ctx->plan;
    const char *other = text_equal(move->region, plan->to) ? plan->from : plan->to;
    struct plan_step *step = move->is_there
                                 ? STEP_OF(ctx, stream, DO_MOVE, move->id, "check that ",
                                           move->name, " has all of its replicas in ", move->region)
                                 : STEP_OF(ctx, stream, DO_MOVE, move->id, "move ", move->name,
                                           " with its consumers to ", move->region,
                                           move->is_retained ? ", under the retention limits" : "");
    step_sends(plan, step, JS_STREAM_UPDATE, move->name,
               PLAN_JSON(plan, JSON_RAW("placement", move->placement),
                         JSON_IF(move->is_retained, JSON_TEXT("retention", "limits"))));
    step->expect = move->region;
    step->undo = JOIN(plan, "move the stream back to ", other,
                      "; the run cancels a move that a region's failure leaves without a leader");
    step_add_text(plan, step, PLAN_SOURCE, other);
    plan_add_watcher_count(ctx, step, move->region);
    step_add_json(plan, step, RELOCATE_DECLARED, move->declared);
    if (!plan_servers_have(ctx, 15)) {
        step_add_number(plan, step, RELOCATE_OLD_SERVERS, move->replicas);
    }
    return step;
}

static void add_origin_move(struct plan_ctx *ctx, const struct plan_stream *stream,
                            const struct pair *pair, const char *region)
{
    const struct move move = {.id = "move",
                              .name = stream->origin,
                              .region = region,
                              .placement = goal_in_record(ctx->plan, stream, false),
                              .is_there = is_settled_in(pair->origin, region),
                              .is_retained = has_interest(stream),
                              .declared = plan_declared_in_record(ctx->plan, stream->record),
                              .replicas = plan_recorded(stream, "config.num_replicas")};
    plan_add_source_starts(ctx, stream);
    struct plan_step *step = add_move(ctx, stream, &move);
    bool returns_home = !has_marker(stream) && has_home(pair->mirror.config, region);
    if (returns_home && (depends_on_config(pair) || may_have_had_room(ctx, stream, pair))) {
        add_configured_time(ctx, stream, step);
    }
    plan_add_client_wake(ctx, stream, "wake-clients");
}

static void add_mirror_move(struct plan_ctx *ctx, const struct plan_stream *stream,
                            const struct pair *pair, const char *region)
{
    const struct move move = {.id = "move-mirror",
                              .name = stream->mirror,
                              .region = region,
                              .placement = goal_in_record(ctx->plan, stream, true),
                              .is_there =
                                  is_settled_in(pair->mirror, region) || lacks_mirror(stream),
                              .replicas = stream_config_of_text(pair->mirror.config).num_replicas};
    step_add_text(ctx->plan, add_move(ctx, stream, &move), RELOCATE_APART_FROM, stream->origin);
}

/*
 * After its origin moves, a mirror takes 10 to 20 s to notice that its consumer is gone, and
 * meanwhile serves stale direct gets. A leader step-down makes it reconnect at once, but needs more
 * than one replica.
 */
static void add_nudge(struct plan_ctx *ctx, const struct plan_stream *stream,
                      const struct pair *pair, const char *id, const char *mirror)
{
    if (mirror != NULL && plan_read_number(pair->mirror.config, "num_replicas") > 1) {
        (void)plan_add_nudge(ctx, stream, id, mirror);
    }
}

/* STREAM.DELETE of a tail mirror, then STREAM.CREATE of a new one in its origin's region. */
DEFINE_STEP_KIND(renew_tail, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_NEEDS_OLD_REGION | STEP_NEEDS_RECORD);

/* copy: the move copy that a failover would promote for now, or NULL. */
static void add_tail(struct plan_ctx *ctx, const struct plan_stream *stream, const char *region,
                     const char *copy)
{
    struct plan *plan = ctx->plan;
    const struct tail_mirror_spec spec = {
        .name = tail_in_record(plan, stream),
        .origin = stream->origin,
        .placement = json_span_text(goal_in_record(plan, stream, false)),
        .max_bytes = plan_read_number(stream->record, RELOCATE_TAIL_BYTES),
        .replicas = tail_mirror_replicas(plan_recorded_origin(stream).raw)};
    if (spec.name == NULL) {
        return;
    }
    struct plan_step *step = STEP_OF(ctx, stream, DO_RENEW_TAIL, "renew-tail", "delete ", spec.name,
                                     " and create it again in ", region);
    struct strbuf config;
    strbuf_init(&config, plan->alloc);
    tail_mirror_put_config(&spec, &config);
    step_sends(plan, step, JS_STREAM_CREATE, spec.name, plan_keep_end(plan, &config));
    step->expect = stream->mirror;
    step_add_text(plan, step, MOVE_COPY_ALSO, copy);
}

/* STREAM.DELETE of a mirror or tail mirror that is created again after its origin has moved. */
DEFINE_STEP_KIND(delete_mirror, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_NEEDS_OLD_REGION | STEP_NEEDS_RECORD);

static void add_delete_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *id, const char *name)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_OF(
        ctx, stream, DO_DELETE_MIRROR, id,
        has_marker(stream) ? JOIN(plan, "delete ", name, ", which is no longer needed")
                           : JOIN(plan, "delete ", name, " until ", stream->origin, " has moved"));
    step_sends(plan, step, JS_STREAM_DELETE, name, NULL);
    step->expect = stream->origin;
}

/* STREAM.UPDATE that gives an interest stream its retention back after a move. */
DEFINE_STEP_KIND(interest, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_NEEDS_RECORD);

static void add_retention(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    if (!has_interest(stream)) {
        return;
    }
    struct plan_step *step = STEP_OF(ctx, stream, DO_INTEREST, "release", "give ", stream->origin,
                                     " its retention by interest back");
    step_sends(plan, step, JS_STREAM_UPDATE, stream->origin, "{\"retention\":\"interest\"}");
    step->undo = "set the other retention again";
}

static struct plan_step *add_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct pair *pair, const char *standby)
{
    struct plan *plan = ctx->plan;
    bool is_first = plan_gives_first_mirror(stream);
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_CLONE, is_first ? "new-mirror" : "mirror", "create ",
                stream->mirror, is_first ? " in " : " again in ", standby);
    step_sends(
        plan, step, JS_STREAM_CREATE, stream->mirror,
        EDITED(plan, pair->mirror.config, {"placement", goal_in_record(plan, stream, true)}));
    if (plan_continues(stream)) { /* the earlier run may have copied more than its record shows */
        step->body = plan_edit_metadata(plan, step->body, TAIL_RECORD_KEY, NULL);
    }
    step->expect = stream->origin;
    step->undo = "delete the mirror; it is only a copy";
    return step;
}

/* Delete the mirrors, move the origin, and recreate its mirror in the standby. */
static void add_detached_move(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct pair *pair, const char *primary, const char *standby)
{
    const char *tail = tail_in_record(ctx->plan, stream);
    if (stream->is_detached && tail != NULL) {
        add_delete_mirror(ctx, stream, "delete-tail", tail);
    }
    if (stream->is_detached) {
        add_delete_mirror(ctx, stream, "delete-mirror", stream->mirror);
    }
    add_origin_move(ctx, stream, pair, primary);
    add_retention(ctx, stream);
    add_mirror(ctx, stream, pair, standby);
}

/* The stream had no mirror before its failover, and gets none now. */
static void add_marked_move(struct plan_ctx *ctx, const struct plan_stream *stream,
                            const struct pair *pair, const char *primary)
{
    const char *tail = tail_in_record(ctx->plan, stream);
    add_origin_move(ctx, stream, pair, primary);
    add_retention(ctx, stream);
    if (tail != NULL) {
        add_delete_mirror(ctx, stream, "delete-tail", tail);
    }
    add_delete_mirror(ctx, stream, "unmark", stream->mirror);
}

/* Wait until the queue's copy of this name has the jobs. It is created if it is missing. */
static void add_filled_copy(struct plan_ctx *ctx, const struct plan_stream *stream,
                            const struct pair *pair, const char *id, const char *name)
{
    struct plan *plan = ctx->plan;
    const char *config = EDITED(plan, plan_copy_config(plan, stream, pair->mirror.config, name),
                                {"placement", goal_in_record(plan, stream, true)});
    const char *note = plan_read_set(plan, stream->record, "note");
    config = plan_edit_metadata(plan, config, PLAN_HOME, NULL);
    config = note != NULL ? plan_edit_metadata(plan, config, RELOCATE_NOTE, plan_quote(plan, note))
                          : config;
    struct plan_step *step = STEP_OF(ctx, stream, DO_CLONE, id, "copy the jobs of ", stream->origin,
                                     " into ", name, " in ", plan_next_standby(plan));
    step_sends(plan, step, JS_STREAM_CREATE, name, config);
    step->expect = stream->origin;
    step->undo = "delete the copy and its pages";
    step_add_bool(plan, step, PLAN_CATCH_UP, true);
}

/* The copy goes first, because without its pages it would claim jobs that it lacks. */
static void add_copy_deletion(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    char pages[STREAM_NAME_BYTES];
    (void)queue_copy_pages_name(stream->mirror, pages);
    const char *const names[] = {stream->mirror, plan_keep(ctx->plan, pages)};
    for (size_t i = 0; i < 2; i++) {
        struct plan_step *step =
            STEP_OF(ctx, stream, DO_DELETE_MIRROR, i == 0 ? "delete-copy" : "delete-pages",
                    "delete ", names[i], ", which is no longer needed");
        step_sends(ctx->plan, step, JS_STREAM_DELETE, names[i], NULL);
        step->expect = stream->origin;
        step_add_bool(ctx->plan, step, COPY_OF_KEY, true);
    }
}

/* A queue's copy never moves. The next standby gets its own first, so each region has the jobs all along. */
static void add_copied_move(struct plan_ctx *ctx, const struct plan_stream *stream,
                            const struct pair *pair)
{
    struct plan *plan = ctx->plan;
    const char *primary = plan_next_primary(plan), *standby = plan_next_standby(plan);
    const char *tail = tail_in_record(plan, stream);
    char other[STREAM_NAME_BYTES];
    if (tail != NULL) { /* the queue had a mirror when it failed over */
        add_delete_mirror(ctx, stream, "delete-tail", tail);
    }
    if (is_placed_in(pair->mirror, standby)) {
        add_filled_copy(ctx, stream, pair, "copy", stream->mirror);
        add_origin_move(ctx, stream, pair, primary);
        add_retention(ctx, stream);
        add_unmark(ctx, stream);
        return;
    }
    (void)queue_copy_other_name(stream->origin, stream->mirror, other);
    const char *name = plan_keep(plan, other);
    if (!verb_has(plan->verb, VERB_RETURNS_HOME) && is_placed_in(pair->origin, standby)) {
        add_mark(ctx, stream, home_in(plan, pair, standby));
    }
    add_filled_copy(ctx, stream, pair, "copy", name);
    add_origin_move(ctx, stream, pair, primary);
    add_retention(ctx, stream);
    add_filled_copy(ctx, stream, pair, "copy-again", name);
    add_copy_deletion(ctx, stream);
}

/* False for streams that cannot be probed for writes: sealed ones, and those without subjects. */
static bool accepts_writes(const struct plan_stream *stream, const struct pair *pair)
{
    return stream->subjects != NULL && !stream_config_of_text(pair->origin.config).sealed;
}

/* Give a move copy to each region that the move would leave without a usable one. */
static void add_copies(struct plan_ctx *ctx, struct plan_stream *stream, const struct pair *pair,
                       struct copy_budget *budget)
{
    struct plan *plan = ctx->plan;
    const char *primary = plan_next_primary(plan), *standby = plan_next_standby(plan);
    struct copy_request request = {pair->origin.config, pair->mirror.config, {NULL, NULL}};
    size_t left = text_equal(standby, plan->from) ? 0 : 1;
    if (!text_equal(pair->origin.region, standby) ||
        stream->earlier.mirror.presence == MOVE_ABSENT) {
        return;
    }
    if (stream->is_detached || !is_settled_in(pair->mirror, standby)) {
        request.placements[left] = goal_in_record(plan, stream, true);
    }
    if (stream->is_detached && text_equal(pair->mirror.region, primary)) {
        request.placements[1 - left] = placement_of(plan, pair->mirror, primary);
    }
    plan_add_move_copies(ctx, stream, &request, budget);
}

/* Move the origin while its mirror keeps following it. Returns true if the tail mirror has followed. */
static bool add_mirrored_move(struct plan_ctx *ctx, struct plan_stream *stream,
                              const struct pair *pair, struct copy_budget *budget)
{
    struct plan *plan = ctx->plan;
    const char *primary = plan_next_primary(plan), *standby = plan_next_standby(plan);
    if (!verb_has(plan->verb, VERB_RETURNS_HOME) && !is_settled_in(pair->mirror, standby) &&
        is_placed_in(pair->origin, standby)) {
        add_mark(ctx, stream, home_in(plan, pair, standby));
    }
    add_copies(ctx, stream, pair, budget);
    const char *copy = plan_move_copy_in(ctx, stream, standby);
    add_origin_move(ctx, stream, pair, primary);
    if (!is_settled_in(pair->origin, primary)) {
        add_nudge(ctx, stream, pair, "nudge-copy", copy);
        add_nudge(ctx, stream, pair, "nudge", stream->mirror);
    }
    if (copy != NULL) { /* from now on, a failover to the copy needs it */
        add_tail(ctx, stream, primary, copy);
    }
    return copy != NULL;
}

static void add_relocation(struct plan_ctx *ctx, struct plan_stream *stream,
                           struct copy_budget *budget)
{
    struct plan *plan = ctx->plan;
    const struct pair pair = pair_of(ctx, stream);
    const char *primary = plan_next_primary(plan), *standby = plan_next_standby(plan);
    bool has_tail = false;
    if (has_marker(stream)) {
        add_marked_move(ctx, stream, &pair, primary);
        return;
    }
    if (plan_has_queue_copy(ctx, stream)) {
        add_copied_move(ctx, stream, &pair);
        return;
    }
    if (plan_gives_first_mirror(stream) && !must_detach(ctx, stream)) {
        struct plan_step *step = add_mirror(ctx, stream, &pair, standby);
        step_add_bool(plan, step, PLAN_CATCH_UP, true);
        step_add_bool(plan, step, REHEARSAL_UNCOUNTED, true); /* as for a move copy */
        has_tail = add_mirrored_move(ctx, stream, &pair, budget);
    } else if (lacks_mirror(stream)) {
        add_copies(ctx, stream, &pair, budget);
        add_detached_move(ctx, stream, &pair, primary, standby);
    } else {
        has_tail = add_mirrored_move(ctx, stream, &pair, budget);
    }
    add_mirror_move(ctx, stream, &pair, standby);
    if (!has_tail) {
        add_tail(ctx, stream, primary, NULL);
    }
    plan_end_move_copies(ctx, stream, standby);
    add_unmark(ctx, stream);
}

static bool is_planned(const struct plan_stream *stream)
{
    return stream->is_relocated && plan_takes_over(stream);
}

uint32_t plan_count_relocated(const struct plan *plan)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count && plan->verb != VERB_RECONCILE; i++) {
        count += is_planned(&plan->streams[i]) ? 1 : 0;
    }
    return count;
}

void plan_add_relocations(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct copy_budget budget = {0};
    plan_add_source_repairs(ctx);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (is_planned(&plan->streams[i])) {
            add_relocation(ctx, &plan->streams[i], &budget);
        }
    }
    for (uint32_t i = 0; i < plan->stream_count && verb_has(plan->verb, VERB_MOVES_LIVE); i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (is_planned(stream)) {
            const struct pair pair = pair_of(ctx, stream);
            if (accepts_writes(stream, &pair)) {
                plan_add_check(ctx, stream);
            }
        }
    }
    plan_add_source_reconnects(ctx);
}

/* Wake the mirrors of the relocated streams if need be, and wait until they follow their origins. */
DEFINE_STEP_KIND(await_mirrors, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_AFTER_STREAMS);

void plan_await_mirrors(struct plan_ctx *ctx)
{
    if (plan_count_relocated(ctx->plan) > 0) {
        struct plan_step *step =
            STEP_IN(ctx, plan_next_standby(ctx->plan), DO_AWAIT_MIRRORS, "await-mirrors",
                    "wait up to 60 s until every mirror follows its origin");
        step->undo = "nothing to undo";
    }
}

/*
 * plan_unfinished.c - plan the rest of the moves that earlier runs left unfinished.
 *
 * Why:   halfway through a move, a stream or its mirror does not exist, so the model cannot show
 *        what is missing. The machine that began the move may be gone.
 * How:   each stored record and the current state of its two streams give its state. The stream is
 *        planned from its record alone, by the usual functions, with the steps that the table of
 *        transitions has left.
 * Rules: as long as nothing was deleted and the model knows the stream, the model is used, because
 *        it is newer.
 * See:   include/farshore/core/formats/move.h; tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "plan_unfinished.h"

#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_select.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/views/view_account.h"

/* ---- records ---- */

struct json_out plan_begin_record(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  enum move_kind kind, struct strbuf *text)
{
    const struct plan *plan = ctx->plan;
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    strbuf_init(text, plan->alloc);
    struct json_out out = json_out_object(text);
    json_text(&out, "kind", name_of(&names_move_kind, kind));
    json_text(&out, "verb", name_of(&names_plan_verb, plan->verb));
    json_text(&out, "from", plan->from);
    json_text(&out, "to", plan->to);
    json_text(&out, "account", stream->account);
    json_text(&out, "account_key", stream->account_key);
    json_text(&out, "stream", stream->origin);
    json_text(&out, "mirror", stream->mirror);
    json_raw(&out, "config", raws.own != NULL ? raws.own : raws.now);
    json_raw(&out, "mirror_config", raws.copy);
    return out;
}

void plan_end_record(struct plan *plan, struct plan_stream *stream, struct json_out *out)
{
    json_close(out, '}');
    stream->record = plan_keep_end(plan, out->buf);
}

uint64_t plan_recorded(const struct plan_stream *stream, const char *member)
{
    return json_u64(json_span_text(stream->record), member);
}

struct stream_config plan_recorded_origin(const struct plan_stream *stream)
{
    return stream_config_of(json_get(json_span_text(stream->record), "config"));
}

const char *plan_recorded_config(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_moves *moves = &ctx->facts->moves;
    for (size_t i = 0; i < moves->count; i++) {
        const struct plan_move *move = &moves->rows[i];
        bool may_be_fenced =
            move->stream.presence == MOVE_FENCED ||
            (move->stream.presence == MOVE_SILENT && move->head.verb == VERB_EVACUATE);
        bool is_origin = may_be_fenced && text_equal(move->head.stream, stream->origin);
        bool is_former_mirror = move->head.kind == MOVE_RECLAIM &&
                                move->mirror.presence == MOVE_FENCED &&
                                text_equal(move->head.mirror, stream->origin);
        if ((is_origin || is_former_mirror) &&
            text_equal(move->head.account_key, stream->account_key)) {
            const char *config =
                plan_read_object(ctx->plan, json_span_text(move->record), "config");
            return config_is_parked(config) ? NULL : config;
        }
    }
    return NULL;
}

/* ---- states ---- */

bool plan_continues(const struct plan_stream *stream)
{
    return stream->earlier.is_continued;
}

bool plan_promotes_orphan(const struct plan_stream *stream)
{
    return stream->state == LIFE_ORPHANED && (stream->steps & STEPS_PROMOTE) != 0;
}

bool plan_promotes_only_orphans(const struct plan *plan)
{
    bool is_all = plan->stream_count > 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_all = is_all && plan_promotes_orphan(&plan->streams[i]);
    }
    return is_all;
}

bool plan_is_past_origin(const struct plan_stream *stream)
{
    return life_is(stream->state, LIFE_HALFWAY | LIFE_UNEXPECTED) &&
           !plan_promotes_orphan(stream) && !stream->is_unpaired;
}

bool plan_is_past_origins(const struct plan *plan)
{
    uint32_t at = 0;
    while (at < plan->stream_count && plan_is_past_origin(&plan->streams[at])) {
        at++;
    }
    return at == plan->stream_count && at > 0;
}

/* True if the move is part of a failover, and not of a planned move between live regions. */
static bool is_of_failover(const struct plan_move *move)
{
    return move->head.kind != MOVE_RELOCATE && move->head.kind != MOVE_SWAP;
}

static enum life_state state_of(const struct plan_ctx *ctx, const struct plan_move *move)
{
    const struct strategy *strategy = ctx->plan->strategy;
    const struct move_head *head = &move->head;
    struct life_evidence evidence = {move_role(strategy, &move->stream, NULL),
                                     move_role(strategy, &move->mirror, NULL), 0};
    switch (head->kind) {
    case MOVE_RECLAIM:
        return move_state(strategy, &move->stream, &move->mirror, head->mirror, head->to);
    case MOVE_SWAP:
        return head->verb == VERB_SWITCHOVER
                   ? move_state(strategy, &move->mirror, &move->stream, head->stream, head->to)
                   : move_state(strategy, &move->stream, &move->mirror, head->mirror, head->from);
    case MOVE_RELOCATE:
        evidence.facts = FACT_MOVING;
        break;
    case MOVE_EMPTY:
        evidence.facts =
            FACT_EMPTIED | (text_equal(move->stream.region, head->to) ? FACT_AT_GOAL : 0);
        break;
    case MOVE_TAKEOVER: /* both sides are streams of `to`, and the record names the one that takes over */
        if (json_is_text(json_span_text(move->record), "successor", head->stream)) {
            evidence.mirror = evidence.origin;
        }
        evidence.origin = STREAM_IS_DEAD;
        break;
    }
    return life_state_of(&evidence);
}

/* Both streams were deleted by hand. A plan then has no step for them, and its run drops the record. */
static bool is_abandoned(const struct plan_move *move)
{
    return move->head.kind != MOVE_EMPTY && move->head.kind != MOVE_TAKEOVER &&
           move->stream.presence == MOVE_ABSENT &&
           (move->mirror.presence == MOVE_ABSENT ||
            stream_config_of_text(move->mirror.config).is_mirror);
}

static const char *account_of(const struct plan_ctx *ctx, const struct plan_move *move)
{
    const char *name = view_account_name(ctx->model, move->head.account_key);
    return name != NULL && !text_equal(name, move->head.account_key) ? name : move->head.account;
}

static bool is_asked(const struct plan_ctx *ctx, const struct plan_move *move)
{
    return plan_is_named(ctx, account_of(ctx, move), move->head.account_key, move->head.stream);
}

/* True if the stream is silent, and the servers of `to` list none of its name. */
static bool is_not_in_standby(const struct plan_ctx *ctx, const struct plan_move *move,
                              const struct move_side *side, const char *name)
{
    uint32_t to = model_find_region(ctx->model, move->head.to);
    const struct stream_row *row = plan_row_named(ctx->model, account_of(ctx, move), name);
    return side->presence == MOVE_SILENT && to != ROW_NONE && judge_has_reported(ctx->model, to) &&
           (row == NULL || row->region != to || row->gone_mono_ns != NEVER);
}

/*
 * The region that an evacuation leaves may die, and take the meta quorum with it. Only the standby's
 * streams respond then, and they show how far the move has come. The origin may be deleted already,
 * which ERASE finds out after the rescue.
 */
static struct plan_move infer_silent_side(const struct plan_ctx *ctx, const struct plan_move *move)
{
    const struct move_head *head = &move->head;
    struct plan_move known = *move;
    uint32_t from = model_find_region(ctx->model, head->from);
    if (head->verb != VERB_EVACUATE || head->kind != MOVE_RECLAIM || from == ROW_NONE ||
        judge_answers(ctx->model, from)) {
        return known;
    }
    enum stream_role interim = move_role(ctx->plan->strategy, &move->mirror, NULL);
    if ((interim == STREAM_IS_WRITER || interim == STREAM_IS_UNOPENED) &&
        is_not_in_standby(ctx, move, &move->stream, head->stream)) {
        known.stream.presence = MOVE_FENCED;
    } else if (move_role(ctx->plan->strategy, &move->stream, NULL) == STREAM_IS_WRITER &&
               is_not_in_standby(ctx, move, &move->mirror, head->mirror)) {
        known.mirror.presence = MOVE_ABSENT;
    }
    return known;
}

static bool knows_origin(const struct plan_ctx *ctx, const struct plan_move *move)
{
    struct kept_config config = {0};
    return view_kept_config_in(ctx->model, move->head.from, account_of(ctx, move),
                               move->head.stream, &config) &&
           config.raw != NULL && (!config_is_parked(config.raw) || config.before != NULL);
}

/* A dead origin that is not fenced yet never responds. Is the silent stream another one? */
static bool is_new_stream_silent(const struct plan_ctx *ctx, const struct plan_move *move)
{
    if (move->head.kind != MOVE_EMPTY) {
        return move->head.kind == MOVE_TAKEOVER ||
               !stream_config_of_text(move->mirror.config).is_mirror;
    }
    uint32_t row = model_find_stream(ctx->model, account_of(ctx, move), move->head.stream);
    return verb_has(ctx->plan->verb, VERB_FAILS_OVER) && row != ROW_NONE &&
           ctx->model->streams[row].region == model_find_region(ctx->model, move->head.to);
}

static bool continues_failover(const struct plan_ctx *ctx, const struct plan_move *move,
                               enum life_state state)
{
    const struct plan *plan = ctx->plan;
    unsigned steps = life_path(plan->strategy, plan->verb, state).steps;
    bool needs_record = (steps & (STEPS_MIRROR | STEPS_OPEN)) != 0;
    if (state == LIFE_UNKNOWN) {
        return is_new_stream_silent(ctx, move);
    }
    if (state == LIFE_ORPHANED) { /* nothing has changed yet */
        return false;
    }
    if (life_is(state, LIFE_UNEXPECTED)) { /* in `from`, it is just the returned origin */
        return move->head.kind == MOVE_RECLAIM && !text_equal(move->stream.region, move->head.from);
    }
    if (state == LIFE_DOWN || state == LIFE_FENCED) { /* the model is newer */
        return needs_record && verb_has(plan->verb, VERB_FAILS_OVER) &&
               (move->head.kind == MOVE_EMPTY || !knows_origin(ctx, move));
    }
    return needs_record || state == LIFE_IN_SNAPSHOT;
}

/* True if this plan continues the move, and so plans the stream from its record. */
static bool continues(const struct plan_ctx *ctx, const struct plan_move *move)
{
    enum plan_verb verb = ctx->plan->verb;
    enum life_state state = state_of(ctx, move);
    if (!is_asked(ctx, move)) {
        return false;
    }
    if (is_of_failover(move)) {
        return verb_has(verb, VERB_FAILS_OVER | VERB_RECLAIMS) &&
               continues_failover(ctx, move, state);
    }
    bool is_new_swap = verb == VERB_SWITCHOVER && state == LIFE_COPYING;
    return move->head.verb == verb && ((life_is(state, LIFE_HALFWAY) && !is_new_swap) ||
                                       state == LIFE_UNKNOWN || is_abandoned(move));
}

void plan_find_unfinished_direction(const struct plan_ctx *ctx, struct role_pair *regions)
{
    const struct plan_moves *moves = &ctx->facts->moves;
    for (size_t i = 0; i < moves->count; i++) {
        const struct plan_move *move = &moves->rows[i];
        uint32_t from = model_find_region(ctx->model, move->head.from);
        uint32_t to = model_find_region(ctx->model, move->head.to);
        if (from != ROW_NONE && to != ROW_NONE && judge_answers(ctx->model, to) &&
            continues(ctx, move)) {
            *regions = (struct role_pair){.primary = from, .standby = to};
            return;
        }
    }
}

/* ---- streams ---- */

static const char *find_lack(struct plan_ctx *ctx, const struct plan_stream *stream,
                             const struct plan_move *move)
{
    struct plan *plan = ctx->plan;
    const char *no_login = plan_obstacle_of_login(ctx, stream->account);
    if (no_login != NULL || is_abandoned(move)) {
        return no_login;
    }
    if (stream->state == LIFE_UNKNOWN) {
        return JOIN(plan, "its move is unfinished, and ",
                    move->mirror.presence == MOVE_SILENT ? stream->mirror : stream->origin,
                    " does not respond: plan again when that stream has a leader");
    }
    if (stream->state == LIFE_CLOSED) {
        return JOIN(plan, "another client has created a stream ", stream->origin,
                    ": delete it, and plan again. Until then, `farshore plan unfence --from ",
                    plan->to, " --streams ", stream->mirror, "` restores the writes");
    }
    if (life_is(stream->state, LIFE_UNEXPECTED)) {
        return JOIN(plan, "another client has created a stream ", stream->origin, " beside ",
                    stream->mirror, ", which has the messages: delete the new ", stream->origin,
                    ", and plan again");
    }
    if (stream->state == LIFE_IN_SNAPSHOT) {
        return JOIN(plan, "its mirror ", stream->mirror,
                    " exists only as a snapshot on the machine ",
                    "that began the failover: resume the run there, or unfence the stream when ",
                    plan->from, " is back");
    }
    return stream->recipe == RECIPE_BY_VERSION && !stream->is_relocated
               ? "cannot choose a promotion recipe: the lowest server version is unknown"
               : NULL;
}

static struct move_side keep_side(struct plan *plan, const struct move_side *side)
{
    return (struct move_side){side->presence,
                              side->config != NULL ? plan_keep(plan, side->config) : NULL,
                              side->region != NULL ? plan_keep(plan, side->region) : NULL};
}

static void take_configs(struct plan *plan, struct plan_stream *stream,
                         const struct plan_move *move)
{
    struct plan_earlier *earlier = &stream->earlier;
    struct json_span record = json_span_text(stream->record);
    earlier->stream = keep_side(plan, &move->stream);
    earlier->mirror = keep_side(plan, &move->mirror);
    earlier->config = stream->is_relocated && earlier->stream.config != NULL
                          ? earlier->stream.config
                          : plan_read_object(plan, record, "config");
    earlier->mirror_config = stream->is_relocated && earlier->mirror.config != NULL
                                 ? earlier->mirror.config
                                 : plan_read_object(plan, record, "mirror_config");
    bool is_home = move->head.kind == MOVE_SWAP && move->head.verb != VERB_SWITCHOVER;
    stream->subjects = plan_read_subjects(plan, is_home ? earlier->mirror_config : earlier->config);
    if (move->head.kind == MOVE_RECLAIM || move->head.kind == MOVE_EMPTY) {
        plan_lend_subject(plan, stream, earlier->config);
    }
    if (!stream->is_relocated) {
        stream->retention = plan_read_name(plan, json_span_text(earlier->config), "retention");
    }
}

static void add_stream(struct plan_ctx *ctx, const struct plan_move *move)
{
    struct plan *plan = ctx->plan;
    struct plan_stream *stream = plan_new_stream(plan);
    if (stream == NULL) {
        return;
    }
    stream->account = plan_keep(plan, account_of(ctx, move));
    stream->account_key = plan_keep(plan, move->head.account_key);
    stream->origin = plan_keep_clean(plan, move->head.stream);
    stream->mirror = plan_keep_clean(plan, move->head.mirror);
    stream->record = plan_keep(plan, move->record);
    stream->earlier.is_continued = true;
    plan_set_state(plan, stream, state_of(ctx, move));
    stream->recipe = plan_recipe_of(ctx);
    stream->is_relocated = move->head.kind == MOVE_RELOCATE;
    stream->is_promoted = !stream->is_relocated && !plan_has_steps(stream, STEPS_PROMOTE);
    bool is_emptied = move->head.kind == MOVE_EMPTY;
    stream->successor = stream->is_relocated || is_emptied ? stream->origin : stream->mirror;
    stream->holes = -1;
    stream->loss = is_of_failover(move)
                       ? (struct loss_view){.sample_age_ns = -1, .high = -1, .rpo_ns = -1}
                       : (struct loss_view){.is_known = true, .sample_age_ns = -1};
    take_configs(plan, stream, move);
    if (move->head.kind == MOVE_RECLAIM &&
        counters_are_on(json_span_text(stream->earlier.config))) {
        stream->recipe = RECIPE_RESTORE;
    }
    stream->lack = find_lack(ctx, stream, move);
    if (stream->lack != NULL || life_is(stream->state, LIFE_UNEXPECTED)) {
        return;
    }
    if (move->head.kind == MOVE_TAKEOVER) {
        takeover_recall(stream);
    } else if (is_of_failover(move)) {
        plan_recall_naming(stream);
        plan_recall_drain(ctx, stream);
        stream->naming.emptied = is_emptied ? EMPTY_BY_RECORD : EMPTY_NOT_CHOSEN;
    } else {
        plan_continue_move(ctx, stream);
    }
}

/* True if a half-finished reclaim blocks this verb: the stream has neither a usable interim name
 * nor its own yet. */
static bool blocks(const struct plan_ctx *ctx, const struct plan_move *move)
{
    enum life_state state = state_of(ctx, move);
    return is_of_failover(move) && is_asked(ctx, move) &&
           verb_has(ctx->request->verb, VERB_MOVES_LIVE | VERB_AFTER_FAILOVER) &&
           life_is(state, LIFE_HALFWAY) &&
           (state != LIFE_REMIRRORING || move->mirror.presence == MOVE_ABSENT);
}

void plan_take_unfinished(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_moves *moves = &ctx->facts->moves;
    for (size_t i = 0; i < moves->count; i++) {
        const struct plan_move known = infer_silent_side(ctx, &moves->rows[i]), *move = &known;
        if (text_equal(move->head.from, plan->from) && text_equal(move->head.to, plan->to) &&
            continues(ctx, move)) {
            add_stream(ctx, move);
        } else if (plan->lack == NULL && blocks(ctx, move)) {
            plan->lack = JOIN(plan, "the failover of ", plan_keep_clean(plan, move->head.stream),
                              " is unfinished: run `farshore plan reclaim` first");
        }
    }
}

/*
 * check_coverage.c - would a failover take every origin along, in whichever region it is?
 *
 * The answers are those of stream_fate(), which the plan uses too; a reason that its guards do not
 * object to is GO. The inventory scan only shows whether the model knows every stream.
 *
 * See: check_complete.c for the messages that a mirror lacks
 */
#include "core/guards/readiness_impl.h"
#include "core/health/judge.h"
#include "core/health/recovery/still_down.h"
#include "core/health/stream_life.h"
#include "core/plan/moves/plan_relocate.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/tail_record.h"

struct coverage {
    uint32_t streams, emptied;
    bool has_unprotected;
};

static enum ready_result result_of(const struct ready_ctx *ctx, const struct stream_fate *fate,
                                   const struct ready_stream *scanned, enum fate_reason reason)
{
    if (reason == FATE_EMPTIED_OVER) { /* it is G54 that reports this, not G4 */
        return READY_WARN;
    }
    if (fate_level_of(fate, reason) == FATE_NOTE ||
        (ready_is_cleared(ctx, scanned, "G4", name_of(&names_fate_reason, reason)) &&
         ready_is_cleared(ctx, scanned, "G7", "cannot-move"))) {
        return READY_GO;
    }
    if (reason == FATE_NO_MIRROR) {
        return ready_has_region(ctx, ctx->standby) ? READY_STOP : READY_UNKNOWN;
    }
    return reason == FATE_FILTER ? READY_STOP : READY_WARN;
}

static void judge_fate(struct ready_ctx *ctx, const struct stream_fate *fate, struct coverage *all)
{
    char name[READY_NAME_BYTES];
    const char *key = ready_account_key(ctx, fate->account);
    const struct ready_stream *scanned =
        ready_find_stream_in(ctx->facts, ctx->primary, key, fate->stream);
    enum ready_result worst = READY_GO;
    all->streams++;
    ready_name_item(ctx, name, key, fate->stream);
    if (fate->action != FATE_PROMOTE && scanned != NULL && subjects_are_fenced(scanned->subjects)) {
        ctx->has_fenced = true;
        ctx->cause.consequence =
            "Since an earlier run, {streams} in {primary} cannot accept writes.";
        ITEM(ctx, READY_WARN, name,
             "fenced: another stream has its subjects; fail back, or demote the region");
        return;
    }
    if (fate->action == FATE_UNKNOWN) {
        ITEM(ctx, READY_UNKNOWN, name, "no mirror is known in ", ctx->standby,
             ", whose servers have not all listed their streams");
        return;
    }
    TEXT_BUF_IN(text, ctx->report->alloc);
    for (enum fate_reason reason = 0; reason < FATE_REASONS; reason++) {
        char explanation[FATE_TEXT_BYTES];
        if (fate_has(fate, reason) && !fate_is_about_content(reason)) {
            enum ready_result result = result_of(ctx, fate, scanned, reason);
            fate_explain(fate, reason, explanation);
            STRBUF_PUT(&text, text.length > 0 ? "; " : "", explanation);
            worst = result > worst ? result : worst;
            if (result == READY_WARN || result == READY_STOP) {
                ctx->fate_reasons |= 1u << reason;
                ready_explain_fate(ctx, fate, scanned, reason);
                ready_add_effect(ctx, name_of(&names_fate_reason, reason), -1);
            }
        }
    }
    all->emptied += fate->action == FATE_EMPTY && worst != READY_STOP ? 1 : 0;
    all->has_unprotected |= worst == READY_STOP && text_equal(fate->other_region, ctx->primary);
    ITEM(ctx, worst, name, text.length > 0 ? text.text : "mirror ",
         text.length > 0        ? ""
         : fate->mirror != NULL ? fate->mirror
                                : fate->sourcer);
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

static void judge_primary(struct ready_ctx *ctx, struct coverage *all)
{
    char name[READY_NAME_BYTES];
    struct stream_fate fate;
    for (size_t at = 0; fate_next(ctx->model, &ctx->failover, &at, &fate);) {
        if (fate.region != NULL &&
            !stream_is_still_down(ctx->model, &ctx->model->streams[at - 1])) {
            judge_fate(ctx, &fate, all);
        }
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *row = &ctx->facts->streams[i];
        if (ready_is_origin(ctx, row) && (!ready_fate_of(ctx, row, &fate) || fate.region == NULL)) {
            bool is_reserved = coverage_is_own(row->name);
            all->streams++;
            ITEM(ctx, is_reserved ? READY_STOP : READY_UNKNOWN,
                 ready_name_item(ctx, name, row->account, row->name),
                 is_reserved ? "its name is reserved for farshore, so no failover includes it"
                             : "the inventory scan found it, but it has not been sampled yet");
        }
    }
}

/* A failover that keeps names leaves each stream beside its mirror. Returns how many there are. */
static uint32_t judge_outside_primary(struct ready_ctx *ctx)
{
    uint32_t before = ctx->check->item_count;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        char name[READY_NAME_BYTES];
        const struct ready_stream *origin = &ctx->facts->streams[i];
        const struct ready_stream *mirror = ready_any_mirror(ctx, origin);
        if (mirror != NULL && text_equal(mirror->region, origin->region) &&
            !text_equal(origin->region, ctx->primary) && ready_is_application(ctx, origin) &&
            !judge_is_loss_accepted(ctx->model, ready_account_name(ctx, origin->account),
                                    origin->name)) {
            ctx->cause.consequence = "One region's failure can destroy {streams}, because the "
                                     "mirror is in the same region.";
            ITEM(ctx, READY_WARN, ready_name_item(ctx, name, origin->account, origin->name),
                 "unprotected: the stream and its mirror ", mirror->name, " are both in ",
                 origin->region);
        }
    }
    return ctx->check->item_count - before;
}

/* Across domains the standby's clients reach no stream of the primary, so they need its mirrors too.
 * Returns how many they lack. */
static uint32_t judge_local_mirrors(struct ready_ctx *ctx)
{
    uint32_t before = ctx->check->item_count;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        char name[READY_NAME_BYTES];
        const struct ready_stream *row = &ctx->facts->streams[i];
        if (text_equal(row->region, ctx->primary) && row->origin != NULL && row->external == NULL &&
            !coverage_is_own(row->name) &&
            ready_find_stream_in(ctx->facts, ctx->standby, row->account, row->name) == NULL &&
            !judge_is_loss_accepted(ctx->model, ready_account_name(ctx, row->account), row->name)) {
            ready_add_effect(ctx, "local-mirror", -1);
            ITEM(ctx, READY_WARN, ready_name_item(ctx, name, row->account, row->name),
                 "it is left out: it mirrors ", row->origin, " inside ", ctx->primary, ", and ",
                 ctx->standby, " has no stream of this name");
        }
    }
    return ctx->check->item_count - before;
}

/* judge_outside_primary() reports a stream whose mirror is beside it, and judge_fate() the origin of a
 * promoted one. Each domain has MQTT's streams for its own clients, and a stream with sources is a copy. */
static bool is_judged_in_standby(const struct ready_ctx *ctx, const struct stream_fate *fate)
{
    const struct model *model = ctx->model;
    uint32_t at = plan_find_row(model, ctx->standby, fate->account, fate->stream);
    return fate->region != NULL && fate->level != FATE_NOTE && fate->sources == NULL &&
           at != ROW_NONE && !text_equal(fate->other_region, ctx->standby) &&
           stream_last_role(model, &model->streams[at]) == STREAM_IS_WRITER &&
           (strategy_shares_names(ctx->strategy, ctx->primary, ctx->standby) ||
            !mqtt_is_stream(fate->stream)) &&
           !plan_is_successor(model, &model->streams[at]);
}

/* The standby can die too, so its origins get the fates of a failover to the primary. */
static void judge_standby(struct ready_ctx *ctx)
{
    static const struct ready_cause unmirrored = {
        .consequence =
            "If {standby} fails, {streams} will stop working, for lack of a mirror in {primary}.",
        .fix = "run `farshore setup --mirrors`, or list the streams under objectives.accept_loss"};
    struct fate_options back = ctx->failover;
    struct stream_fate fate;
    struct ready_number number;
    uint32_t bare = 0, changed = 0;
    back.from = ctx->standby;
    back.to = ctx->primary;
    for (size_t at = 0; fate_next(ctx->model, &back, &at, &fate);) {
        char name[READY_NAME_BYTES], text[FATE_TEXT_BYTES];
        enum fate_reason reason = fate_main_reason(&fate);
        bool is_orphan = reason == FATE_ORIGIN_DELETED && fate.region != NULL &&
                         fate.level != FATE_NOTE &&
                         stream_life(ctx->model, &ctx->model->streams[at - 1]) == LIFE_ORPHANED;
        if (!is_orphan && (!is_judged_in_standby(ctx, &fate) || fate_is_about_content(reason))) {
            continue;
        }
        fate_explain(&fate, reason, text);
        ready_add_effect(ctx, name_of(&names_fate_reason, reason), -1);
        ctx->cause = reason == FATE_NO_MIRROR ? unmirrored
                     : is_orphan              ? ready_cause_of_orphan(ctx)
                                              : ctx->cause;
        ITEM(ctx, READY_WARN,
             ready_name_item(ctx, name, ready_account_key(ctx, fate.account), fate.stream), text);
        *(reason == FATE_NO_MIRROR ? &bare : &changed) += 1;
        ready_add_remedy_once(ctx, reason != FATE_NO_MIRROR ? fate_remedy(reason) : NULL);
    }
    if (bare > 0) {
        EVIDENCE(ctx, "; ", ready_print(&number, bare), " in ", ctx->standby,
                 " without a mirror and not in accept_loss");
        ADD_REMEDY(ctx, "mirror the origins of ", ctx->standby, " with `farshore setup --mirrors`",
                   ", or list them under objectives.accept_loss");
    }
    if (changed > 0) {
        EVIDENCE(ctx, "; ", ready_print(&number, changed), " in ", ctx->standby,
                 " would not fail over unchanged");
    }
}

/* Refused and conflicting messages wait in streams that have no mirror, and that no failover includes. */
static void judge_waiting_messages(struct ready_ctx *ctx)
{
    uint32_t before = ctx->check->item_count;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        char name[READY_NAME_BYTES];
        const struct ready_stream *row = &ctx->facts->streams[i];
        if (tail_is_refused_name(row->name) && row->msgs > 0) {
            ctx->cause = (struct ready_cause){
                .consequence =
                    "Messages of an earlier outage still wait in {streams}, without a mirror.",
                .fix = "`farshore plan reconcile` shows them: append them, or remove that stream"};
            ITEM(ctx, READY_WARN, ready_name_item(ctx, name, row->account, row->name),
                 "it keeps messages that a reconcile did not append, and has no mirror");
            ready_add_remedy_once(ctx, "`farshore plan reconcile` shows the messages that wait");
        }
    }
    EVIDENCE(ctx,
             ctx->check->item_count > before ? "; messages of an earlier outage still wait" : "");
}

static void judge_still_down(struct ready_ctx *ctx)
{
    struct ready_number number;
    struct still_down down;
    uint32_t count = 0;
    for (size_t at = 0; view_still_down_next(ctx->model, &at, &down); count++) {
        char name[READY_NAME_BYTES];
        ctx->cause = (struct ready_cause){
            .consequence = "The failover has left {streams} down.",
            .fix = "run `farshore status`, whose NEXT line has the command that restores service"};
        ITEM(ctx, READY_STOP,
             ready_name_item(ctx, name, ready_account_key(ctx, down.account), down.stream),
             "still down: the failover has left it in ", down.region);
    }
    if (count > 0) {
        EVIDENCE(ctx, "; ", ready_print(&number, count), " still down after the failover");
        ADD_REMEDY(ctx,
                   "NEXT in `farshore status` has the command for a stream that is still down");
    }
}

static void report_primary(struct ready_ctx *ctx, const struct coverage *all)
{
    struct ready_number count, stops;
    EVIDENCE(ctx, ready_print(&count, all->streams),
             all->streams == 1 ? " stream in " : " streams in ", ctx->primary, ", ");
    if (all->emptied > 0) {
        EVIDENCE(ctx, ready_print(&count, all->emptied), " would start EMPTY; of the others, ");
    }
    EVIDENCE(ctx, ready_print(&stops, ready_count(ctx, READY_STOP)),
             " without a mirror and not in accept_loss");
    ready_report_unknown(ctx, ", ");
    if (ready_count(ctx, READY_WARN) > 0) {
        EVIDENCE(ctx, ", ", ready_print(&count, ready_count(ctx, READY_WARN)),
                 " would not fail over unchanged");
    }
    if (ctx->has_fenced) {
        REMEDY(ctx, "`farshore run failback` moves fenced streams back, with all their messages");
    } else {
        ready_add_fate_remedies(ctx);
    }
    if (all->has_unprotected && ctx->strategy->cluster(ctx->standby) != NULL) {
        ADD_REMEDY(
            ctx, versions_are_mixed(ctx->model) ? VERSION_BEFORE_MOVE : "",
            "move each mirror out of its origin's region: nats stream edit MIRROR --cluster ");
        strbuf_put_shell(&ctx->check->remedy, ctx->standby);
    }
}

static void check_coverage(struct ready_ctx *ctx)
{
    struct coverage all = {0};
    struct ready_number number;
    if (!ready_need_region(ctx, ctx->primary)) {
        judge_primary(ctx, &all); /* as an observer last saw it */
    } else if (!ready_has_listing(ctx, ctx->standby)) {
        (void)ready_need_region(ctx, ctx->standby);
    } else {
        judge_primary(ctx, &all);
        uint32_t lacking = strategy_is_across_domains(ctx->strategy) ? judge_local_mirrors(ctx) : 0;
        report_primary(ctx, &all);
        if (lacking > 0) {
            ADD_REMEDY(ctx, "give ", ctx->standby,
                       " the mirrors that are left out, with the same names and configuration");
        }
        judge_standby(ctx);
    }
    uint32_t count = ctx->primary != NULL ? judge_outside_primary(ctx) : 0;
    if (count > 0) {
        EVIDENCE(ctx, "; ", ready_print(&number, count),
                 " unprotected, in the same region as the mirror");
        ADD_REMEDY(ctx, "once ", ctx->primary,
                   " is back, `farshore plan failback` moves the unprotected streams there, ",
                   "and `farshore plan demote` their mirrors");
    }
    judge_still_down(ctx);
    judge_waiting_messages(ctx);
}

const struct ready_check_def ready_check_coverage = {
    .id = "coverage",
    .title = "every stream of the primary has a mirror",
    .consequence =
        "If their region fails, {streams} will not continue unchanged in the other region.",
    .unknown = COULD_NOT_CHECK("whether every stream has a mirror"),
    .run = check_coverage,
};

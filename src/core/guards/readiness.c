/*
 * readiness.c - would a failover work now? The list of checks, and what they share.
 *
 * How:   each check answers one question and fills one entry of the report.
 * Rules: pure. Missing data gives UNKNOWN, never GO; a result only gets worse.
 * See:   docs/guide/check.md "Check readiness"; tests/unit/core/readiness/test_readiness.c
 */
#include "farshore/core/guards/readiness.h"

#include <string.h>

#include "core/guards/regions/check_topology.h"
#include "core/model/model_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_topology.h"
#include "readiness_impl.h"

/* Every check, in the order of the report. */
#define READY_CHECKS(X)                                                                            \
    X(ready_check_regions)                                                                         \
    X(ready_check_quorum)                                                                          \
    X(ready_check_link)                                                                            \
    X(ready_check_updaters)                                                                        \
    X(ready_check_coverage)                                                                        \
    X(ready_check_priority)                                                                        \
    X(ready_check_accept)                                                                          \
    X(ready_check_complete)                                                                        \
    X(ready_check_copies)                                                                          \
    X(ready_check_reads)                                                                           \
    X(ready_check_import)                                                                          \
    X(ready_check_replicas)                                                                        \
    X(ready_check_overrides)                                                                       \
    X(ready_check_fresh)                                                                           \
    X(ready_check_lag)                                                                             \
    X(ready_check_subjects)                                                                        \
    X(ready_check_versions)                                                                        \
    X(ready_check_promotion)                                                                       \
    X(ready_check_rto)                                                                             \
    X(ready_check_retention)                                                                       \
    X(ready_check_consumers)                                                                       \
    X(ready_check_consumer_fit)                                                                    \
    X(ready_check_edges)                                                                           \
    X(ready_check_names)                                                                           \
    X(ready_check_tail_mirrors)                                                                    \
    X(ready_check_gate)                                                                            \
    X(ready_check_watchers)                                                                        \
    X(ready_check_reclaim)                                                                         \
    X(ready_check_disks)                                                                           \
    X(ready_check_logins)                                                                          \
    X(ready_check_expiry)                                                                          \
    X(ready_check_privileges)                                                                      \
    X(ready_check_clock)                                                                           \
    X(ready_check_limits)                                                                          \
    X(ready_check_settings)                                                                        \
    X(ready_check_buckets)                                                                         \
    X(ready_check_observer)                                                                        \
    X(ready_check_rehearsal)                                                                       \
    X(ready_check_rehearsed)                                                                       \
    X(ready_check_places)                                                                          \
    X(ready_check_control_plane)                                                                   \
    X(ready_check_custom_steps)                                                                    \
    X(ready_check_dns)                                                                             \
    X(ready_check_kubernetes)                                                                      \
    X(ready_check_workloads)                                                                       \
    X(ready_check_velero)                                                                          \
    X(ready_check_argocd)                                                                          \
    X(ready_check_secrets)                                                                         \
    X(ready_check_controllers)                                                                     \
    X(ready_check_standby_plan)                                                                    \
    X(ready_check_plan)

#define DECLARE(check) extern const struct ready_check_def check;
READY_CHECKS(DECLARE)

#define ADDRESS(check) &(check),
static const struct ready_check_def *const checks[] = {READY_CHECKS(ADDRESS)};
#define CHECKS ARRAY_COUNT(checks)
static_assert(CHECKS <= READY_CHECKS_MOST, "a report has room for every check");

static const char *const result_words[] = {"GO", "WARN", "UNKNOWN", "STOP"};
const struct name_table names_ready_result = {result_words, 4};

const char *ready_check_id(size_t n)
{
    for (size_t i = 0; i < CHECKS; i++) {
        if (checks[i]->applies == NULL && checks[i]->only == NULL && n-- == 0) {
            return checks[i]->id;
        }
    }
    return NULL;
}

const struct ready_check_def *ready_check_def_at(size_t index)
{
    return index < CHECKS ? checks[index] : NULL;
}

bool ready_is_skipped(const struct ready_facts *facts, const char *id)
{
    for (size_t i = 0; facts->is_scheduled && i < CHECKS; i++) {
        if (checks[i]->needs_operator_machine && text_equal(checks[i]->id, id)) {
            return true;
        }
    }
    return false;
}

const char *ready_check_word(const struct ready_check *check)
{
    return check->is_unchecked && check->result == READY_GO
               ? "NOT CHECKED"
               : name_of(&names_ready_result, check->result);
}

int ready_exit_code(const struct ready_report *report)
{
    switch (report->has_failed ? READY_UNKNOWN : report->worst) {
    case READY_GO:
        return 0;
    case READY_WARN:
        return 1;
    case READY_STOP:
        return 2;
    case READY_UNKNOWN:
        break;
    }
    return 3;
}

/* ---- texts ---- */

const char *ready_stream_name(char room[READY_NAME_BYTES], const char *account, const char *stream)
{
    text_copy(room, READY_NAME_BYTES, account);
    size_t length = strlen(room);
    text_copy(room + length, READY_NAME_BYTES - length, "/");
    length = strlen(room);
    text_copy(room + length, READY_NAME_BYTES - length, stream);
    return room;
}

/* ---- results ---- */

void ready_raise_for(struct ready_ctx *ctx, enum ready_result result, struct ready_cause cause)
{
    struct ready_outcome *own = &ctx->outcomes[ctx->check - ctx->report->checks];
    if (result > own->result) {
        own->result = result;
        own->cause = cause;
    }
    ctx->check->result = result > ctx->check->result ? result : ctx->check->result;
}

void ready_raise(struct ready_ctx *ctx, enum ready_result result)
{
    ready_raise_for(ctx, result, (struct ready_cause){0});
}

void ready_leave_unchecked(struct ready_ctx *ctx, const char *what)
{
    ctx->check->is_unchecked = true;
    EVIDENCE(ctx, ctx->check->evidence.length > 0 ? "; " : "", what, " " NO_SYSTEM_ACCOUNT_TEXT);
}

void ready_note_age(struct ready_ctx *ctx, int64_t age_ns)
{
    if (age_ns > ctx->check->age_ns) {
        ctx->check->age_ns = age_ns;
    }
}

uint32_t ready_count(const struct ready_ctx *ctx, enum ready_result result)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < ctx->check->item_count; i++) {
        count += ctx->check->items[i].result == result ? 1 : 0;
    }
    return count;
}

void ready_report_unknown(struct ready_ctx *ctx, const char *before)
{
    struct ready_number unknown;
    struct ready_number all;
    uint32_t count = ready_count(ctx, READY_UNKNOWN);
    if (count > 0) {
        EVIDENCE(ctx, before, "unknown for ", ready_print(&unknown, count), " of ",
                 ready_print(&all, ctx->check->item_count));
    }
}

void ready_report_counts(struct ready_ctx *ctx, const char *what)
{
    struct ready_number good;
    struct ready_number all;
    struct ready_number unknown;
    uint32_t count = ready_count(ctx, READY_UNKNOWN);
    ready_print(&all, ctx->check->item_count);
    if (count > 0 && count == ctx->check->item_count) {
        EVIDENCE(ctx, "unknown whether ", count > 1 ? all.text : "", count > 1 ? " " : "", what);
        return;
    }
    EVIDENCE(ctx, ready_print(&good, ready_count(ctx, READY_GO)), " of ", all.text, " ", what,
             count > 0 ? ", unknown for " : "", count > 0 ? ready_print(&unknown, count) : "");
}

static bool reserve_item(struct ready_ctx *ctx)
{
    struct ready_check *check = ctx->check;
    const struct fs_alloc *alloc = ctx->report->alloc;
    if (check->item_count < check->item_capacity) {
        return true;
    }
    uint32_t more = check->item_capacity == 0 ? 8 : check->item_capacity * 2;
    void *grown =
        alloc->resize(alloc->context, check->items, check->item_capacity * sizeof(*check->items),
                      (size_t)more * sizeof(*check->items));
    if (grown == NULL) {
        ctx->report->has_failed = true;
        return false;
    }
    check->items = grown;
    check->item_capacity = more;
    return true;
}

static void release_text(const struct fs_alloc *alloc, char *text)
{
    alloc_release(alloc, text, text != NULL ? strlen(text) + 1 : 0);
}

static void release_item(const struct fs_alloc *alloc, const struct ready_item *item)
{
    char *const texts[] = {item->name,  item->text,   item->account, item->account_key,
                           item->guard, item->accept, item->entry,   item->consequence};
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        release_text(alloc, texts[i]);
    }
    alloc_release(alloc, item->effects, item->effect_count * sizeof(*item->effects));
}

void ready_add_remedy_once(struct ready_ctx *ctx, const char *remedy)
{
    if (remedy != NULL && strstr(ctx->check->remedy.text, remedy) == NULL) {
        ADD_REMEDY(ctx, remedy);
    }
}

void ready_add_effect(struct ready_ctx *ctx, const char *id, int64_t messages)
{
    FS_ASSERT(ctx->effect_count < READY_EFFECTS_MOST);
    ctx->effects[ctx->effect_count++] = (struct ready_effect){id, messages};
}

void ready_put_item(struct ready_ctx *ctx, enum ready_result result, const char *name,
                    const char *const *parts)
{
    const struct fs_alloc *alloc = ctx->report->alloc;
    const char *key = ctx->item_account;
    uint32_t effect_count = ctx->effect_count;
    ctx->item_account = NULL;
    ctx->effect_count = 0;
    ctx->check->result = result > ctx->check->result ? result : ctx->check->result;
    if (!reserve_item(ctx)) {
        return;
    }
    TEXT_BUF_IN(text, alloc);
    strbuf_put_parts(&text, parts);
    struct ready_item item = {
        .result = result, .name = alloc_text(alloc, name), .text = alloc_text(alloc, text.text)};
    bool is_whole = !text.has_failed && item.name != NULL && item.text != NULL;
    item.cause = ctx->cause;
    if (item.cause.section != NULL) {
        item.entry = alloc_text(alloc, ctx->entry.text);
        is_whole = is_whole && item.entry != NULL && !ctx->entry.has_failed;
    }
    ctx->cause = (struct ready_cause){0};
    strbuf_reset(&ctx->entry);
    if (key != NULL) {
        item.account = alloc_text(alloc, ready_account_name(ctx, key));
        item.account_key = alloc_text(alloc, key);
        is_whole = is_whole && item.account != NULL && item.account_key != NULL;
    }
    if (effect_count > 0) {
        item.effects = alloc_zeroed(alloc, effect_count, sizeof(*item.effects));
        is_whole = is_whole && item.effects != NULL;
    }
    for (; item.effects != NULL && item.effect_count < effect_count; item.effect_count++) {
        item.effects[item.effect_count] = ctx->effects[item.effect_count];
    }
    if (!is_whole) {
        release_item(alloc, &item);
        ctx->report->has_failed = true;
        return;
    }
    ctx->check->items[ctx->check->item_count++] = item;
}

/* ---- streams ---- */

/* Tail mirrors are in every account; a bucket of farshore's name in another account is not ours. */
static bool is_own_stream(const struct ready_ctx *ctx, const struct ready_stream *stream)
{
    if (!coverage_is_own(stream->name)) {
        return false;
    }
    const char *account = ready_own_account(ctx);
    return account == NULL || strcmp(stream->account, account) == 0 ||
           tail_mirror_origin(stream->name) != NULL || own_is_regional_lock(stream->name) ||
           own_is_copy(stream->name);
}

bool ready_is_application(const struct ready_ctx *ctx, const struct ready_stream *stream)
{
    return stream->origin == NULL && !is_own_stream(ctx, stream);
}

bool ready_is_origin(const struct ready_ctx *ctx, const struct ready_stream *stream)
{
    return text_equal(stream->region, ctx->primary) && ready_is_application(ctx, stream);
}

bool ready_is_mirror(const struct ready_ctx *ctx, const struct ready_stream *stream)
{
    return text_equal(stream->region, ctx->standby) && stream->origin != NULL &&
           !ready_contact_of(ctx, stream).is_orphan;
}

const struct ready_stream *ready_origin_of(const struct ready_ctx *ctx,
                                           const struct ready_stream *mirror)
{
    return ready_find_origin(ctx->facts, mirror);
}

bool ready_fate_of(const struct ready_ctx *ctx, const struct ready_stream *stream,
                   struct stream_fate *out)
{
    const struct model *model = ctx->model;
    const char *account = ready_account_name(ctx, stream->account);
    uint32_t row =
        stream->scope != NULL
            ? stream_find_in(model, model_domain(model, model_find_region(model, stream->scope)),
                             account, stream->name)
            : model_find_stream(model, account, stream->name);
    return stream_fate(model, row, &ctx->failover, out);
}

void ready_add_fate_remedies(struct ready_ctx *ctx)
{
    for (enum fate_reason reason = 0; reason < FATE_REASONS; reason++) {
        if ((ctx->fate_reasons >> reason & 1u) != 0) {
            ready_add_remedy_once(ctx, text_unless_empty(fate_remedy(reason)));
        }
    }
}

const struct ready_stream *ready_any_mirror(const struct ready_ctx *ctx,
                                            const struct ready_stream *origin)
{
    const struct ready_stream *local = NULL;
    for (uint32_t i = origin->first_copy; i != 0; i = ctx->facts->streams[i - 1].next_copy) {
        const struct ready_stream *mirror = &ctx->facts->streams[i - 1];
        if (!text_equal(mirror->region, origin->region)) {
            return mirror;
        }
        local = local != NULL ? local : mirror;
    }
    return local;
}

const struct ready_stream *ready_failed_over_by(const struct ready_ctx *ctx,
                                                const struct ready_stream *mirror)
{
    struct stream_fate fate;
    const struct ready_stream *origin =
        ready_is_mirror(ctx, mirror) ? ready_origin_of(ctx, mirror) : NULL;
    return origin != NULL && ready_is_origin(ctx, origin) && ready_fate_of(ctx, origin, &fate) &&
                   text_equal(fate.mirror, mirror->name) &&
                   (fate.action == FATE_PROMOTE || fate_has(&fate, FATE_BUCKET))
               ? origin
               : NULL;
}

int64_t ready_count_jetstream(const struct ready_facts *facts, const char *region)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < facts->server_count; i++) {
        count += facts->servers[i].has_jetstream && text_equal(facts->servers[i].region, region);
    }
    return count;
}

bool ready_is_before(const struct ready_ctx *ctx, int64_t major, int64_t minor)
{
    return ctx->lowest.major > 0 &&
           version_compare(&ctx->lowest, &(struct version){major, minor, 0}) < 0;
}

/* ---- all of it ---- */

static void run_check(struct ready_ctx *ctx, const struct ready_check_def *def)
{
    struct ready_report *out = ctx->report;
    struct ready_outcome *own = &ctx->outcomes[out->count];
    ctx->check = &out->checks[out->count++];
    ctx->check->id = def->id;
    ctx->check->title = def->title;
    ctx->check->age_ns = -1;
    ctx->check->affects_promotion = def->affects_promotion;
    own->def = def;
    ctx->item_account = NULL;
    ctx->cause = (struct ready_cause){0};
    ctx->has_fenced = false;
    ctx->fate_reasons = 0;
    strbuf_init(&ctx->check->evidence, out->alloc);
    strbuf_init(&ctx->check->remedy, out->alloc);
    if (ready_is_skipped(ctx->facts, def->id)) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "run `farshore check` on an operator's machine");
    } else {
        ready_run_in_topology(ctx, def);
    }
    own->evidence_bytes = ctx->check->evidence.length;
    own->remedy_bytes = ctx->check->remedy.length;
    ready_take_findings(ctx);
    if (ctx->check->result == READY_UNKNOWN && ctx->check->remedy.length == 0) {
        REMEDY(ctx, "see `farshore status` for what does not respond, then check again, e.g. "
                    "with --for 15s");
    }
    out->worst = ctx->check->result > out->worst ? ctx->check->result : out->worst;
    out->has_failed =
        out->has_failed || ctx->check->evidence.has_failed || ctx->check->remedy.has_failed;
}

void ready_evaluate(const struct model *model, const struct ready_facts *facts,
                    const struct fs_alloc *alloc, struct ready_report *out)
{
    memset(out, 0, sizeof(*out));
    out->alloc = alloc;
    out->at_ns = model_at_ns(model);
    AUTO(ready_contact_end) struct ready_ctx ctx = {
        .model = model, .facts = facts, .report = out, .facts_age_ns = -1};
    if (facts->mono_ns > 0) {
        ctx.facts_age_ns = model_age_of_clock(model, facts->mono_ns);
    }
    ctx.strategy = strategy_choose(model_is_across_domains(model), facts->keeps_names);
    ctx.failover = fate_as_configured(model);
    ctx.primary = ctx.failover.from;
    ctx.standby = ctx.failover.to;
    const char *lowest = NULL;
    ctx.has_lowest = ready_lowest_version(&ctx, &ctx.lowest, &lowest);
    ready_contact_begin(&ctx);
    strbuf_init(&ctx.entry, alloc);
    for (size_t i = 0; i < CHECKS; i++) {
        if ((checks[i]->applies != NULL && !checks[i]->applies(&ctx)) ||
            checks[i]->except == ctx.strategy ||
            (checks[i]->only != NULL && checks[i]->only != ctx.strategy)) {
            continue;
        }
        run_check(&ctx, checks[i]);
    }
    ready_advise(&ctx);
    strbuf_destroy(&ctx.entry);
    out->has_failed = out->has_failed || facts->has_failed;
}

void ready_report_end(struct ready_report *report)
{
    for (size_t i = 0; i < report->count; i++) {
        struct ready_check *check = &report->checks[i];
        for (uint32_t k = 0; k < check->item_count; k++) {
            release_item(report->alloc, &check->items[k]);
        }
        alloc_release(report->alloc, check->items, check->item_capacity * sizeof(*check->items));
        strbuf_destroy(&check->evidence);
        strbuf_destroy(&check->remedy);
        release_text(report->alloc, check->consequence);
    }
    for (uint32_t i = 0; i < report->line_count; i++) {
        release_text(report->alloc, report->lines[i].text);
    }
    if (report->lines != NULL) {
        alloc_release(report->alloc, report->lines, report->line_capacity * sizeof(*report->lines));
    }
    if (report->confirm != NULL) {
        release_text(report->alloc, report->confirm);
    }
    memset(report, 0, sizeof(*report));
}

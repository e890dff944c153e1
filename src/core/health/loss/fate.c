/*
 * fate.c - what a failover would do with a stream, and what it would lose.
 *
 * See: docs/reference/concepts.md "What a failover does with each stream"; tests/unit/core/health/loss/test_fate.c
 */
#include "farshore/core/health/fate.h"

#include "core/health/judge.h"
#include "core/health/mirrors/origin_break.h"
#include "core/health/recovery/moved.h"
#include "core/health/sourcing/sourcing.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/model/wiring.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/wide.h"
#include "fate_impl.h"
#include "loss.h"

#define MIRROR_DUE_NS (10 * NS_PER_S) /* time allowed for a new stream to get its mirror */

bool fate_has(const struct stream_fate *fate, enum fate_reason reason)
{
    return (fate->reasons >> reason & 1u) != 0;
}

static void add_if(struct stream_fate *fate, bool holds, enum fate_reason reason)
{
    fate->reasons |= holds ? 1u << reason : 0;
}

/* Resolve a link from fate_link_copies() (row index + 1). NULL if the stream no longer exists. */
static const struct stream_row *linked(const struct model *model, uint64_t link)
{
    const struct stream_row *row =
        link - 1 < model->stream_count ? &model->streams[link - 1] : NULL;
    return row != NULL && row->account != NULL && row->gone_mono_ns == NEVER ? row : NULL;
}

static void add_content_reasons(const struct model *model, const struct mirror_row *row,
                                struct stream_fate *out)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    const struct shortfall *missing = &out->loss.missing;
    enum origin_break broken = origin_break_of(model, row);
    bool is_late = missing->has_head && mirror->traits.has_start;
    bool is_short = missing->low > 0 && !row->is_partial;
    add_if(out, broken == ORIGIN_RECREATED, FATE_RECREATED);
    add_if(out, broken == ORIGIN_THROWN_BACK, FATE_ROLLED_BACK);
    add_if(out, broken == ORIGIN_PURGED || origin_looks_purged(origin, mirror), FATE_PURGED);
    add_if(out, row->is_partial, FATE_FILTER);
    add_if(out, row->renames, FATE_TRANSFORM);
    add_if(out, is_late, FATE_START);
    add_if(out, is_short && missing->limit != NULL, FATE_LIMITS);
    add_if(out, is_short && missing->limit == NULL && !is_late, FATE_GAPS);
}

/* The lengths are in the rows, and settle most pairs without reading their names. */
static bool has_same_name(const struct stream_row *one, const struct stream_row *other)
{
    return one->key_bytes - (one->stream - one->account) ==
               other->key_bytes - (other->stream - other->account) &&
           text_equal(one->stream, other->stream);
}

static void evaluate_mirrored(const struct model *model, const struct mirror_choice *choice,
                              const struct fate_options *options, const struct loss_writes *writes,
                              struct stream_fate *out)
{
    const struct mirror_row *row = &model->mirrors[model->streams[choice->best].mirror];
    const struct stream_row *origin = &model->streams[row->origin];
    out->mirror = model->streams[choice->best].stream;
    out->choice = choice->why;
    out->runner_up = choice->why != CHOICE_ONLY ? model->streams[choice->runner_up].stream : NULL;
    if (origin->gone_mono_ns != NEVER && !options->promotes_orphans) {
        out->action = FATE_LEAVE_OUT;
        out->loss = (struct loss_view){.is_known = true, .sample_age_ns = -1, .rpo_ns = -1};
        add_if(out, true, FATE_ORIGIN_DELETED);
        return;
    }
    /* In another domain, a mirror may have its origin's name from the start. */
    bool may_have_name =
        options->keeps_names ||
        (!mirror_is_foreign(model, row) && has_same_name(&model->streams[choice->best], origin));
    bool is_renamed = !may_have_name || row->is_partial || row->renames;
    /* Only a stream that gets its name back is sealed again. */
    add_if(out, origin->traits.is_sealed && is_renamed, FATE_SEALED);
    add_if(out, origin->traits.is_aggregate && is_renamed, FATE_AGGREGATE);
    add_if(out, origin->mirror != ROW_NONE && model->mirrors[origin->mirror].origin != choice->best,
           FATE_CHAINED); /* in a switchover the two can seem to mirror each other */
    add_if(out, mirror_is_foreign(model, row), FATE_EXTERNAL);
    out->stopped_on = stream_broken_by(model, &model->streams[choice->best]);
    add_if(out, out->stopped_on != NULL, FATE_NO_QUORUM);
    add_if(out, model->streams[choice->best].traits.is_sealed, FATE_MIRROR_SEALED);
    add_if(out, out->reasons == 0 && !may_have_name && stream_is_bucket(origin->stream),
           FATE_BUCKET);
    out->action = out->reasons != 0 ? FATE_LEAVE_OUT : FATE_PROMOTE;
    loss_of_mirror(model, row, writes, &out->loss);
    add_content_reasons(model, row, out);
    if (out->action == FATE_PROMOTE) {
        add_if(out, out->sources != NULL && is_renamed, FATE_HAS_SOURCES);
        add_if(out, out->sourcer != NULL && is_renamed, FATE_IS_SOURCE);
        add_if(out, choice->why != CHOICE_ONLY, FATE_CHOICE);
    }
}

static void find_other_mirror(const struct model *model, const struct stream_row *row,
                              struct stream_fate *out)
{
    const struct stream_row *foreign = linked(model, row->foreign_mirror);
    out->other_mirror = foreign != NULL ? foreign->stream : NULL;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (mirror->gone_mono_ns == NEVER && mirror->region != ROW_NONE) {
            out->other_mirror = mirror->stream;
            out->other_region = model->regions[mirror->region].name;
        }
    }
}

/* True if it is too early to report a missing mirror: stream lists arrive one by one, and a new
 * stream gets its mirror a moment later. */
static bool is_recent(const struct model *model, const struct stream_row *row)
{
    int64_t bare_ns = row->bare_mono_ns != NEVER ? model_age(model, row->bare_mono_ns) : 0;
    int64_t age_ns = row->created_ns > 0 ? wide_add(model->at_ns, -row->created_ns) : 0;
    return (bare_ns < model->interval_ns || wide_later(bare_ns, age_ns) < MIRROR_DUE_NS) &&
           !stream_is_only_listed(row);
}

/* Returns false unless the region `to` sources the stream's messages. */
static bool evaluate_sourced(const struct model *model, const struct stream_row *row, uint32_t to,
                             struct stream_fate *out)
{
    if (row->traits.is_aggregate && sourcing_is_virtual(model) &&
        sourcing_is_derived(model, row, to)) {
        out->loss = (struct loss_view){.is_known = true, .sample_age_ns = -1, .rpo_ns = -1};
        add_if(out, true, FATE_DERIVED);
        return true;
    }
    const struct stream_row *sourcer = sourcing_copy_in(model, row, to);
    sourcer = sourcer != NULL ? sourcer : linked(model, row->sourcer);
    if (sourcer == NULL || sourcer->region != to) {
        return false;
    }
    bool is_virtual = sourcing_is_virtual(model);
    out->sourcer = sourcer->stream;
    /* unknown until the source reports */
    (void)sourcing_loss(model, row, to, &out->loss);
    add_if(out, true, is_virtual ? FATE_VIRTUAL : FATE_ONLY_SOURCED);
    add_if(out, out->loss.is_partial, FATE_SOURCE_PARTIAL);
    add_if(out, sourcing_is_skipping(model, row, to), FATE_SOURCE_SKIPS);
    return true;
}

static void evaluate_unmirrored(const struct model *model, const struct stream_row *row,
                                uint32_t to, struct stream_fate *out)
{
    if (evaluate_sourced(model, row, to, out)) {
        out->action = FATE_SOURCED;
        return;
    }
    if (row->bare_mono_ns == NEVER && !judge_has_reported(model, to)) {
        out->action = FATE_UNKNOWN;
        return;
    }
    out->action = FATE_LOSE;
    out->is_recent = is_recent(model, row);
    add_if(out, true, FATE_NO_MIRROR);
    find_other_mirror(model, row, out);
    loss_of_whole(model, row, &out->loss);
}

/* True if the stream has a fate: an application's stream outside `to`, or an origin that is known
 * only from its mirror's config. */
static bool has_fate(const struct model *model, const struct stream_row *row, uint32_t to)
{
    if (row->account == NULL || to == ROW_NONE || wiring_is_stretched(model) ||
        (stream_region(model, row) == to && stream_stranded_by(model, row) == ROW_NONE) ||
        coverage_is_own(row->stream) ||
        (row->mirror != ROW_NONE && row->first_mirror == ROW_NONE)) {
        return false;
    }
    return row->region != ROW_NONE || row->successor != NULL ||
           (row->first_mirror != ROW_NONE &&
            !mirror_is_foreign(model, &model->mirrors[row->first_mirror]));
}

static bool evaluate_fate(const struct model *model, const struct stream_row *row, uint32_t to,
                          const struct fate_options *options, const struct loss_writes *writes,
                          struct stream_fate *out)
{
    uint32_t successor = moved_successor_of(model, row);
    out->has_successor = successor != ROW_NONE && model->streams[successor].region == to;
    if (out->has_successor && (row->first_mirror != ROW_NONE || stream_is_replaced(model, row))) {
        out->action = FATE_PROMOTED;
        out->mirror = model->streams[successor].stream;
        return true;
    }
    const struct mirror_choice choice = fate_choose_mirror(model, row, to, options);
    if (choice.best != ROW_NONE && model->streams[choice.best].gone_mono_ns == NEVER) {
        evaluate_mirrored(model, &choice, options, writes, out);
        return true;
    }
    if (row->gone_mono_ns != NEVER || row->mirror != ROW_NONE ||
        (row->region == ROW_NONE && choice.best == ROW_NONE)) {
        return false;
    }
    evaluate_unmirrored(model, row, to, out);
    return true;
}

struct fate_options fate_as_configured(const struct model *model)
{
    const struct role_pair roles = model_roles(model);
    struct fate_options options = {.keeps_names = model->keeps_names,
                                   .creates_empty = model->keeps_names};
    options.from = roles.primary != ROW_NONE ? model->regions[roles.primary].name : NULL;
    options.to = roles.standby != ROW_NONE ? model->regions[roles.standby].name : NULL;
    return options;
}

static void set_level(struct stream_fate *fate)
{
    for (enum fate_reason reason = 0; fate->reasons >> reason != 0; reason++) {
        if (fate_has(fate, reason) && fate_level_of(fate, reason) > fate->level) {
            fate->level = fate_level_of(fate, reason);
        }
    }
}

static struct stream_fate fate_of_name(const struct model *model, const char *account,
                                       const char *stream)
{
    return (struct stream_fate){.account = account,
                                .stream = stream,
                                .msgs = -1,
                                .loss = {.high = -1, .sample_age_ns = -1, .rpo_ns = -1},
                                .is_loss_accepted = judge_is_loss_accepted(model, account, stream)};
}

/* The region that the stream would fail over to; ROW_NONE if it has no fate. */
static uint32_t target_of(const struct model *model, size_t index,
                          const struct fate_options *options)
{
    uint32_t to = options->to != NULL ? model_find_region(model, options->to) : ROW_NONE;
    return index < model->stream_count && has_fate(model, &model->streams[index], to) ? to
                                                                                      : ROW_NONE;
}

static bool read_fate(const struct model *model, size_t index, uint32_t to,
                      const struct fate_options *options, const struct loss_writes *writes,
                      struct stream_fate *out)
{
    const struct stream_row *row = &model->streams[index];
    const struct stream_row *sourcer = linked(model, row->sourcer);
    *out = fate_of_name(model, row->account, row->stream);
    out->region = row->region != ROW_NONE ? model->regions[row->region].name : NULL;
    out->to = model->regions[to].name;
    out->sources = row->sources;
    out->sourcer = sourcer != NULL ? sourcer->stream : NULL;
    out->msgs = row->sample_mono_ns != NEVER ? row->msgs : -1;
    if (!evaluate_fate(model, row, to, options, writes, out)) {
        return false;
    }
    set_level(out);
    fate_apply_emptying(model, row, row->raw_config, options, out);
    return true;
}

bool fate_with_writes(const struct model *model, size_t index, const struct fate_options *options,
                      const struct loss_writes *writes, struct stream_fate *out)
{
    uint32_t to = target_of(model, index, options);
    return to != ROW_NONE && read_fate(model, index, to, options, writes, out);
}

bool stream_fate(const struct model *model, size_t index, const struct fate_options *options,
                 struct stream_fate *out)
{
    uint32_t to = target_of(model, index, options);
    struct loss_writes writes;
    if (to == ROW_NONE) {
        return false;
    }
    loss_writes_read(model, &writes);
    return read_fate(model, index, to, options, &writes, out);
}

void fate_of_unseen(const struct model *model, const char *account, const char *stream,
                    struct stream_fate *out)
{
    *out = fate_of_name(model, account, stream);
    out->action = FATE_LOSE;
    add_if(out, true, FATE_NO_MIRROR);
    set_level(out);
}

void fate_leave_out(struct stream_fate *fate, enum fate_reason reason)
{
    if (fate->action != FATE_PROMOTED) {
        fate->action = FATE_LEAVE_OUT;
        add_if(fate, true, reason);
        set_level(fate);
    }
}

bool fate_next(const struct model *model, const struct fate_options *options, size_t *index,
               struct stream_fate *out)
{
    uint32_t from = options->from != NULL ? model_find_region(model, options->from) : ROW_NONE;
    while (*index < model->stream_count) {
        uint32_t region = model->streams[(*index)++].region;
        if ((region == from || region == ROW_NONE) &&
            stream_fate(model, *index - 1, options, out)) {
            return true;
        }
    }
    return false;
}

bool fate_of_origin(const struct model *model, size_t mirror_index,
                    const struct fate_options *options, struct stream_fate *out)
{
    return stream_fate(model, model->mirrors[model->shown[mirror_index]].origin, options, out);
}

/*
 * fate_choice.c - choose the most complete of several mirrors for promotion.
 *
 * While the origin is alive, all caught-up mirrors rank equally, so that the choice and the plan's
 * hash do not change with every message.
 */
#include <string.h>

#include "core/health/mirrors/origin_break.h"
#include "core/health/mirrors/shortfall.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "fate_impl.h"

/* Compared in this order; higher is better. */
enum rank {
    RANK_NAMED,
    RANK_EXISTS,
    RANK_MESSAGES,
    RANK_CONFIG,
    RANK_PERMANENT,
    RANKS
};

struct candidate {
    uint32_t stream;
    int64_t ranks[RANKS];
};

bool fate_is_named(const struct model *model, const char *ref, const struct stream_row *mirror)
{
    return stream_ref_matches(ref, mirror->account, view_account_key(model, mirror->account),
                              mirror->stream);
}

/* Score a mirror's completeness. Scores are comparable only between mirrors of the same origin. */
static int64_t rank_messages(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    if (origin->sample_mono_ns == NEVER) {
        return mirror->msgs;
    }
    enum origin_break broken = origin_break_of(model, row);
    if (mirror->sample_mono_ns == NEVER || broken == ORIGIN_RECREATED) {
        return -1;
    }
    uint64_t reached = row->state == MIRROR_CAUGHT_UP ? origin->last_seq : mirror->last_seq;
    if (broken == ORIGIN_THROWN_BACK) {
        return wide_signed(reached < origin->last_seq ? reached : origin->last_seq) -
               origin_rewritten(origin, row);
    }
    int64_t skipped =
        row->is_partial && reached > mirror->last_seq ? wide_signed(reached - mirror->last_seq) : 0;
    return wide_signed(reached) - skipped - shortfall_of(model, row).low;
}

/* True for a mirror whose move was interrupted, if its region has the copy that was made for that. */
static bool yields_to_move_copy(const struct model *model, const struct stream_row *origin,
                                const struct stream_row *mirror)
{
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *other = &model->streams[model->mirrors[m].stream];
        if (other != mirror && other->region == mirror->region && other->gone_mono_ns == NEVER &&
            stream_is_move_copy(other)) {
            return !stream_is_settled(model, mirror);
        }
    }
    return false;
}

static struct candidate rank(const struct model *model, const struct mirror_row *row,
                             const struct fate_options *options)
{
    const struct stream_row *mirror = &model->streams[row->stream];
    const struct stream_row *origin = &model->streams[row->origin];
    struct candidate out = {.stream = row->stream};
    for (size_t i = 0; i < options->mirror_count; i++) {
        out.ranks[RANK_NAMED] |= fate_is_named(model, options->mirrors[i], mirror) ? 1 : 0;
    }
    out.ranks[RANK_EXISTS] = mirror->gone_mono_ns == NEVER && !mirror_is_foreign(model, row) &&
                             stream_broken_by(model, mirror) == NULL && !mirror->traits.is_sealed &&
                             !yields_to_move_copy(model, origin, mirror);
    out.ranks[RANK_PERMANENT] = !stream_is_move_copy(mirror);
    out.ranks[RANK_MESSAGES] = rank_messages(model, row);
    out.ranks[RANK_CONFIG] = (row->is_partial ? 0 : 4) + (row->renames ? 0 : 2) +
                             (stream_traits_smaller(&mirror->traits, &origin->traits) == NULL);
    return out;
}

/* The first rank in which the candidates differ, or RANKS if they are equal. */
static enum rank difference(const struct candidate *one, const struct candidate *other)
{
    enum rank at = RANK_NAMED;
    while (at < RANKS && one->ranks[at] == other->ranks[at]) {
        at++;
    }
    return at;
}

static bool is_better(const struct model *model, const struct candidate *one,
                      const struct candidate *than)
{
    if (than->stream == ROW_NONE) {
        return true;
    }
    enum rank at = difference(one, than);
    return at < RANKS ? one->ranks[at] > than->ranks[at]
                      : strcmp(model->streams[one->stream].stream,
                               model->streams[than->stream].stream) < 0;
}

struct mirror_choice fate_choose_mirror(const struct model *model, const struct stream_row *origin,
                                        uint32_t to, const struct fate_options *options)
{
    static const enum fate_choice why[RANKS + 1] = {CHOICE_NAMED,  CHOICE_ONLY,   CHOICE_COMPLETE,
                                                    CHOICE_CONFIG, CHOICE_CONFIG, CHOICE_NAME};
    struct candidate best = {.stream = ROW_NONE}, second = {.stream = ROW_NONE};
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct mirror_row *row = &model->mirrors[m];
        const struct stream_row *mirror = &model->streams[row->stream];
        if (row->is_gone || mirror->region != to ||
            (row->is_hidden && !options->promotes_orphans) ||
            (options->skips_move_copies && stream_is_move_copy(mirror))) {
            continue;
        }
        bool is_only = m == origin->first_mirror && row->sibling == ROW_NONE;
        struct candidate one =
            is_only ? (struct candidate){.stream = row->stream} : rank(model, row, options);
        if (is_better(model, &one, &best)) {
            second = best;
            best = one;
        } else if (is_better(model, &one, &second)) {
            second = one;
        }
    }
    return (struct mirror_choice){
        .best = best.stream,
        .runner_up = second.stream,
        .why = second.stream == ROW_NONE ? CHOICE_ONLY : why[difference(&best, &second)]};
}

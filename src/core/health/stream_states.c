/*
 * stream_states.c - evaluate each stream's state once per interval, for alarms, screens and `status`.
 *
 * Why:   the state takes parsing a config, which is too slow for every frame. The sort keys need a
 *        memory, and a replay gives the same order only if the model has it.
 * Rules: plans and guards do not read the stored state, which may be an interval old.
 * See:   stream_life.c; tests/unit/core/health/test_stream_states.c
 */
#include "stream_states.h"

#include "core/health/loss/fate_impl.h"
#include "core/health/loss/loss.h"
#include "core/health/recovery/moved.h"
#include "farshore/core/health/view_coverage.h"
#include "judge.h"
#include "stream_life.h"

#define LAGGED_HOLD_NS (10 * NS_PER_S) /* a mirror that recovers for less has not recovered */
#define KEYS_EVERY_NS                                                                              \
    (10 * NS_PER_S) /* all at once, so that rows that grow alike keep their order */
#define KEY_SLACK 5 /* messages that are never worth another order */

enum key_basis {
    BASIS_KEYED = 1 << 0,
    BASIS_LAGGED = 1 << 1,
    BASIS_SILENT = 1 << 2,
    BASIS_SHARED = 1 << 3,
    BASIS_UNBOUNDED = 1 << 4,
};

struct evaluation {
    struct fate_options failover;
    uint32_t standby;
    bool are_keys_due;
    struct loss_writes writes;
};

bool stream_has_state(const struct model *model, const struct stream_row *row)
{
    return row->account != NULL && !coverage_is_own(row->stream) &&
           (row->mirror == ROW_NONE || row->first_mirror != ROW_NONE ||
            stream_copied_from(model, row) != ROW_NONE);
}

bool stream_is_paired(const struct model *model, const struct stream_row *row)
{
    if (row->first_mirror != ROW_NONE) {
        return true;
    }
    if (row->gone_mono_ns != NEVER) {
        return moved_successor_of(model, row) != ROW_NONE;
    }
    return row->successor != NULL || stream_has_changed_region(row);
}

uint32_t stream_stand_in(const struct model *model, const struct stream_row *row)
{
    return stream_is_failed_over(row) ? moved_successor_of(model, row)
                                      : stream_copied_from(model, row);
}

uint32_t stream_main_mirror(const struct model *model, const struct stream_row *row,
                            uint32_t standby)
{
    if (row->first_mirror == ROW_NONE || model->mirrors[row->first_mirror].sibling == ROW_NONE) {
        return row->first_mirror;
    }
    uint32_t best = fate_choose_mirror(model, row, standby, &(struct fate_options){0}).best;
    return best != ROW_NONE ? model->streams[best].mirror : row->first_mirror;
}

/* A returning origin's cached config is from before its fence, so only its servers can prove two writers. */
static bool is_split_proven(const struct model *model, const struct stream_row *row)
{
    uint32_t home = stream_home(model, row);
    return row->pair.alarm != WRITERS_NO_CAUSE ||
           (home != ROW_NONE && model->regions[home].moved == MOVED_SPLIT);
}

static void read_life(const struct model *model, const struct stream_row *row,
                      struct stream_state_row *out)
{
    /* The table of states knows neither a chain of mirrors nor an origin that we cannot see. */
    bool is_chained = row->mirror != ROW_NONE && stream_copied_from(model, row) == ROW_NONE;
    bool is_foreign = row->region == ROW_NONE && row->first_mirror != ROW_NONE &&
                      mirror_is_foreign(model, &model->mirrors[row->first_mirror]);

    out->hash = row->hash;
    /* is_interim alone is not enough: it lasts if a client promotes a mirror beside its origin. */
    out->is_handing_over = row->is_interim && (moved_is_reclaiming(model, row->region) ||
                                               config_is_parked(row->raw_config));
    out->is_in_one_region = stream_copies(model, row) == COPY_HERE;
    out->life = is_chained || is_foreign ? LIFE_UNKNOWN : stream_life(model, row);
    if (out->life == LIFE_TWO_WRITERS && !is_split_proven(model, row)) {
        out->life = LIFE_UNKNOWN;
    }
}

struct stream_state_row stream_state_of(const struct model *model, uint32_t stream)
{
    const struct stream_row *row = &model->streams[stream];
    struct stream_state_row state = {0};

    if (stream < model->stream_state_count && model->stream_states[stream].hash == row->hash) {
        return model->stream_states[stream];
    }
    if (stream_has_state(model, row)) {
        read_life(model, row, &state);
    }
    return state;
}

/* ---- sort keys ---- */

static int64_t follow(int64_t key, int64_t value, int64_t slack)
{
    int64_t apart = value > key ? value - key : key - value;
    return apart > wide_add(key / 4, slack) ? value : key;
}

static void note_lag(const struct model *model, const struct mirror_row *mirror,
                     struct stream_state_row *state)
{
    if (mirror != NULL && (mirror->state == MIRROR_STALLED || mirror->state == MIRROR_ASLEEP ||
                           mirror->state == MIRROR_BEHIND)) {
        state->lagged_mono_ns = model->mono_ns;
    } else if (mirror == NULL || mirror->state == MIRROR_LAST_KNOWN ||
               model_age(model, state->lagged_mono_ns) >= LAGGED_HOLD_NS) {
        state->lagged_mono_ns = 0;
    }
}

/* False if the stream has nothing to lose any more. Its keys stay, and so does its place in a list. */
static bool measure(const struct model *model, const struct evaluation *evaluation, uint32_t stream,
                    const struct mirror_row *mirror, struct loss_view *loss, int64_t *lag)
{
    struct stream_fate fate;
    int64_t lag_ns = 0;
    bool is_at_least = false;

    if (mirror != NULL) {
        loss_of_mirror(model, mirror, &evaluation->writes, loss);
        *lag = mirror->state == MIRROR_UNKNOWN ? INT64_MAX
                                               : judge_lag(model, mirror, &lag_ns, &is_at_least);
        return true;
    }
    if (!fate_with_writes(model, stream, &evaluation->failover, &evaluation->writes, &fate) ||
        fate.has_successor) {
        return false;
    }
    *loss = fate.loss;
    *lag = wide_count(fate.action == FATE_SOURCED ? fate.loss.low : fate.msgs);
    return true;
}

static void set_keys(const struct model *model, const struct evaluation *evaluation,
                     uint32_t stream, struct stream_state_row *state)
{
    const struct stream_row *row = &model->streams[stream];
    uint32_t at = stream_main_mirror(model, row, evaluation->standby);
    const struct mirror_row *mirror = at != ROW_NONE ? &model->mirrors[at] : NULL;
    struct loss_view loss = {0};
    int64_t lag = 0;

    note_lag(model, mirror, state);
    bool is_silent = mirror != NULL && mirror->state == MIRROR_LAST_KNOWN;
    unsigned basis = BASIS_KEYED | (state->lagged_mono_ns != 0 ? BASIS_LAGGED : 0) |
                     (is_silent ? BASIS_SILENT : 0);
    if ((!evaluation->are_keys_due && !is_silent && basis == state->key_basis) ||
        !measure(model, evaluation, stream, mirror, &loss, &lag)) {
        return;
    }
    bool is_bounded = loss.is_known && loss.high >= 0;
    /* What a silent origin may still be writing grows forever, and is left out. */
    int64_t high = is_bounded ? wide_minus(loss.high, loss.in_silence) : INT64_MAX;
    int64_t in_flight = wide_later(row->peak_per_s, KEY_SLACK);
    basis |= (loss.is_shared ? BASIS_SHARED : 0) | (is_bounded ? 0 : BASIS_UNBOUNDED);
    bool is_new = basis != state->key_basis;
    state->loss_key = is_new ? high : follow(wide_count(state->loss_key), high, KEY_SLACK);
    state->lag_key = follow(is_new ? 0 : wide_count(state->lag_key), lag, in_flight);
    state->key_basis = (uint8_t)basis;
}

/* ---- all streams ---- */

static void add_rows(struct model *model)
{
    while (model->stream_state_count < model->stream_count &&
           model_make_room(model, (void **)&model->stream_states, model->stream_state_count,
                           &model->stream_state_capacity, sizeof(*model->stream_states))) {
        model->stream_states[model->stream_state_count++] = (struct stream_state_row){0};
    }
}

static void link_promoted_mirrors(struct model *model)
{
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        uint32_t promoted = stream_stand_in(model, row);
        if (promoted < model->stream_state_count && model->streams[promoted].successor == NULL) {
            model->stream_states[promoted].is_successor = row->successor != NULL;
            model->stream_states[promoted].stands_for = i + 1;
        }
    }
}

void stream_states_evaluate(struct model *model)
{
    struct evaluation evaluation = {.failover = fate_as_configured(model),
                                    .standby = model_roles(model).standby,
                                    .are_keys_due =
                                        model->mono_ns % KEYS_EVERY_NS < model->interval_ns};

    loss_writes_index(model, &evaluation.writes);
    add_rows(model);
    for (uint32_t i = 0; i < model->stream_state_count; i++) {
        const struct stream_row *row = &model->streams[i];
        struct stream_state_row *state = &model->stream_states[i];
        bool has_state = stream_has_state(model, row);
        streams_read_ahead(model, i);
        if (!has_state || state->hash != row->hash) {
            *state = (struct stream_state_row){0};
        }
        if (has_state) {
            state->is_successor = false;
            read_life(model, row, state);
            set_keys(model, &evaluation, i, state);
        }
    }
    link_promoted_mirrors(model);
    stream_progress_evaluate(model);
}

/*
 * player.c - seek and step through a recording.
 *
 * How:   the events around the position are decoded on a tape, with a saved copy of the model
 *        before them (arena.h). A distant position is replayed ("folded") from the last snapshot.
 * Rules: the file is untrusted. Positions are counted in frames and events, not by the sequence
 *        numbers and times in them, and each call has a decoding budget.
 * See:   player_part.c; docs/develop/stored-formats.md "Recording"; tests/unit/record/play/test_player.c
 */
#include "farshore/record/player.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "player_impl.h"

#define NEAR_STEP 128 /* a model is saved this many events before the position */
#define NEAR_MOST_BYTES ((size_t)4 << 20) /* a larger model is not copied for that */
#define MODEL_ADDRESSES ((size_t)1 << (sizeof(void *) > 4 ? 30 : 28))
#define LIMIT_TIMES 4 /* a file may raise our limits by this factor */

static const struct aim aim_end = {.by = AIM_END, .frame = SIZE_MAX};

bool aim_is_beyond(const struct aim *aim, const struct event *event, size_t frame, uint64_t count)
{
    return (aim->by == AIM_MONO && event->mono_ns > aim->mono_ns) ||
           (aim->by == AIM_SEQ && event->seq > aim->seq) ||
           (aim->by == AIM_COUNT && frame == aim->frame && count > aim->count);
}

/* ---- on the tape ---- */

static const struct event *current_event(const struct player *player)
{
    return &player->tape->events[player->at - 1];
}

/* Rewind the model to the state after the tape's first `at` events. */
static void go_back(struct player *player, size_t at)
{
    bool is_near = player->near_at > 0 && player->near_at <= at;
    arena_restore(&player->memory, is_near ? &player->near : &player->base);
    player->at = is_near ? player->near_at : 0;
    while (player->at < at) {
        player_apply(player);
        if (player->at + NEAR_STEP == at && !is_near &&
            arena_used(&player->memory) <= NEAR_MOST_BYTES) {
            player->near_at = arena_save(&player->memory, &player->near) ? player->at : 0;
        }
    }
}

static bool is_beyond(const struct player *player, const struct aim *aim, size_t index)
{
    return aim_is_beyond(aim, &player->tape->events[index], player->frame,
                         player->first_index + index + 1);
}

/* Move to the aim if it is on the current tape. */
static bool go_on_tape(struct player *player, const struct aim *aim)
{
    const struct tape *tape = player->tape;
    if (is_beyond(player, aim, 0) || !is_beyond(player, aim, tape->count - 1) ||
        player->base.count == 0) {
        return false;
    }
    if (is_beyond(player, aim, player->at - 1)) {
        size_t at = player->at - 1;
        while (is_beyond(player, aim, at - 1)) {
            at--;
        }
        go_back(player, at);
    }
    while (!is_beyond(player, aim, player->at)) {
        player_apply(player);
    }
    return true;
}

/* ---- farther ---- */

/* Advance to the aim, which must not be before the position. */
static enum fs_status fold(struct player *player, const struct aim *aim, struct err *err)
{
    enum fs_status status = ST_OK;
    while (status == ST_OK) {
        while (player->at < player->tape->count && !is_beyond(player, aim, player->at)) {
            player_apply(player);
        }
        status = player->at == player->tape->count ? part_next(player, aim, err) : ST_END;
    }
    return status == ST_END ? ST_OK : status;
}

/* Replay from the nearest mark or snapshot. An aim before all events gives the first event. */
static enum fs_status fold_from_snapshot(struct player *player, const struct aim *aim,
                                         struct err *err)
{
    struct aim part = *aim;
    enum fs_status status = ST_END;
    size_t entry = 0;
    do {
        entry = mark_pass(player, part.frame);
        status = part_enter(player, entry, false, &part, err);
        part.frame = entry > 0 ? entry - 1 : 0;
    } while (status == ST_END && entry > 0);
    if (status == ST_END) {
        status = part_enter(player, 0, false, &aim_end, err);
        TRY(status);
        player_apply(player);
        return ST_OK;
    }
    TRY(status);
    return fold(player, aim, err);
}

/* True if the aim is ahead, with no snapshot in between. */
static bool is_ahead(const struct player *player, const struct aim *aim)
{
    return player->frame <= aim->frame && part_entry(player, aim->frame) <= player->frame &&
           !is_beyond(player, aim, player->at - 1);
}

static enum fs_status go_to(struct player *player, const struct aim *aim, struct err *err)
{
    uint64_t parts = player->parts;
    size_t at = player->at;
    player->text_left = PLAYER_TEXT_BYTES;
    player->missing = 0;
    if (go_on_tape(player, aim)) {
        return ST_OK;
    }
    enum fs_status status =
        is_ahead(player, aim) ? fold(player, aim, err) : fold_from_snapshot(player, aim, err);
    if (status != ST_OK && player->parts == parts) {
        go_back(player, at); /* restore the position */
    } else if (player->at == 0) {
        player_apply(player);
    }
    return status;
}

enum fs_status player_next(struct player *player, const struct event **event, struct err *err)
{
    uint64_t seq = current_event(player)->seq;
    player->text_left = PLAYER_TEXT_BYTES;
    enum fs_status status =
        player->at == player->tape->count ? part_next(player, &aim_end, err) : ST_OK;
    if (status == ST_OK || player->at == 0) {
        player_apply(player);
        player->missing =
            current_event(player)->seq > seq ? current_event(player)->seq - seq - 1 : 0;
    }
    if (event != NULL) {
        *event = current_event(player);
    }
    return status;
}

enum fs_status player_prev(struct player *player, struct err *err)
{
    struct aim aim = {
        .by = AIM_COUNT, .count = player->first_index + player->at - 1, .frame = player->frame};
    if (aim.count == 0) {
        if (player->frame <= player->first_frame) {
            return ST_END;
        }
        aim = (struct aim){.by = AIM_END, .frame = player->frame - 1};
        player->text_left = PLAYER_TEXT_BYTES;
        if (mark_step_over(player)) {
            player->missing = 0;
            return ST_OK;
        }
    }
    uint64_t parts = player->parts;
    enum fs_status status = go_to(player, &aim, err);
    if (player->parts == parts) {
        mark_look_back(player); /* the step was cheap, so there is time to prefetch */
    }
    return status;
}

enum fs_status player_seek(struct player *player, int64_t mono_ns, struct err *err)
{
    struct aim aim = {
        .by = AIM_MONO, .mono_ns = mono_ns, .frame = recording_find(player->recording, mono_ns)};
    return go_to(player, &aim, err);
}

static size_t frame_of_seq(const struct recording *recording, uint64_t seq)
{
    size_t low = 0;
    size_t high = recording->count;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (recording->slots[middle].frame.first_seq <= seq) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return low;
}

enum fs_status player_seek_seq(struct player *player, uint64_t seq, struct err *err)
{
    struct aim aim = {.by = AIM_SEQ, .seq = seq, .frame = frame_of_seq(player->recording, seq)};
    return go_to(player, &aim, err);
}

enum fs_status player_follow(struct player *player, struct err *err)
{
    return recording_follow(player->recording, 0, NULL, err);
}

/* ---- where ---- */

const struct model *player_model(const struct player *player)
{
    return player->model;
}

const struct event *player_event(const struct player *player)
{
    return current_event(player);
}

const struct recording *player_recording(const struct player *player)
{
    return player->recording;
}

uint64_t player_lines_before(const struct player *player)
{
    return player->lines_before;
}

bool player_is_foreign(const struct player *player)
{
    return player->is_foreign;
}

struct player_place player_place(const struct player *player)
{
    const struct event *event = current_event(player);
    return (struct player_place){.seq = event->seq,
                                 .mono_ns = event->mono_ns,
                                 .at_ns = event->at_ns,
                                 .missing = player->missing};
}

struct player_place player_first(const struct player *player)
{
    return player->first;
}

struct player_place player_last(const struct player *player)
{
    const struct recording *recording = player->recording;
    const struct recording_frame *frame = &recording->slots[recording->count - 1].frame;
    return (struct player_place){
        .seq = frame->last_seq, .mono_ns = frame->last_mono_ns, .at_ns = frame->last_at_ns};
}

/* ---- opening, closing, and finding a wall-clock time ---- */

static void read_limit(const char *text, const char *key, uint32_t *limit)
{
    uint64_t recorded = json_u64(json_span_text(text), key);
    uint64_t most = (uint64_t)*limit * LIMIT_TIMES;
    if (recorded > 0) {
        *limit = (uint32_t)(recorded < most ? recorded : most);
    }
}

/* The limits that the recorded model had: another would drop other rows. */
static struct model_limits read_limits(const char *text)
{
    struct model_limits limits = MODEL_LIMITS_DEFAULT;
    read_limit(text, "regions", &limits.regions);
    read_limit(text, "servers", &limits.servers);
    read_limit(text, "streams", &limits.streams);
    read_limit(text, "mirrors", &limits.mirrors);
    read_limit(text, "log_lines", &limits.log_lines);
    return limits;
}

static enum fs_status set_up(struct player *player, struct err *err)
{
    const struct recording *recording = player->recording;
    const struct aim aim = {.by = AIM_END, .frame = SIZE_MAX};
    bool has_tapes = tape_init(&player->tapes[0]) && tape_init(&player->tapes[1]);
    player->tape = &player->tapes[0];
    player->spare = &player->tapes[1];
    player->limits = read_limits(recording->head.limits);
    if (!has_tapes || !arena_init(&player->memory, MODEL_ADDRESSES)) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    part_forget(player);
    player->text_left = PLAYER_TEXT_BYTES;
    enum fs_status status = part_enter(player, 0, false, &aim, err);
    if (status == ST_END) {
        return recording->slots[recording->count - 1].frame.is_open &&
                       recording_is_written(recording)
                   ? err_set(err, ST_AGAIN, "the recording has just started and has no events yet")
                   : err_set(err, ST_CORRUPT, "the recording has no readable events");
    }
    return status;
}

enum fs_status player_open(const char *path, struct player **out, struct err *err)
{
    struct err reason = {.status = ST_OK};
    struct recording *recording = NULL;
    *out = NULL;
    TRY(recording_open(path, &recording, err));
    struct player *player = calloc(1, sizeof(*player));
    if (player == NULL) {
        recording_close(recording);
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    player->recording = recording;
    player->entered = player->looked_back = NO_SLOT;
    enum fs_status status = set_up(player, &reason);
    if (status != ST_OK) {
        player_close(player);
        return err_set(err, status, "%s: %s", path, reason.text);
    }
    player_apply(player);
    player->first = player_place(player);
    if (player->first.at_ns == recording->slots[0].frame.first_at_ns) {
        player->first.at_ns = recording_first_at_ns(recording);
    }
    player->first_frame = player->frame;
    *out = player;
    return ST_OK;
}

void player_close(struct player *player)
{
    if (player == NULL) {
        return;
    }
    recording_close(player->recording);
    tape_destroy(&player->tapes[0]);
    tape_destroy(&player->tapes[1]);
    arena_copy_destroy(&player->base);
    arena_copy_destroy(&player->near);
    arena_copy_destroy(&player->before);
    mark_destroy(player);
    arena_destroy(&player->memory);
    free(player);
}

/* ---- wall clocks ---- */

struct search {
    int64_t at_ns;
    int64_t mono_ns; /* of the last event at or before it */
};

static bool search_event(void *context, const struct event *event)
{
    struct search *search = context;
    if (event->at_ns > search->at_ns) {
        return false;
    }
    search->mono_ns = event->mono_ns;
    return true;
}

int64_t player_mono_of(struct player *player, int64_t at_ns)
{
    struct recording *recording = player->recording;
    size_t index = 0;
    /* Find the first frame that reaches the time; the clock may go back between frames. */
    while (index + 1 < recording->count && recording->slots[index].frame.last_at_ns < at_ns &&
           recording->slots[index + 1].frame.first_at_ns <= at_ns) {
        index++;
    }
    const struct recording_frame *frame = &recording->slots[index].frame;
    if (index == 0 && recording_first_at_ns(recording) != frame->first_at_ns) {
        return wide_later(
            frame->first_mono_ns,
            wide_minus(frame->last_mono_ns, wide_count(wide_minus(frame->last_at_ns, at_ns))));
    }
    struct search search = {at_ns, frame->first_mono_ns};
    const struct recording_handler handler = {.context = &search, .on_event = search_event};
    (void)reading_begin(recording, &recording->cursor, index, &handler, NULL);
    return search.mono_ns;
}

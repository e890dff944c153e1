/*
 * player_mark.c - checkpoints at the start of frames.
 *
 * Why:   stepping back into a frame without a snapshot would replay up to five minutes of events.
 * How:   while playing, the model and the delta cache are saved at each frame start (arena.h). The
 *        newest copies are retained, up to MARKS_BYTES.
 * See:   player_part.c
 */
#include "player_impl.h"

static size_t bytes_of(const struct mark *mark)
{
    return mark->model.capacity + mark->lines.capacity;
}

static void drop(struct mark *mark)
{
    arena_copy_destroy(&mark->model);
    arena_copy_destroy(&mark->lines);
}

/* True if the reader has just finished the previous frame, so its delta cache is valid. */
static bool is_before(const struct recording *recording, size_t frame)
{
    const struct cursor *cursor = &recording->cursor;
    return frame > 0 && cursor->slot == frame - 1 && cursor->reader.is_whole &&
           !cursor->reader.is_stopped;
}

void mark_prepare(struct player *player, size_t frame)
{
    const struct recording *recording = player->recording;
    player->lines.count = 0;
    if (!recording->slots[frame].frame.has_snapshot && is_before(recording, frame)) {
        (void)arena_save(&recording->cursor.reader.memory, &player->lines);
    }
}

static struct mark *find(struct player *player, size_t least, size_t most)
{
    struct mark *found = NULL;
    for (size_t i = 0; i < MARKS; i++) {
        struct mark *mark = &player->marks[i];
        if (mark->model.count > 0 && mark->frame >= least && mark->frame <= most &&
            (found == NULL || mark->frame > found->frame)) {
            found = mark;
        }
    }
    return found;
}

void mark_keep(struct player *player, size_t frame)
{
    bool has_snapshot = player->recording->slots[frame].frame.has_snapshot;
    struct mark *mark = &player->marks[player->mark_next];
    size_t bytes = arena_used(&player->memory) + player->lines.count;
    if (find(player, frame, frame) != NULL || (player->lines.count == 0 && !has_snapshot) ||
        bytes > MARKS_BYTES / 4) {
        return;
    }
    drop(mark);
    for (size_t i = 0; i < MARKS; i++) {
        bytes += bytes_of(&player->marks[i]);
    }
    for (size_t i = 1; i < MARKS && bytes > MARKS_BYTES; i++) {
        struct mark *old = &player->marks[(player->mark_next + i) % MARKS];
        bytes -= bytes_of(old);
        drop(old);
    }
    mark->frame = frame;
    if (arena_save(&player->memory, &mark->model)) {
        mark->lines = player->lines;
        player->lines = (struct arena_copy){.bytes = NULL};
        player->mark_next = (player->mark_next + 1) % MARKS;
    }
}

size_t mark_enter(struct player *player, size_t frame)
{
    struct cursor *cursor = &player->recording->cursor;
    size_t entry = part_entry(player, frame);
    const struct mark *mark = find(player, entry, frame);
    player->entered = NO_SLOT;
    if (mark == NULL) {
        part_forget(player);
        return entry;
    }
    arena_restore(&player->memory, &mark->model);
    player->entered = mark->frame;
    if (mark->lines.count > 0) {
        arena_restore(&cursor->reader.memory, &mark->lines);
        cursor->slot = mark->frame - 1;
        cursor->reader.is_whole = true;
        cursor->reader.is_stopped = false;
    }
    return mark->frame;
}

size_t mark_pass(struct player *player, size_t frame)
{
    size_t at = mark_enter(player, frame);
    while (at < frame && player->text_left >= 0) {
        if (!part_pass(player, at, false)) {
            return mark_enter(player, frame); /* the caller handles the damage */
        }
        at++;
        mark_prepare(player, at);
        mark_keep(player, at);
    }
    return at;
}

bool mark_step_over(struct player *player)
{
    const struct recording *recording = player->recording;
    size_t frame = player->frame - 1;
    const struct aim aim = {.by = AIM_END, .frame = frame};
    if (recording->slots[player->frame].frame.has_snapshot || player->base.count == 0 ||
        find(player, frame, frame) == NULL) {
        return false;
    }
    uint64_t parts = player->parts;
    struct arena_copy end = player->base;
    player->base = (struct arena_copy){.bytes = NULL};
    (void)mark_enter(player, frame);
    (void)part_enter(player, frame, false, &aim, NULL);
    if (player->parts == parts) {
        arena_copy_destroy(&player->base);
        player->base = end;
        arena_restore(&player->memory, &player->base);
        player->at = 0;
        player_apply(player);
        return false;
    }
    bool is_whole = !player->has_more && !player->is_broken && player->base.count > 0;
    if (is_whole) {
        arena_restore(&player->memory, &end);
        player->at = player->tape->count;
    } else {
        player_apply(player);
    }
    arena_copy_destroy(&end);
    return is_whole;
}

void mark_look_back(struct player *player)
{
    const struct recording *recording = player->recording;
    size_t frame = player->frame;
    if (frame <= player->first_frame || !recording->slots[frame].frame.has_snapshot ||
        player->looked_back == frame) {
        return;
    }
    const struct mark *mark = find(player, part_entry(player, frame - 1), frame - 1);
    if ((mark != NULL && mark->frame == frame - 1) || !arena_save(&player->memory, &player->here)) {
        player->looked_back = frame;
        return;
    }
    /* A little at a time: first the snapshot alone, then a frame. */
    size_t from = mark_enter(player, frame - 1);
    size_t to = mark == NULL ? from : from + 1;
    bool is_good = part_pass(player, from, mark == NULL);
    if (is_good) {
        mark_prepare(player, to);
        mark_keep(player, to);
    }
    is_good = is_good && find(player, to, to) != NULL;
    player->looked_back = is_good ? NO_SLOT : frame;
    player->entered = NO_SLOT;
    arena_restore(&player->memory, &player->here);
}

void mark_destroy(struct player *player)
{
    for (size_t i = 0; i < MARKS; i++) {
        drop(&player->marks[i]);
    }
    arena_copy_destroy(&player->lines);
    arena_copy_destroy(&player->here);
}

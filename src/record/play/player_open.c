/*
 * player_open.c - a player's life, and where a wall clock's time lies.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/core/json_decode.h"
#include "player_impl.h"

#define MODEL_ADDRESSES ((size_t)1 << (sizeof(void *) > 4 ? 30 : 28))
#define LIMIT_TIMES 4 /* a file's limits against our own */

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
        return recording->slots[recording->count - 1].frame.is_open
                   ? err_set(err, ST_AGAIN, "it has just begun and holds no event yet")
                   : err_set(err, ST_CORRUPT, "none of its events can be read");
    }
    return status;
}

enum fs_status player_open(const char *path, struct player **out, struct err *err)
{
    struct err reason = {.status = ST_OK};
    struct recording *recording = NULL;
    *out = NULL;
    enum fs_status status = recording_open(path, &recording, err);
    if (status != ST_OK) {
        return status;
    }
    struct player *player = calloc(1, sizeof(*player));
    if (player == NULL) {
        recording_close(recording);
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    player->recording = recording;
    player->entered = player->looked_back = NO_SLOT;
    status = set_up(player, &reason);
    if (status != ST_OK) {
        player_close(player);
        return err_set(err, status, "%s: %s", path, reason.text);
    }
    player_apply(player);
    player->first = player_place(player);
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
    /* The first frame in which the clock came there; times may go back from one to the next. */
    while (index + 1 < recording->count && recording->slots[index].frame.last_at_ns < at_ns &&
           recording->slots[index + 1].frame.first_at_ns <= at_ns) {
        index++;
    }
    const struct recording_frame *frame = &recording->slots[index].frame;
    struct search search = {at_ns, frame->first_mono_ns};
    const struct recording_handler handler = {.context = &search, .on_event = search_event};
    (void)reading_begin(recording, &recording->cursor, index, &handler, NULL);
    return search.mono_ns;
}

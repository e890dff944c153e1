/*
 * replay_find.c - search the change log of a recording for a text.
 *
 * How:   a second player replays the file, a few milliseconds per call, and compares each new log
 *        line. It starts at the current position and wraps around.
 * Rules: the position does not move until a line is chosen. Results remain after the search ends.
 * See:   replay_state.h
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view.h"
#include "farshore/replay/replay_state.h"

#define BUDGET_NS (15 * NS_PER_MS)
#define TEXT_BYTES 128

struct replay_find {
    struct player *player;
    char text[TEXT_BYTES];
    uint64_t begin_seq; /* where it began; it ends there */
    bool has_wrapped;   /* it has wrapped around */
};

/* Ignores ASCII case. */
static bool contains(const char *text, const char *part)
{
    return strcasestr(text, part) != NULL;
}

enum fs_status replay_find_begin(struct replay *replay, const char *text, struct err *err)
{
    struct replay_find *find = calloc(1, sizeof(*find));
    enum fs_status status;

    replay_find_end(replay);
    if (find == NULL) {
        return err_no_memory(err);
    }
    status = player_open(replay->path, &find->player, err);
    if (status == ST_OK) {
        find->begin_seq = player_place(replay->player).seq;
        status = player_seek_seq(find->player, find->begin_seq, err);
    }
    if (status != ST_OK) {
        player_close(find->player);
        free(find);
        return status;
    }
    text_copy(find->text, sizeof(find->text), text);
    replay->find = find;
    replay_list_clear(&replay->list);
    (void)snprintf(replay->list.title, sizeof(replay->list.title), "FOUND \"%.80s\"", find->text);
    replay->is_list_open = true;
    return ST_OK;
}

void replay_find_end(struct replay *replay)
{
    if (replay->find != NULL) {
        player_close(replay->find->player);
        free(replay->find);
        replay->find = NULL;
        replay->list.progress[0] = '\0';
    }
}

/* Compare the log lines of the last event. False when the list is full. */
static bool take_lines(struct replay *replay, struct replay_find *find)
{
    const struct model *model = player_model(find->player);
    uint64_t fresh = view_changes_after(model, player_lines_before(find->player));
    bool has_room = true;
    struct change_view change;

    for (uint64_t i = fresh; i > 0 && has_room; i--) {
        view_change(model, (size_t)i - 1, &change);
        if (contains(change.text, find->text)) {
            has_room = replay_list_add(&replay->list, change.at_ns, player_place(find->player).seq,
                                       change.severity, "%s", change.text);
        }
    }
    return has_room;
}

/* False when all was searched. */
static bool advance_search(struct replay_find *find)
{
    if (find->has_wrapped && player_place(find->player).seq >= find->begin_seq) {
        return false;
    }
    if (player_next(find->player, NULL, NULL) == ST_OK) {
        return true;
    }
    if (find->has_wrapped ||
        player_seek_seq(find->player, player_first(find->player).seq, NULL) != ST_OK) {
        return false;
    }
    find->has_wrapped = true;
    return true;
}

bool replay_find_run(struct replay *replay)
{
    struct replay_find *find = replay->find;
    int64_t until_ns = clock_mono_ns() + BUDGET_NS;
    bool is_going = true;
    char clock[DURATION_TEXT_BYTES];

    while (is_going && clock_mono_ns() < until_ns) {
        for (int i = 0; i < 256 && is_going; i++) {
            is_going = advance_search(find) && take_lines(replay, find);
        }
    }
    if (!is_going) {
        replay_find_end(replay);
        return true;
    }
    (void)time_print_clock(clock, player_place(find->player).at_ns);
    (void)snprintf(replay->list.progress, sizeof(replay->list.progress),
                   "searching at %s, %zu found; ESC stops", clock, replay->list.count);
    return true;
}

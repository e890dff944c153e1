/*
 * replay_find.c - search a recording for a text.
 *
 * Why:   "when was it that the leader moved?" is asked of a day, and answered by the line that the
 *        console's log showed then.
 * How:   a player of its own folds the file, some milliseconds a call, and compares each line that its
 *        log takes: from the place on, then from the beginning up to it.
 * Rules: the place does not move before a line is chosen. What was found stays when the search ends.
 * See:   replay_impl.h
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/view.h"
#include "replay_impl.h"

#define BUDGET_NS (15 * NS_PER_MS)
#define TEXT_BYTES 128

struct replay_find {
    struct player *player;
    char text[TEXT_BYTES];
    uint64_t begin_seq; /* where it began; it ends there */
    uint64_t lines;     /* of the log that were compared */
    bool is_again;      /* from the beginning on */
};

/* ASCII letters of any case. */
static bool holds(const char *text, const char *part)
{
    return strcasestr(text, part) != NULL;
}

enum fs_status replay_find_begin(struct replay *replay, const char *text, struct err *err)
{
    struct replay_find *find = calloc(1, sizeof(*find));
    enum fs_status status;

    replay_find_end(replay);
    if (find == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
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
    find->lines = model_lines(player_model(find->player));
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

/* The lines that the log took since the last look. False when the list is full. */
static bool take_lines(struct replay *replay, struct replay_find *find)
{
    const struct model *model = player_model(find->player);
    uint64_t lines = model_lines(model);
    uint64_t fresh = lines > find->lines ? lines - find->lines : 0;
    bool has_room = true;
    struct change_view change;

    fresh = fresh > view_changes(model) ? view_changes(model) : fresh;
    for (uint64_t i = fresh; i > 0 && has_room; i--) {
        view_change(model, (size_t)i - 1, &change);
        if (holds(change.text, find->text)) {
            has_room = replay_list_add(&replay->list, change.at_ns, player_place(find->player).seq,
                                       change.severity, "%s", change.text);
        }
    }
    find->lines = lines;
    return has_room;
}

/* False when all was searched. */
static bool go_on(struct replay_find *find)
{
    if (find->is_again && player_place(find->player).seq >= find->begin_seq) {
        return false;
    }
    if (player_next(find->player, NULL, NULL) == ST_OK) {
        return true;
    }
    if (find->is_again ||
        player_seek_seq(find->player, player_first(find->player).seq, NULL) != ST_OK) {
        return false;
    }
    find->is_again = true;
    find->lines = model_lines(player_model(find->player));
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
            is_going = go_on(find) && (model_lines(player_model(find->player)) == find->lines ||
                                       take_lines(replay, find));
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

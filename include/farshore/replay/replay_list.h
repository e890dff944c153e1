/*
 * replay_list.h - a growing list of lines, for search results and differences.
 */
#ifndef FARSHORE_REPLAY_REPLAY_LIST_H
#define FARSHORE_REPLAY_REPLAY_LIST_H

#include "farshore/ui/replay_view.h"

#define REPLAY_LIST_LINES 1000

struct replay_list {
    struct ui_replay_line *lines; /* each text is owned */
    size_t count, capacity;
    char title[128], progress[128];
};

/* Zero-initialise before use. Also takes title and progress away. */
void replay_list_clear(struct replay_list *list);
void replay_list_destroy(struct replay_list *list);

/*
 * Append a line; its text is copied.
 *
 * at_ns, seq  as in struct ui_replay_line; 0 none.
 * Returns     false when there are REPLAY_LIST_LINES, or no memory.
 */
bool replay_list_add(struct replay_list *list, int64_t at_ns, uint64_t seq, enum severity severity,
                     const char *format, ...) __attribute__((format(printf, 5, 6)));

/* As ui_set_replay() takes it; lives until the list changes. */
struct ui_replay_list replay_list_view(const struct replay_list *list);

#endif

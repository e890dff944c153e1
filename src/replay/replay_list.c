/*
 * replay_list.c - a growing list of lines, for search results and differences.
 */
#include "farshore/replay/replay_list.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_BYTES 512

void replay_list_clear(struct replay_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free((char *)(uintptr_t)list->lines[i].text);
    }
    list->count = 0;
    list->title[0] = list->progress[0] = '\0';
}

void replay_list_destroy(struct replay_list *list)
{
    replay_list_clear(list);
    free(list->lines);
    *list = (struct replay_list){.count = 0};
}

static bool reserve_line(struct replay_list *list)
{
    size_t capacity = list->capacity == 0 ? 32 : list->capacity * 2;
    struct ui_replay_line *lines;

    if (list->count < list->capacity) {
        return true;
    }
    lines = realloc(list->lines, capacity * sizeof(*lines));
    if (lines == NULL) {
        return false;
    }
    list->lines = lines;
    list->capacity = capacity;
    return true;
}

bool replay_list_add(struct replay_list *list, int64_t at_ns, uint64_t seq, enum severity severity,
                     const char *format, ...)
{
    char text[LINE_BYTES];
    char *copy;
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    copy = list->count < REPLAY_LIST_LINES && reserve_line(list) ? strdup(text) : NULL;
    if (copy == NULL) {
        return false;
    }
    list->lines[list->count++] =
        (struct ui_replay_line){.at_ns = at_ns, .seq = seq, .severity = severity, .text = copy};
    return true;
}

struct ui_replay_list replay_list_view(const struct replay_list *list)
{
    return (struct ui_replay_list){.title = list->title,
                                   .progress = list->progress[0] == '\0' ? NULL : list->progress,
                                   .lines = list->lines,
                                   .count = list->count};
}

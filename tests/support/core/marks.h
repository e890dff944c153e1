/*
 * marks.h - compare the marks of notable streams with a pass over all rows.
 *
 * Alarms and advice read only the marked rows, so the worlds check this after every event of every test.
 */
#ifndef FARSHORE_TESTS_CORE_MARKS_H
#define FARSHORE_TESTS_CORE_MARKS_H

#include "core/model/model_impl.h"
#include "farshore/base/assert.h"

#define MARKS_CHECKED_MOST 200 /* streams; with more, the pass for each event would take too long */

static inline void assert_notable_streams_are_marked(const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count && model->stream_count <= MARKS_CHECKED_MOST;
         i++) {
        FS_ASSERT(!stream_is_notable(&model->streams[i]) || stream_next_marked(model, i) == i);
    }
}

#endif

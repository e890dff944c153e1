/*
 * observer_objects.h - decide when an observer runs `farshore setup --erase-replaced`, and log the result.
 *
 * Thread: one at a time. Times are monotonic.
 */
#ifndef FARSHORE_CONSOLE_OBSERVER_OBJECTS_H
#define FARSHORE_CONSOLE_OBSERVER_OBJECTS_H

#include "farshore/base/err.h"
#include "farshore/core/views/view_copies.h"
#include "observer_mirror.h"

struct observer_objects {
    void (*note)(void *context, enum severity severity, const char *text);
    void *context;
    struct surplus_view seen;         /* by the last child; its bytes are the fewest since then */
    int64_t ended_ns;                 /* of the last child */
    int64_t next_note_ns;             /* until then, what is erased is only journaled */
    char problem[2 * ERR_TEXT_BYTES]; /* the last one, which is not logged again */
    struct strbuf output;             /* of the child */
    int exit_status;                  /* -1: it did not exit by itself */
};

/* note() gets each line for the log. */
void observer_objects_begin(struct observer_objects *self,
                            void (*note)(void *context, enum severity severity, const char *text),
                            void *context);
void observer_objects_end(struct observer_objects *self);

/* Call it every second. After true, which needs may_start, call run() and then finish(). */
bool observer_objects_is_due(struct observer_objects *self, const struct surplus_view *surplus,
                             int64_t now_ns, bool may_start);

/* It blocks, so it must not be called on an event loop. */
void observer_objects_run(struct observer_objects *self, const char *config_path);
void observer_objects_finish(struct observer_objects *self, int64_t now_ns);

#endif

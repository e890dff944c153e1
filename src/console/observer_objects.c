/*
 * observer_objects.c - decide when an observer erases replaced objects from the mirrors of object stores.
 *
 * How:   the model shows by how much those mirrors exceed their origins. A surplus that has grown much starts a
 *        child at once, and any other change once a minute. What a child must leave, such as the objects of a
 *        purged origin, is no growth.
 * See:   observer_objects.h; setup/setup_erase.c; tests/unit/console/test_observer_objects.c
 */
#include "observer_objects.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

#define LEAST_GROWTH_BYTES (INT64_C(1) << 20)
#define GROWTH_PART 8     /* of the origins' bytes */
#define PAUSE_NS NS_PER_S /* a run that waits for the lock gets it in this time */
#define PAUSE_FOR_MESSAGE_NS (100 * NS_PER_US) /* a child reads all metadata of those mirrors */
#define SLOW_PAUSE_NS NS_PER_MINUTE
#define NOTE_PAUSE_NS (10 * NS_PER_MINUTE)
#define EXIT_HAS_MORE 1
#define ERASED "erased "

void observer_objects_begin(struct observer_objects *self,
                            void (*note)(void *context, enum severity severity, const char *text),
                            void *context)
{
    *self = (struct observer_objects){.note = note, .context = context, .ended_ns = INT64_MIN};
    strbuf_init(&self->output, alloc_heap());
}

void observer_objects_end(struct observer_objects *self)
{
    strbuf_destroy(&self->output);
}

bool observer_objects_is_due(struct observer_objects *self, const struct surplus_view *surplus,
                             int64_t now_ns, bool may_start)
{
    struct surplus_view *seen = &self->seen;
    seen->bytes = wide_least(seen->bytes, surplus->bytes);
    bool is_urgent = self->exit_status == EXIT_HAS_MORE ||
                     surplus->bytes - seen->bytes >=
                         wide_later(LEAST_GROWTH_BYTES, surplus->origin_bytes / GROWTH_PART);
    int64_t pause_ns = wide_add(wide_scale(seen->messages, PAUSE_FOR_MESSAGE_NS, 1),
                                wide_add(wide_scale(seen->streams, OBSERVER_STREAM_PAUSE_NS, 1),
                                         is_urgent ? PAUSE_NS : SLOW_PAUSE_NS));
    bool is_due = may_start && surplus->digest != 0 &&
                  (surplus->digest != seen->digest || self->exit_status != 0) &&
                  now_ns >= wide_add(self->ended_ns, pause_ns);
    *seen = is_due ? *surplus : *seen;
    return is_due;
}

void observer_objects_run(struct observer_objects *self, const char *config_path)
{
    self->exit_status = observer_run_setup(config_path, "--erase-replaced", NULL, &self->output);
}

void observer_objects_finish(struct observer_objects *self, int64_t now_ns)
{
    char line[sizeof(self->problem)], problem[sizeof(self->problem)] = "";
    for (const char *at = self->output.text; *at != '\0';) {
        size_t length = strcspn(at, "\n");
        (void)text_clean(line, sizeof(line), at, length);
        at += length + strspn(at + length, "\n");
        if (strncmp(line, ERASED, strlen(ERASED)) != 0) {
            if (problem[0] == '\0') {
                text_copy(problem, sizeof(problem), line);
            }
        } else if (now_ns >= self->next_note_ns) {
            self->note(self->context, SEV_INFO, line);
            self->next_note_ns = now_ns + NOTE_PAUSE_NS;
        }
    }
    if (problem[0] != '\0' && strcmp(problem, self->problem) != 0) {
        self->note(self->context, SEV_WARN, problem);
    }
    text_copy(self->problem, sizeof(self->problem), problem);
    self->ended_ns = now_ns;
}

/*
 * run_skips.c - the streams that an operator has skipped in the console's form of a stopped run.
 *
 * Why:   if a second skip replaced the first, a run with two failing streams could never get past both.
 * See:   forms_stopped.c; tests/unit/console/forms/test_run_skips.c
 */
#include "run_skips.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

static void add(struct run_skips *skips, const char *stream)
{
    for (size_t i = 0; i < skips->count; i++) {
        if (strcmp(skips->streams[i], stream) == 0) {
            return;
        }
    }
    if (skips->count < OPTIONS_LIST) {
        text_copy(skips->streams[skips->count++], STREAM_REF_BYTES, stream);
    }
}

void run_skips_choose(struct run_skips *skips, const char *run, enum run_key key,
                      const char *stream, struct option_list *out)
{
    if (key == RUN_KEY_CONTINUE || strcmp(skips->run, run) != 0) {
        text_copy(skips->run, sizeof(skips->run), run);
        skips->count = 0;
    }
    out->count = 0;
    if (key == RUN_KEY_SKIP) {
        add(skips, stream);
        for (; out->count < skips->count; out->count++) {
            out->rows[out->count] = skips->streams[out->count];
        }
    }
}

void run_skips_show(const struct run_skips *skips, const char *run, const char *stream,
                    struct ui_form *out)
{
    for (size_t i = 0; i < skips->count && text_equal(skips->run, run); i++) {
        if (strcmp(skips->streams[i], stream) != 0) {
            char text[STREAM_REF_BYTES + 32];
            (void)snprintf(text, sizeof(text), "%s stays skipped", skips->streams[i]);
            ui_form_add(out, SEV_WARN, "SKIP", "", -1, text);
        }
    }
}

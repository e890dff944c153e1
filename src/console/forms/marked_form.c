/*
 * marked_form.c - explain and clear the marks that a plan's form was opened for.
 *
 * Why:   marks that outlive their run would silently limit the next form to streams that have moved.
 * See:   forms_words.c; tests/unit/console/forms/test_marked_form.c
 */
#include "marked_form.h"

#include <stdio.h>
#include <string.h>

#include "farshore/ui/marked.h"
#include "forms_impl.h"

/* The marked streams precede the line feed. Typed streams follow it, and replace them. */
static bool uses_marks(const struct ask *ask)
{
    const char *end = strchr(ask->given, '\n');
    return end != NULL && ask->asked.request.stream_count > 0 &&
           ask->asked.streams[0] < ask->words + (end - ask->given);
}

void marked_form_explain(const struct ask *ask, struct ui_form *form)
{
    size_t count = ask->asked.request.stream_count;
    char text[160];

    if (form->wanted[0] == '\0' && uses_marks(ask)) {
        (void)snprintf(text, sizeof(text),
                       "This form is only about the %zu marked stream%s. ESC on the main screen "
                       "clears the marks.",
                       count, count == 1 ? "" : "s");
        ui_form_add(form, SEV_WARN, "Marks", "", -1, text);
    }
}

void marked_form_release(struct forms *forms)
{
    if (forms->current.live != NULL && uses_marks(&forms->ask)) {
        ui_clear_marks(forms->host.ui);
    }
}

/*
 * forms.h - the forms that the console has, and somebody who types into them.
 */
#ifndef FARSHORE_TEST_FORMS_H
#define FARSHORE_TEST_FORMS_H

#include "farshore/ui/ui.h"

#include "ui/screen/ui_impl.h"
#include "world.h"

#define SENTENCE "failover rg2 2 accept-unknown"
#define KEY_NS INT64_C(90000000) /* between two keys of a person */

/* What the app was asked since the last forms_open_ui(). */
struct reported {
    int cancelled, acted, chosen;
    char text[FORM_TEXT_BYTES];
    enum action danger;
    char words[64];
};
extern struct reported told;
extern struct world world; /* one region of it is dead */

int forms_begin(void **state);
int forms_end(void **state);

struct ui *forms_open_ui(bool is_ascii, bool is_mono, int cols, int rows);
struct ui *forms_open_plan(void); /* with forms_plan() open */

void forms_plan(struct ui_form *form);
void forms_refused(struct ui_form *form);
void forms_arm(struct ui_form *form);
void forms_stopped(struct ui_form *form);

/* All bytes at one moment; time that passes; one character after the other, as a person does. */
void forms_press(struct ui *ui, const char *bytes);
void forms_wait(int64_t ns);
void forms_type(struct ui *ui, const char *text);

#endif

/*
 * marked.c - let the console clear the marks that a run has used.
 *
 * See:   list_keys.c, which sets them
 */
#include "farshore/ui/marked.h"

#include "ui_impl.h"

void ui_clear_marks(struct ui *ui)
{
    marks_clear(&ui->marks);
}

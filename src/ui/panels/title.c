/*
 * title.c - the terminal's title: the worst problem, because only the title of a hidden window is visible.
 */
#include <stdio.h>

#include "farshore/base/text.h"

#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"

void top_title(const struct model *model, char *out, size_t out_bytes)
{
    struct problem_list problems;
    struct session_view session;

    view_session(model, &session);
    view_problems(model, &problems);
    const struct problem *worst = problems.shown > 0 ? &problems.at[0] : NULL;
    const char *context = session.context != NULL ? session.context : "";
    const char *mark = view_regions(model) == 0      ? "?"
                       : worst == NULL               ? "OK"
                       : worst->severity == SEV_CRIT ? "!!"
                       : worst->severity == SEV_WARN ? "!"
                                                     : "?";
    (void)snprintf(out, out_bytes, "%s %s %s", mark, worst != NULL ? worst->brief : "farshore",
                   context);
    (void)text_drop_partial(out);
}

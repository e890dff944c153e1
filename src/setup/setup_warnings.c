/*
 * setup_warnings.c - see setup_warnings.h and include/farshore/core/formats/observer_warning.h.
 */
#include "farshore/setup/setup_warnings.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/observer_warning.h"

struct omitted {
    const struct setup_mirror *first; /* a mirror, if there is one */
    size_t count;
};

static struct omitted find_omitted(const struct setup_state *state, enum observer_warning kind)
{
    struct omitted found = {0};
    for (const struct setup_state *one = state; one != NULL; one = one->far) {
        const struct setup_mirrors *const lists[] = {&one->mirrors, &one->tails};
        for (size_t list = 0; list < ARRAY_COUNT(lists); list++) {
            for (size_t i = 0; i < lists[list]->count; i++) {
                const struct setup_mirror *row = &lists[list]->rows[i];
                if ((kind == WARNING_NO_ROOM ? row->is_too_large : row->needs_opt_in) &&
                    !setup_may_be_empty(state, row) && found.count++ == 0) {
                    found.first = row;
                }
            }
        }
    }
    return found;
}

static void put_omitted(const struct setup_state *state, enum observer_warning kind,
                        struct strbuf *out)
{
    const struct omitted found = find_omitted(state, kind);
    const struct setup_mirror *row = found.first;
    if (row == NULL) {
        return;
    }
    const char *copy = row->tail_of != NULL ? "tail mirror" : "mirror";
    if (kind == WARNING_NO_ROOM) {
        strbuf_printf(out, " the %s of %s/%s does not fit", copy, row->account->name,
                      row->origin->name);
    } else {
        strbuf_printf(out, " the work queue %s/%s is unprotected, without a %s", row->account->name,
                      row->origin->name, copy);
    }
    if (found.count > 1) {
        strbuf_printf(out, " (and %zu more)", found.count - 1);
    }
    strbuf_printf(out, ": %s", row->why + (row->is_too_large ? strlen(SETUP_MISFIT) : 0));
}

static void put_excess(const struct setup_state *state, struct strbuf *out)
{
    while (state != NULL && state->excess[0] == '\0') {
        state = state->far;
    }
    if (state != NULL) {
        strbuf_printf(out, " the mirrors have outgrown their budget: %s", state->excess);
    }
}

void setup_report_warnings(const struct setup_state *state, struct strbuf *out)
{
    for (const struct setup_state *one = state; one != NULL; one = one->far) {
        for (size_t i = 0; i < one->facts.account_count; i++) {
            if (one->facts.accounts[i].list_error[0] != '\0') {
                return;
            }
        }
    }
    for (enum observer_warning kind = 0; kind < AUTO_MIRROR_WARNINGS; kind++) {
        STRBUF_PUT(out, OBSERVER_WARNING_LINE, name_of(&names_observer_warning, kind));
        if (kind == WARNING_OVER_BUDGET) {
            put_excess(state, out);
        } else {
            put_omitted(state, kind, out);
        }
        strbuf_put_char(out, '\n');
    }
}

/*
 * verb.c - look up the descriptor of a verb.
 *
 * See: tests/unit/core/plan/test_verb.c
 */
#include "farshore/core/verb.h"

#include <string.h>

#include "farshore/base/assert.h"

#define HELP_NAME_COLUMNS 10

#define VERB(constant, name) &verb_##name,
static const struct verb *const verbs[VERBS] = {VERB_LIST};

const struct verb *verb_of(enum plan_verb verb)
{
    FS_ASSERT(verb < VERBS);
    return verbs[verb];
}

bool verb_has(enum plan_verb verb, unsigned traits)
{
    return (verb_of(verb)->traits & traits) != 0;
}

bool verb_name_has(const char *name, unsigned traits)
{
    unsigned verb = 0;
    return name != NULL && name_value(&names_plan_verb, name, &verb) &&
           verb_has((enum plan_verb)verb, traits);
}

enum plan_verb verb_with_form(size_t index)
{
    enum plan_verb verb = 0;
    while (verb_of(verb)->form_help == NULL || index-- > 0) {
        verb++;
    }
    return verb;
}

void verb_put_help(struct strbuf *out)
{
    for (enum plan_verb verb = 0; verb < VERBS; verb++) {
        const char *name = name_of(&names_plan_verb, verb);
        if (verbs[verb]->help == NULL) {
            continue;
        }
        strbuf_put(out, "  ");
        strbuf_put(out, name);
        for (size_t column = strlen(name); column < HELP_NAME_COLUMNS; column++) {
            strbuf_put_char(out, ' ');
        }
        strbuf_put_parts(out, (const char *const[]){" ", verbs[verb]->help, "\n", NULL});
    }
}

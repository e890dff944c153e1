/*
 * verb.c - look up the descriptor of a verb.
 *
 * See: tests/unit/core/plan/test_verb.c
 */
#include "farshore/core/plan/verb.h"

#include "farshore/base/assert.h"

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

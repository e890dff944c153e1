/*
 * subject_pattern.c - fill in the placeholders of a declared subject, and match subjects against them.
 *
 * See: tests/unit/core/formats/test_step_subjects.c
 */
#include <string.h>

#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/step_subjects.h"

static const char *value_of(const char *placeholder, const struct subject_names *names)
{
    const struct {
        const char *placeholder, *value;
    } values[] = {
        {"{stream}", names->stream},   {"{expect}", names->expect}, {"{consumer}", names->consumer},
        {"{account}", names->account}, {"{origin}", names->origin}, {"{interim}", names->interim},
        {"{tail}", names->tail},       {"{trial}", names->trial},   {"{source}", names->source},
        {"{refused}", names->refused}, {"{copy}", names->copy}};
    size_t i = 0;
    while (strncmp(placeholder, values[i].placeholder, strlen(values[i].placeholder)) != 0) {
        i++;
        FS_ASSERT(i < ARRAY_COUNT(values));
    }
    return values[i].value;
}

bool step_subject_fill(const char *pattern, const struct subject_names *names,
                       char out[PERMISSION_SUBJECT_BYTES])
{
    out[0] = '\0';
    while (*pattern != '\0') {
        if (*pattern != '{') {
            line_add(out, PERMISSION_SUBJECT_BYTES, (const char[]){*pattern++, '\0'});
            continue;
        }
        const char *value = names != NULL ? value_of(pattern, names) : "*";
        if (value == NULL) {
            return false;
        }
        line_add(out, PERMISSION_SUBJECT_BYTES, value);
        pattern += strcspn(pattern, "}") + 1;
    }
    return true;
}

static bool is_listed(const struct step_subjects *declared, const char *subject)
{
    char pattern[PERMISSION_SUBJECT_BYTES];
    for (const struct step_subject *entry = declared->list; entry->pattern != NULL; entry++) {
        if (strncmp(entry->pattern, subject, strcspn(entry->pattern, "{*>")) == 0 &&
            step_subject_fill(entry->pattern, NULL, pattern) &&
            permission_covers(pattern, subject)) {
            return true;
        }
    }
    return false;
}

bool step_subjects_include(enum plan_kind kind, const char *subject)
{
    const struct step_subjects *declared = step_subjects_of(kind);
    bool publishes = declared->probes || declared->republishes;
    return (publishes && !js_subject_is_of_servers(subject)) || is_listed(declared, subject) ||
           is_listed(&step_subjects_of_planning, subject) ||
           is_listed(&step_subjects_of_watchers, subject);
}

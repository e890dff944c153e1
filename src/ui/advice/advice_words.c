/*
 * advice_words.c - translate the shell commands in advice for the console.
 *
 * Why:   `status` and the console share one text, and an operator at the console should not be sent to a shell.
 * See:   forms_words.c parses the arguments; tests/unit/ui/advice/test_incident_line.c
 */
#include "advice_words.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/ui/action.h"

static void add(char *out, size_t out_bytes, const char *text, size_t length)
{
    size_t used = strlen(out);
    size_t room = out_bytes - used;
    text_copy(out + used, length < room ? length + 1 : room, text);
}

static size_t prefix_length(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? strlen(prefix) : 0;
}

/* Options become words. False if the console has no word for one. */
static bool put_arguments(const char *text, const char *end, char *out, size_t out_bytes)
{
    static const char *const words[][2] = {
        {"--from ", "from "}, {"--streams ", ""}, {"--import ", "import "}};
    while (text < end) {
        size_t i = 0;
        while (i < ARRAY_COUNT(words) && prefix_length(text, words[i][0]) == 0) {
            i++;
        }
        if (i < ARRAY_COUNT(words)) {
            add(out, out_bytes, words[i][1], strlen(words[i][1]));
            text += strlen(words[i][0]);
        } else if (prefix_length(text, "--") > 0) {
            return false;
        } else {
            size_t length = 1 + strcspn(text + 1, " -`");
            add(out, out_bytes, text, length);
            text += length;
        }
    }
    return true;
}

/* If the text starts with a quoted command that the console has, write that and return the quote's length. */
static size_t take_command(const char *text, char *name, size_t name_bytes, char *out,
                           size_t out_bytes)
{
    size_t skip = prefix_length(text, "`farshore plan ") + prefix_length(text, "`farshore run ");
    const char *end = skip > 0 ? strchr(text + skip, '`') : NULL;
    if (end == NULL) {
        return 0;
    }
    size_t length = strcspn(text + skip, " `");
    name[0] = '\0';
    add(name, name_bytes, text + skip, length);
    (void)snprintf(out, out_bytes, ":%s", name);
    return action_by_name(name) != ACTION_NONE &&
                   put_arguments(text + skip + length, end, out, out_bytes)
               ? (size_t)(end - text) + 1
               : 0;
}

bool advice_for_console(const char *text, const char *verb, const char *key, char *out,
                        size_t out_bytes)
{
    bool has_key = false;

    out[0] = '\0';
    while (text[0] != '\0') {
        char name[32];
        char command[256];
        size_t length = take_command(text, name, sizeof(name), command, sizeof(command));
        if (length == 0) {
            length = 1 + strcspn(text + 1, "`");
            add(out, out_bytes, text, length);
        } else if (key != NULL && key[0] != '\0' && text_equal(name, verb)) {
            size_t used = strlen(out);
            if (used >= 4 && strcmp(out + used - 4, "run ") == 0) {
                text_copy(out + used - 4, out_bytes - used + 4, "press ");
            }
            add(out, out_bytes, key, strlen(key));
            has_key = true;
        } else {
            add(out, out_bytes, command, strlen(command));
        }
        text += length;
    }
    return has_key;
}

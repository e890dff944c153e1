/*
 * gate_server_name.c - read one option and one key of a nats-server, so that --name can be left out.
 *
 * Rules: includes and variables of the file itself are not followed. A watcher fences only a server
 *        that has replied under the name, so a wrong one does no harm, and `check` reports it.
 * See:   gate_server_name.h; tests/unit/gate/test_gate_links.c
 */
#include "gate_server_name.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#define KEY "server_name"

const char *gate_find_option(const struct strbuf *args, const char *const *names)
{
    const char *end = args->text + args->length;
    for (const char *arg = args->text; arg < end; arg = strchr(arg, '\0') + 1) {
        const char *word = arg + strspn(arg, "-");
        size_t length = strcspn(word, "=");
        for (const char *const *name = names; word != arg && *name != NULL; name++) {
            if (strlen(*name) == length && memcmp(word, *name, length) == 0 &&
                word + length < end) {
                return word + length + 1;
            }
        }
    }
    return NULL;
}

static const char *find_variable(const struct strbuf *environment, const char *name, size_t length)
{
    const char *end = environment->text + environment->length;
    for (const char *row = environment->text; row < end; row = strchr(row, '\0') + 1) {
        if (strncmp(row, name, length) == 0 && row[length] == '=') {
            return row + length + 1;
        }
    }
    return "";
}

/* Does the key begin a statement, outside a comment? */
static bool is_statement(const char *config, const char *key)
{
    const char *line = key;
    while (line > config && line[-1] != '\n') {
        line--;
    }
    line += strspn(line, " \t");
    return (key == config || strchr(" \t\n\"{,;", key[-1]) != NULL) &&
           memchr(line, '#', (size_t)(key - line)) == NULL && strncmp(line, "//", 2) != 0;
}

bool gate_parse_server_name(const char *config, const struct strbuf *environment, char *out,
                            size_t out_bytes)
{
    out[0] = '\0';
    for (const char *key = strstr(config, KEY); key != NULL; key = strstr(key + 1, KEY)) {
        const char *after = key + strlen(KEY) + (key[strlen(KEY)] == '"');
        const char *value = after + strspn(after, " \t:=");
        if (value == after || !is_statement(config, key)) {
            continue;
        }
        bool is_quoted = *value == '"' || *value == '\'';
        value += is_quoted;
        size_t length = strcspn(value, is_quoted ? "\"'\n" : " \t\r\n,;}");
        if (!is_quoted && *value == '$') {
            value = find_variable(environment, value + 1, length - 1);
            length = strlen(value);
        }
        (void)text_clean(out, out_bytes, value, length); /* the last statement counts */
    }
    return out[0] != '\0';
}

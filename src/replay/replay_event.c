/*
 * replay_event.c - a one-line summary of an event, for the status line.
 *
 * How:   the key fields come first, then the values. Empty texts, zeros and false are omitted.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/events/event_table.h"
#include "farshore/replay/replay_state.h"

#define VALUE_BYTES 96

/* False if the value is omitted. */
static bool value_text(const struct event *event, const struct event_field *field, char *out)
{
    const char *at = (const char *)event + field->offset;
    const char *text = NULL;
    int64_t number = 0;
    unsigned word = 0;
    bool flag = false;

    switch (field->kind) {
    case FIELD_BOOL:
        memcpy(&flag, at, sizeof(flag));
        (void)strcpy(out, "yes");
        return flag;
    case FIELD_I64:
    case FIELD_U64:
        memcpy(&number, at, sizeof(number));
        (void)snprintf(out, VALUE_BYTES, field->kind == FIELD_I64 ? "%lld" : "%llu",
                       (long long)number);
        return number != 0;
    case FIELD_ENUM:
        memcpy(&word, at, sizeof(word));
        text_copy(out, VALUE_BYTES, name_of(field->names, word));
        return true;
    case FIELD_TEXT:
        memcpy(&text, at, sizeof(text));
        text_copy(out, VALUE_BYTES, text);
        return text != NULL && text[0] != '\0';
    }
    return false;
}

void replay_event_text(const struct event *event, char *out, size_t out_bytes)
{
    const struct event_info *info = event_info(event->type);
    char value[VALUE_BYTES];
    size_t used;

    text_copy(out, out_bytes, info->name);
    for (int is_value = 0; is_value < 2; is_value++) {
        for (size_t i = 0; i < info->field_count; i++) {
            const struct event_field *field = &info->fields[i];
            bool is_name = field->part == FIELD_KEY || field->part == FIELD_TELLER;
            used = strlen(out);
            if (is_name == (is_value == 1) || used + 1 >= out_bytes ||
                !value_text(event, field, value)) {
                continue;
            }
            (void)snprintf(out + used, out_bytes - used, is_name ? " %.0s%s" : "  %s %s",
                           field->name, value);
        }
    }
}

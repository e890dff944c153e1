/*
 * change.c - the log of state changes, a ring buffer of lines.
 *
 * Why:   the events panel, --plain and --watch show the same lines, live and in replay.
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "model_impl.h"

#define WORD_BYTES_MOST 16 /* a longer one is a name, whose start is worth keeping */

struct change_row *change_next_row(struct model *model)
{
    if (model->log_count < model->limits.log_lines) {
        if (!model_make_room(model, (void **)&model->log, model->log_count, &model->log_capacity,
                             sizeof(*model->log))) {
            return NULL;
        }
        model->log_next = model->log_count;
        model->log_count++;
    }
    struct change_row *row = &model->log[model->log_next];
    model->log_next = (model->log_next + 1) % model->limits.log_lines;
    return row;
}

struct change_row *change_log(struct model *model, enum change_topic topic, enum severity severity,
                              const char *const *parts)
{
    model->changes++;
    return change_note(model, topic, severity, parts);
}

/* End a line that is too long after a whole word, and show that more would follow. */
static void mark_cut(struct change_row *row)
{
    static const char more[] = " …";
    row->text[sizeof(row->text) - sizeof(more)] = '\0';
    (void)text_drop_partial(row->text);
    char *blank = strrchr(row->text, ' ');
    size_t length = strlen(row->text);
    if (blank != NULL && (size_t)(blank - row->text) > length - WORD_BYTES_MOST) {
        length = (size_t)(blank - row->text);
    }
    text_copy(row->text + length, sizeof(row->text) - length, more);
    row->state_at = row->state_at < length ? row->state_at : (uint32_t)length;
}

struct change_row *change_note(struct model *model, enum change_topic topic, enum severity severity,
                               const char *const *parts)
{
    model->revision++;
    struct change_row *row = change_next_row(model);
    if (row == NULL) {
        return NULL;
    }
    model->lines++;
    memset(row, 0, sizeof(*row));
    row->at_ns = model->at_ns;
    row->severity = severity;
    row->topic = topic;
    size_t length = 0, wanted = 0;
    for (; *parts != NULL; parts++) {
        wanted += strlen(*parts);
        row->state_at = (uint32_t)length;
        text_copy(row->text + length, sizeof(row->text) - length, *parts);
        length += strlen(row->text + length);
    }
    if (wanted > length) {
        mark_cut(row);
    }
    return row;
}

size_t view_changes(const struct model *model)
{
    return model->log_count;
}

void view_change(const struct model *model, size_t index, struct change_view *out)
{
    uint32_t newest = (model->log_next + model->limits.log_lines - 1) % model->limits.log_lines;
    uint32_t at = (newest + model->limits.log_lines - (uint32_t)index) % model->limits.log_lines;
    const struct change_row *row = &model->log[at];
    *out = (struct change_view){.at_ns = row->at_ns,
                                .severity = row->severity,
                                .text = row->text,
                                .topic = row->topic < TOPICS ? (enum change_topic)row->topic
                                                             : TOPIC_OTHER};
    bool has_state = out->topic == TOPIC_SERVER_STATE || out->topic == TOPIC_MIRROR_STATE ||
                     out->topic == TOPIC_GATEWAY_STATE || out->topic == TOPIC_WRITE_STATE;
    out->state = has_state && row->state_at <= strlen(row->text) ? row->text + row->state_at : NULL;
    out->region =
        row->region - 1 < model->region_count ? model->regions[row->region - 1].name : NULL;
}

static void upgrade_line(const struct model *model, struct change_row *row)
{
    static const struct {
        const char *start, *before_state;
        enum change_topic topic, of_state;
    } forms[] = {{"region ", NULL, TOPIC_REGION, 0},
                 {"server ", "> ", TOPIC_SERVER, TOPIC_SERVER_STATE},
                 {"mirror ", "> ", TOPIC_MIRROR, TOPIC_MIRROR_STATE},
                 {"gateway ", "> ", TOPIC_LINK, TOPIC_GATEWAY_STATE},
                 {"writes to ", "  ", TOPIC_OTHER, TOPIC_WRITE_STATE},
                 {"leaf ", NULL, TOPIC_LINK, 0},
                 {"route ", NULL, TOPIC_LINK, 0},
                 {"streams of ", NULL, TOPIC_POLLING, 0},
                 {"kubernetes ", NULL, TOPIC_KUBERNETES, 0},
                 {"step ", NULL, TOPIC_STEP, 0},
                 {"write probe: not probed", NULL, TOPIC_ROUTINE, 0}};
    row->topic = strstr(row->text, " elected leader ") != NULL ? TOPIC_ROUTINE : TOPIC_OTHER;
    for (size_t i = 0; i < ARRAY_COUNT(forms); i++) {
        if (strncmp(row->text, forms[i].start, strlen(forms[i].start)) != 0) {
            continue;
        }
        row->topic = forms[i].topic;
        for (const char *at = row->text;
             forms[i].before_state != NULL && (at = strstr(at, forms[i].before_state)) != NULL;
             at += 2) {
            row->topic = forms[i].of_state;
            row->state_at = (uint32_t)(at + 2 - row->text);
        }
    }
    if (row->topic == TOPIC_SERVER_STATE) {
        char name[NAME_MAX_BYTES];
        text_copy(name, sizeof(name), row->text + strlen("server "));
        name[strcspn(name, " ")] = '\0';
        uint32_t server = model_find_server(model, name);
        row->region = server != ROW_NONE ? model->servers[server].region + 1 : 0;
    }
}

void change_upgrade(struct model *model)
{
    for (uint32_t i = 0; i < model->log_count; i++) {
        if (model->log[i].topic == TOPIC_UNSET) {
            upgrade_line(model, &model->log[i]);
        }
    }
}

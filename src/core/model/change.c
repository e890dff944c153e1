/*
 * change.c - the log of state changes, a ring buffer of lines.
 *
 * Why:   the events panel, --plain and --watch show the same lines, live and in replay.
 * Rules: a run of 200 streams logs thousands of lines, which must not push out the news.
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "model_impl.h"

#define NEWS_NS (7 * 24 * 60 * NS_PER_MINUTE)
#define WORD_BYTES_MOST 16 /* a longer one is a name, whose start is worth keeping */

struct change_row *change_at(const struct model *model, size_t index)
{
    uint32_t size = model->limits.log_lines;
    return &model->log[(model->log_next + size - 1 - (uint32_t)index) % size];
}

static bool is_folded(const struct change_row *row)
{
    return row->run != 0 && row->effect != EFFECT_RUN;
}

enum worth {
    WORTH_DETAIL, /* it is old or folded, or each stream can have such a line */
    WORTH_NEWS,
    WORTH_OUTAGE,
};

static enum worth worth_of(const struct model *model, const struct change_row *row)
{
    if ((is_folded(row) && !row->is_open) || row->at_ns < wide_add(model->at_ns, -NEWS_NS)) {
        return WORTH_DETAIL;
    }
    if (row->effect == EFFECT_RUN || (row->topic == TOPIC_REGION && row->severity == SEV_CRIT)) {
        return WORTH_OUTAGE;
    }
    bool is_detail = row->topic == TOPIC_MIRROR_STATE || row->topic == TOPIC_MIRROR ||
                     row->topic == TOPIC_WRITE_STATE || row->topic == TOPIC_ROUTINE ||
                     row->topic == TOPIC_STEP || row->effect == EFFECT_STREAM;
    return is_detail ? WORTH_DETAIL : WORTH_NEWS;
}

/* In a full log, put the least valuable line of its older half into the place that is overwritten next. */
static void spare_news(struct model *model)
{
    size_t oldest = model->log_count - 1, victim = oldest;
    enum worth least = WORTH_OUTAGE;
    for (size_t i = oldest; i > oldest / 2 && least > WORTH_DETAIL; i--) {
        enum worth worth = worth_of(model, change_at(model, i));
        victim = worth < least ? i : victim;
        least = worth < least ? worth : least;
    }
    uint32_t run = change_at(model, victim)->run;
    for (; victim < oldest; victim++) {
        struct change_row *row = change_at(model, victim);
        *row = *change_at(model, victim + 1);
        if (row->effect == EFFECT_RUN && row->run == run) {
            row->dropped++;
            run = 0;
        }
    }
}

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
    if (model->log_count == model->limits.log_lines) {
        spare_news(model);
    }
    struct change_row *row = change_next_row(model);
    if (row == NULL) {
        return NULL;
    }
    model->lines++;
    memset(row, 0, sizeof(*row));
    row->number = model->lines;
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

size_t view_changes_after(const struct model *model, uint64_t lines)
{
    size_t count = 0;
    while (count < model->log_count && change_at(model, count)->number > lines) {
        count++;
    }
    return count;
}

void change_subject_name(const struct change_row *line, char out[CHANGE_TEXT_BYTES])
{
    const char *blank = strchr(line->text, ' ');
    text_copy(out, CHANGE_TEXT_BYTES, blank != NULL ? blank + 1 : "");
    out[strcspn(out, " :")] = '\0';
}

void view_change(const struct model *model, size_t index, struct change_view *out)
{
    const struct change_row *row = change_at(model, index);
    *out = (struct change_view){.at_ns = row->at_ns,
                                .severity = row->severity,
                                .text = row->text,
                                .number = row->number,
                                .run = row->run,
                                .is_intended = is_folded(row),
                                .is_news = row->is_news,
                                .dropped = row->dropped,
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

bool change_upgrade(struct model *model)
{
    bool is_old = model->log_count > 0 && change_at(model, 0)->number == 0;
    for (uint32_t i = 0; i < model->log_count; i++) {
        struct change_row *row = change_at(model, i);
        if (row->topic == TOPIC_UNSET) {
            upgrade_line(model, row);
        }
        row->number = is_old ? model->lines - i : row->number;
    }
    return is_old;
}

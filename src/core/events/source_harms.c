/*
 * source_harms.c - the table of lasting harms, and the event that records one.
 *
 * See: include/farshore/core/problems/harms.h
 */
#include <string.h>

#include "core/model/rows_problem.h"
#include "farshore/base/text.h"
#include "farshore/core/problems/harms.h"
#include "farshore/core/util/wide.h"
#include "source.h"

static void set_texts(struct model *model, struct harm_row *row, const struct evt_harm *event)
{
    model_set_text(model, &row->kind, event->kind);
    model_set_text(model, &row->subject, event->subject);
    model_set_text(model, &row->text, event->text);
    model_set_text(model, &row->cause, event->cause);
    model_set_text(model, &row->hurts, event->hurts);
    model_set_text(model, &row->region, event->region);
}

/* A full table drops the oldest harm that has ended. NULL without room. */
static struct harm_row *add_row(struct model *model)
{
    for (uint32_t i = 0; i < model->harm_count && model->harm_count == HARM_ROWS_MOST; i++) {
        struct harm_row *row = &model->harms[i];
        if (row->is_over) {
            set_texts(model, row, &(struct evt_harm){0});
            memmove(row, row + 1, (--model->harm_count - i) * sizeof(*row));
        }
    }
    if (model->harm_count == HARM_ROWS_MOST ||
        !model_make_room(model, (void **)&model->harms, model->harm_count, &model->harm_capacity,
                         sizeof(*model->harms))) {
        return NULL;
    }
    model->harms[model->harm_count] = (struct harm_row){0};
    return &model->harms[model->harm_count++];
}

/* A harm that gets worse has a new row, whose start is that of the failures. */
static void apply_harm(struct model *model, const struct event *any)
{
    const struct evt_harm *event = &any->u.harm;
    for (struct harm_row *row = model->harms; row < model->harms + model->harm_count; row++) {
        row->is_over = row->is_over || (text_equal(row->kind, event->kind) &&
                                        text_equal(row->subject, event->subject));
    }
    struct harm_row *row = event->is_over ? NULL : add_row(model);
    if (row != NULL) {
        int64_t age_ns = wide_clamp(event->age_ns, 0, MONO_MAX_NS);
        set_texts(model, row, event);
        row->since = (struct since){model->mono_ns - age_ns, wide_add(model->at_ns, -age_ns)};
        row->seen_mono_ns = model->mono_ns;
        row->is_failing = event->is_failing;
        row->moving_helps = event->moving_helps;
    }
}

static const struct event_field harm_fields[] = {
    KEY_TEXT("kind", harm.kind),
    KEY_TEXT("subject", harm.subject),
    TEXT("text", harm.text),
    TEXT("cause", harm.cause),
    TEXT("hurts", harm.hurts),
    TEXT("region", harm.region),
    I64("age_ns", harm.age_ns, UNIT_NS),
    ENUM("moving_helps", harm.moving_helps, names_tri),
    BOOL("is_failing", harm.is_failing),
    BOOL("is_over", harm.is_over),
    BOOL("is_any_failing", harm.is_any_failing),
};

static const struct event_info events[] = {
    {.type = EVT_HARM,
     .name = "harm",
     BODY(harm),
     FIELDS(harm_fields),
     .apply = apply_harm,
     .is_apart = true},
};

#define ROW struct harm_row
static const struct state_field harm_columns[] = {
    COLUMN("kind", kind, STATE_TEXT),
    COLUMN("subject", subject, STATE_TEXT),
    COLUMN("text", text, STATE_TEXT),
    COLUMN("cause", cause, STATE_TEXT),
    COLUMN("hurts", hurts, STATE_TEXT),
    COLUMN("region", region, STATE_TEXT),
    COLUMN_SINCE("since", since),
    COLUMN("seen_mono_ns", seen_mono_ns, STATE_TIME),
    COLUMN_ENUM("moving_helps", moving_helps, names_tri),
    COLUMN("is_failing", is_failing, STATE_BOOL),
    COLUMN("is_over", is_over, STATE_BOOL),
};
#undef ROW

static bool adopt_harm(struct model *model, uint32_t index)
{
    return model->harms[index].since.mono_ns != NEVER && model->harms[index].seen_mono_ns != NEVER;
}

static const struct state_table harm_table = {
    .id = 55,
    .name = "harm",
    FIELDS(harm_columns),
    ARRAY(struct model, harms, harm_count, harm_capacity),
    .most = HARM_ROWS_MOST,
    .adopt = adopt_harm,
};

const struct source source_harms = {
    EVENTS(events),
    TABLES(&harm_table),
    .sweep = harms_sweep,
};

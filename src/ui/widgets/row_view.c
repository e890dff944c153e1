/*
 * row_view.c - one row of the table of streams, as the console and the wallboard show it.
 *
 * See: tests/unit/ui/screen/test_inventory_golden.c
 */
#include "row_view.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

static void clear_numbers(struct mirror_view *out)
{
    const struct value unknown = {.age_ns = -1, .trust = TRUST_UNKNOWN};
    *out = (struct mirror_view){.lag_msgs = unknown,
                                .lag_ns = unknown,
                                .contact_ns = unknown,
                                .server_lag = unknown,
                                .rate_per_s = unknown,
                                .holes = unknown,
                                .msgs = unknown,
                                .loss = {.high = -1, .sample_age_ns = -1, .rpo_ns = -1}};
}

static void read_source(const struct model *model, uint32_t index, struct row_view *out)
{
    struct mirror_view *numbers = &out->numbers;
    struct source_view source;
    view_source(model, index, &source);
    clear_numbers(numbers);
    numbers->region = source.region;
    numbers->origin = source.origin;
    numbers->origin_region = source.origin_region;
    numbers->state = source.state;
    numbers->lag_msgs = source.lag_msgs;
    numbers->lag_ns = source.behind_ns;
    numbers->is_lag_at_least = source.behind_ns.number > 0;
    numbers->contact_ns = source.contact_ns;
    numbers->server_lag = source.server_lag;
    numbers->loss = source.backlog;
    numbers->origin_break = source.is_origin_replaced ? ORIGIN_RECREATED : ORIGIN_WHOLE;
}

void row_view_read(const struct mirror_rows *rows, const struct model *model, size_t row,
                   struct row_view *out)
{
    const struct mirror_row *shown = &rows->rows[row];

    *out = (struct row_view){.row = shown};
    out->has_fate = stream_fate(model, shown->stream_index, &rows->failover, &out->fate);
    switch (shown->kind) {
    case ROW_OF_STREAM:
        clear_numbers(&out->numbers);
        break;
    case ROW_OF_SOURCE:
        read_source(model, shown->index, out);
        break;
    case ROW_OF_MIRROR:
        view_mirror(model, shown->index, &out->numbers);
        return;
    }
    if (out->has_fate) {
        out->numbers.loss = out->fate.loss;
    }
}

const char *row_stream_name(const char *stream, char out[UI_NAME_BYTES])
{
    size_t prefix = strncmp(stream, "KV_", 3) == 0 ? 2 : strncmp(stream, "OBJ_", 4) == 0 ? 3 : 0;

    if (prefix == 0) {
        return stream;
    }
    text_copy(out, UI_NAME_BYTES, stream);
    out[prefix] = ' ';
    return out;
}

const char *row_fitted_name(const struct area *area, const struct mirror_rows *rows,
                            const struct mirror_row *row, int cols, char out[NAME_FIT_BYTES])
{
    char fitted[NAME_FIT_BYTES], name[UI_NAME_BYTES];

    (void)name_in_cols(area, row->stream, &NAME_SET(rows->rows, rows->count, stream), cols, fitted);
    text_copy(out, NAME_FIT_BYTES, row_stream_name(fitted, name));
    return out;
}

enum theme_role row_progress_text(const struct mirror_row *row, char *out, size_t out_bytes)
{
    const struct stream_progress *progress = &row->progress;
    const char *action = progress->action != NULL ? progress->action : "step";

    switch (progress->state) {
    case ACT_STEP_DONE:
        text_copy(out, out_bytes, progress->steps > 0 ? "done" : "");
        return ROLE_OK;
    case ACT_STEP_UNSURE:
    case ACT_STEP_REFUSED:
        (void)snprintf(out, out_bytes, "%s %s",
                       progress->state == ACT_STEP_UNSURE ? "UNSURE" : "FAILED", action);
        return ROLE_CRIT;
    case ACT_STEP_RUNNING:
    case ACT_STEP_NOT_STARTED:
        break;
    }
    bool is_running = progress->state == ACT_STEP_RUNNING;
    if (progress->steps == 0) { /* a colleague's long run */
        text_copy(out, out_bytes, is_running ? action : "");
        return ROLE_INFO;
    }
    (void)snprintf(out, out_bytes, "%u/%u %s", progress->done, progress->steps,
                   is_running ? action : "waiting");
    return is_running ? ROLE_INFO : ROLE_TEXT;
}

enum theme_role row_spark_role(const struct row_view *view)
{
    bool is_lagging =
        view->numbers.lag_msgs.trust == TRUST_OK && view->numbers.state != MIRROR_CAUGHT_UP;
    enum severity severity = severity_of_mirror(view->numbers.state);
    if (severity == SEV_CRIT && view->row->severity == SEV_WARN) {
        severity = SEV_WARN; /* the bars are never louder than the state */
    }
    return is_lagging ? role_of_severity(severity) : ROLE_SPARK;
}

const char *row_break_text(enum origin_break origin_break)
{
    switch (origin_break) {
    case ORIGIN_PURGED:
        return "origin purged";
    case ORIGIN_THROWN_BACK:
        return "origin rolled back";
    case ORIGIN_RECREATED:
        return "origin recreated";
    case ORIGIN_WHOLE:
        break;
    }
    return "";
}

/* ---- what a failover would do and lose ---- */

/* A format for a loss. print_fate() tries them from the longest to the shortest. */
struct loss_form {
    bool is_short, has_cause, has_growth;
};

static size_t print_number(char *out, int64_t number, bool is_short)
{
    return is_short ? number_print_short(out, number) : number_print_grouped(out, number);
}

/* A short label for a reason that the row's numbers do not show; "" if there is none. */
static const char *label_of(const struct row_view *view)
{
    if (!view->has_fate) {
        return "";
    }
    enum fate_reason reason = fate_main_reason(&view->fate);
    bool is_shown = reason == FATE_GAPS || reason == FATE_RECREATED || reason == FATE_ROLLED_BACK ||
                    reason == FATE_NO_MIRROR;
    if (view->fate.level > FATE_NOTE && !is_shown) {
        return fate_label(reason);
    }
    return view->row->kind != ROW_OF_MIRROR && view->fate.is_loss_accepted ? "accepted" : "";
}

static void print_cause(const struct row_view *view, const struct loss_form *form, char *out,
                        size_t out_bytes)
{
    const struct mirror_view *numbers = &view->numbers;
    const char *label = label_of(view);
    bool is_broken = numbers->origin_break != ORIGIN_WHOLE; /* the mirror has diverged */
    char lead[NUMBER_TEXT_BYTES] = "";

    if (form->has_cause && label[0] == '\0' && view->row->other_state != NULL) {
        text_copy(lead, sizeof(lead), "other copy ");
        label = view->row->other_state;
    } else if (form->has_cause && label[0] == '\0' && numbers->holes.trust != TRUST_UNKNOWN &&
               numbers->holes.number > 0) {
        (void)print_number(lead, numbers->holes.number, form->is_short);
        label = " missing";
    }
    bool has_label = form->has_cause && label[0] != '\0';
    (void)snprintf(out, out_bytes, "%s%s%s%s%s", is_broken ? ", " : "",
                   row_break_text(numbers->origin_break), has_label ? ", " : "", lead,
                   has_label ? label : "");
}

/* "0-156", "12", "at least 12". */
static void print_range(const struct loss_view *loss, bool is_short, char *out, size_t out_bytes)
{
    char low[NUMBER_TEXT_BYTES];
    char high[NUMBER_TEXT_BYTES];

    (void)print_number(low, loss->low, is_short);
    if (!loss->is_known || loss->high < 0) {
        (void)snprintf(out, out_bytes, is_short ? "%s+" : "at least %s", low);
    } else if (loss->high == loss->low) {
        text_copy(out, out_bytes, low);
    } else {
        (void)print_number(high, loss->high, is_short);
        (void)snprintf(out, out_bytes, "%s-%s", low, high);
    }
}

/* Of a stream without a copy. */
static void print_all(int64_t msgs, const struct loss_form *form, char *out, size_t out_bytes)
{
    char count[NUMBER_TEXT_BYTES];

    (void)print_number(count, msgs, form->is_short);
    if (msgs <= 0) {
        text_copy(out, out_bytes, msgs == 0 ? "no messages" : "all messages");
    } else if (msgs == 1) {
        text_copy(out, out_bytes, "its only message");
    } else {
        (void)snprintf(out, out_bytes, "all %s%s", count, form->is_short ? "" : " messages");
    }
}

static void print_loss(const struct row_view *view, const struct loss_form *form, bool has_verb,
                       char *out, size_t out_bytes)
{
    const struct loss_view *loss = &view->numbers.loss;
    bool is_source = view->row->kind == ROW_OF_SOURCE && !view->has_fate;
    char amount[2 * NUMBER_TEXT_BYTES + 16];
    char grows[NUMBER_TEXT_BYTES + 8] = "";
    char cause[NUMBER_TEXT_BYTES + 64];

    print_cause(view, form, cause, sizeof(cause));
    if (view->row->kind == ROW_OF_STREAM &&
        (view->fate.action == FATE_LOSE || view->fate.action == FATE_EMPTY)) {
        print_all(view->fate.msgs, form, amount, sizeof(amount));
    } else if (loss->low == 0 && (!loss->is_known || loss->high < 0)) {
        (void)snprintf(out, out_bytes, "%sunknown%s",
                       is_source  ? "backlog "
                       : has_verb ? "loss "
                                  : "",
                       cause);
        return;
    } else {
        print_range(loss, form->is_short, amount, sizeof(amount));
    }
    if (form->has_growth && loss->is_growing && loss->growing_per_s > 0 &&
        view->numbers.state != MIRROR_CAUGHT_UP) {
        (void)strcpy(grows, " +");
        (void)number_print_short(grows + 2, loss->growing_per_s);
        (void)strcat(grows, "/s");
    }
    (void)snprintf(out, out_bytes, "%s%s%s%s",
                   is_source  ? "backlog "
                   : has_verb ? "lose "
                              : "",
                   amount, cause, grows);
}

/* Why a stream is left out comes first among the reasons. */
static enum theme_role print_left_out(const struct stream_fate *fate, char *out, size_t out_bytes)
{
    enum fate_reason reason = 0;
    while (reason < FATE_REASONS && !fate_has(fate, reason)) {
        reason++;
    }
    (void)snprintf(out, out_bytes, "%s: %s", fate_action_text(fate->action), fate_label(reason));
    return fate->level > FATE_NOTE ? ROLE_WARN : ROLE_TEXT;
}

static enum theme_role print_fate(const struct row_view *view, bool has_verb, int cols, char *out,
                                  size_t out_bytes)
{
    static const struct loss_form forms[] = {
        {false, true, true}, {true, true, true},    {false, true, false},
        {true, true, false}, {false, false, false}, {true, false, false},
    };
    const struct mirror_view *numbers = &view->numbers;
    const struct mirror_row *row = view->row;

    if (row->note != NULL) {
        bool is_named = row->successor != NULL && strcmp(row->successor, row->stream) != 0;
        if (!is_named || snprintf(out, out_bytes, "%s to %s", row->note, row->successor) > cols) {
            text_copy(out, out_bytes, row->note);
        }
        return ROLE_TEXT;
    }
    /* Across domains that are not configured every mirror is left out, so show its loss instead. */
    if (view->has_fate && view->fate.action == FATE_LEAVE_OUT &&
        !fate_has(&view->fate, FATE_EXTERNAL)) {
        return print_left_out(&view->fate, out, out_bytes);
    }
    for (size_t i = 0; i < ARRAY_COUNT(forms); i++) {
        print_loss(view, &forms[i], has_verb, out, out_bytes);
        if ((int)strlen(out) <= cols) {
            break;
        }
    }
    if ((view->has_fate && view->fate.level > FATE_NOTE) || row->other_state != NULL) {
        return ROLE_WARN;
    }
    if (!numbers->loss.is_known) {
        return ROLE_UNKNOWN;
    }
    return numbers->loss.low > 0 && numbers->state != MIRROR_CAUGHT_UP ? ROLE_WARN : ROLE_TEXT;
}

enum theme_role row_fate_text(const struct row_view *view, int cols, char *out, size_t out_bytes)
{
    return print_fate(view, true, cols, out, out_bytes);
}

enum theme_role row_loss_text(const struct row_view *view, int cols, char *out, size_t out_bytes)
{
    return print_fate(view, false, cols, out, out_bytes);
}

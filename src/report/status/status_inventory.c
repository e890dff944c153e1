/*
 * status_inventory.c - what a failover would do with each stream, in `status`.
 */
#include "status_inventory.h"

#include "farshore/base/text.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_streams.h"
#include "section.h"

void fate_json(const struct stream_fate *fate, struct json_out *out)
{
    const struct loss_view *loss = &fate->loss;
    json_text(out, "account", fate->account);
    json_text(out, "stream", fate->stream);
    json_text(out, "region", fate->region);
    json_text(out, "action", name_of(&names_fate_action, fate->action));
    json_text(out, "mirror", fate->mirror);
    json_int_or_null(out, "msgs", fate->msgs >= 0, fate->msgs);
    json_open(out, "loss", '{');
    json_bool(out, "known", loss->is_known);
    json_int_or_null(out, "low", loss->is_known || loss->low > 0, loss->low);
    json_int_or_null(out, "high", loss->is_known && loss->high >= 0, loss->high);
    json_bool(out, "accepted", fate->is_loss_accepted);
    json_close(out, '}');
    json_open(out, "reasons", '[');
    for (enum fate_reason reason = 0; reason < FATE_REASONS; reason++) {
        char text[FATE_TEXT_BYTES];
        if (fate_has(fate, reason)) {
            fate_explain(fate, reason, text);
            json_open(out, NULL, '{');
            json_text(out, "id", name_of(&names_fate_reason, reason));
            json_text(out, "level", name_of(&names_fate_level, fate_level_of(fate, reason)));
            json_text(out, "text", text);
            json_close(out, '}');
        }
    }
    json_close(out, ']');
}

/* The inventory has only what a failover would move, so the states have a list of their own. */
static void json_states(const struct model *model, const struct fate_options *options,
                        struct json_out *out)
{
    json_open(out, "stream_states", '[');
    for (size_t i = 0; i < view_stream_slots(model); i++) {
        struct stream_state_view view;
        struct stream_fate fate;
        if (!view_stream_state(model, i, &view) ||
            !(view.is_paired || (text_equal(view.region, options->from) &&
                                 view_fate_brief(model, i, options, &fate)))) {
            continue;
        }
        json_open(out, NULL, '{');
        json_text(out, "account", view.account);
        json_text(out, "stream", view.stream);
        json_text(out, "region", view.region);
        json_text(out, "state", life_info(view.life)->name);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void json_inventory(const struct status_input *in, struct json_out *out)
{
    const struct fate_options options = fate_as_configured(in->model);
    struct stream_fate fate;
    json_open(out, "inventory", '[');
    for (size_t at = 0; fate_next(in->model, &options, &at, &fate);) {
        json_open(out, NULL, '{');
        fate_json(&fate, out);
        json_text(out, "account_key", view_account_key(in->model, fate.account));
        json_close(out, '}');
    }
    json_close(out, ']');
    json_states(in->model, &options, out);
}

/* Lists only the streams that need more explanation than the table of mirrors gives. */
static void text_inventory(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"STREAM", "IN A FAILOVER", "WHY", NULL};
    const struct fate_options options = fate_as_configured(in->model);
    bool has_accounts = view_has_several_accounts(in->model);
    struct stream_fate fate;
    struct status_rows rows;
    rows_begin(&rows, in, heads);
    for (size_t at = 0; fate_next(in->model, &options, &at, &fate);) {
        for (enum fate_reason reason = 0; reason < FATE_REASONS; reason++) {
            char name[VIEW_QUALIFIED_BYTES], text[FATE_TEXT_BYTES];
            if (!fate_has(&fate, reason) ||
                !rows_take(&rows, fate_level_of(&fate, reason) < FATE_LOSS)) {
                continue;
            }
            fate_explain(&fate, reason, text);
            table_cell(&rows.table,
                       view_qualified(has_accounts ? fate.account : NULL, fate.stream, name));
            table_cell(&rows.table, fate_action_text(fate.action));
            table_cell(&rows.table, text);
        }
    }
    rows_end(&rows, NULL, out);
}

static void metrics_inventory(const struct status_input *in, struct strbuf *out)
{
    const struct fate_options options = fate_as_configured(in->model);
    struct stream_fate fate;
    int64_t losing = 0, left_out = 0;
    for (size_t at = 0; fate_next(in->model, &options, &at, &fate);) {
        losing += fate.level == FATE_LOSS ? 1 : 0;
        left_out += fate.action == FATE_LEAVE_OUT ? 1 : 0;
    }
    prom_single(out, "farshore_streams_incomplete",
                "Streams of which a failover would lose more than their mirror's lag",
                prom_count(losing));
    prom_single(out, "farshore_streams_left_out",
                "Mirrored streams that a failover would not promote", prom_count(left_out));
}

/* section_loss reports the streams without a mirror, once that is overdue. */
static void evaluate_inventory(const struct model *model, struct judgement *out)
{
    const struct fate_options options = fate_as_configured(model);
    struct stream_fate fate;
    for (size_t at = 0; out->rank == RANK_OK && fate_next(model, &options, &at, &fate);) {
        char text[FATE_TEXT_BYTES];
        if (fate.level == FATE_LOSS && fate.action != FATE_LOSE) {
            fate_explain(&fate, fate_main_reason(&fate), text);
            status_raise(out, STATUS_WARNING, text, "");
        }
    }
}

const struct status_section section_inventory = {
    .json = json_inventory,
    .text = text_inventory,
    .metrics = metrics_inventory,
    .judge = evaluate_inventory,
};

/*
 * handover_applications.c - export the applications that are in use, and the baseline of a move.
 *
 * Rules: the rows come first. A reader takes its baseline as soon as it has a list, and counts as soon as it
 *        has the move.
 * See:   core/events/source_applications.c applies them
 */
#include "handover_applications.h"

#include "core/model/model_impl.h"

static void emit(const struct model *model, const struct event_sink *out, struct event event)
{
    event.at_ns = model->at_ns;
    out->put(out->context, &event);
}

static void emit_row(const struct model *model, const struct application_row *row,
                     const struct event_sink *out)
{
    const struct application_move_row *move = model->applications.moves;
    bool is_compared = row->before > 0 && row->move == move->id;
    enum application_kind kind = application_kind_of(row);
    const struct evt_past_application past = {.cluster = row->region,
                                              .account_key = row->account_key,
                                              .stream = row->stream,
                                              .name = row->name,
                                              .count = row->count,
                                              .seen_at_ns = row->seen_at_ns,
                                              .usual = row->usual,
                                              .usual_at_ns = row->usual_at_ns,
                                              .has_waited = row->has_waited,
                                              .run = is_compared ? move->run : NULL,
                                              .before = is_compared ? row->before : 0,
                                              .back_at_ns = is_compared ? row->back_at_ns : 0};
    emit(model, out,
         kind == APPLICATION_EDGE || kind == APPLICATION_EDGE_COPY
             ? (struct event){.type = EVT_PAST_EDGE,
                              .u.past_edge = {.row = past,
                                              .first_at_ns = row->first_at_ns,
                                              .mirrors = row->mirrors,
                                              .sources = row->sources}}
             : (struct event){.type = EVT_PAST_APPLICATION, .u.past_application = past});
}

static void emit_list(const struct model *model, const struct application_list_row *row,
                      const struct event_sink *out)
{
    const struct evt_application_list list = {.cluster = row->region,
                                              .is_consumers = row->is_consumers,
                                              .is_partial = row->is_partial,
                                              .listed_at_ns = row->at_ns,
                                              .first_at_ns = row->first_at_ns};
    emit(model, out,
         row->is_of_edges
             ? (struct event){.type = EVT_EDGE_LIST, .u.edge_list = {list}}
             : (struct event){.type = EVT_APPLICATION_LIST, .u.application_list = list});
}

void hand_over_applications(const struct model *model, const struct event_sink *out)
{
    const struct application_tables *tables = &model->applications;
    const struct application_move_row *move = tables->moves;
    if (tables->move_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < tables->count; i++) {
        emit_row(model, &tables->rows[i], out);
    }
    for (uint32_t i = 0; i < tables->list_count; i++) {
        emit_list(model, &tables->lists[i], out);
    }
    const struct application_counts *counts = move->counts;
    emit(model, out,
         (struct event){
             .type = EVT_APPLICATIONS,
             .u.applications = {.run = move->run,
                                .from = move->from,
                                .to = move->to,
                                .begun_at_ns = move->begun_at_ns,
                                .ended_at_ns = move->ended_at_ns,
                                .is_done = move->is_done,
                                .consumers_at_ns = counts[APPLICATION_CONSUMER].before_at_ns,
                                .clients_at_ns = counts[APPLICATION_CLIENT].before_at_ns,
                                .is_partial = counts[APPLICATION_CLIENT].is_partial,
                                .edges_at_ns = counts[APPLICATION_EDGE].before_at_ns,
                                .copies_at_ns = counts[APPLICATION_EDGE_COPY].before_at_ns,
                                .lacks_edges = counts[APPLICATION_EDGE].is_partial}});
}

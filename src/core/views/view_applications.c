/*
 * view_applications.c - the applications that are back after a move, as counts, rows and one sentence.
 *
 * See: include/farshore/core/views/view_applications.h
 */
#include "farshore/core/views/view_applications.h"

#include <string.h>

#include "core/health/consumers/applications.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/util/name_fit.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define WORKING_RECENT_NS (60 * NS_PER_MINUTE)
#define MOVE_RECENT_NS (24 * WORKING_RECENT_NS)
#define NAME_CHARS 72 /* of a client, or of a stream and its consumer */
#define NAMED_MOST 8

static const char *const kind_words[] = {
    [APPLICATION_CLIENT] = "client",
    [APPLICATION_CONSUMER] = "consumer",
    [APPLICATION_EDGE] = "edge",
    [APPLICATION_EDGE_COPY] = "copy",
};
const struct name_table names_application_kind = {kind_words, ARRAY_COUNT(kind_words)};

static const char *const state_words[] = {
    [APPLICATION_MISSING] = "MISSING",
    [APPLICATION_UNKNOWN] = "UNKNOWN",
    [APPLICATION_FEWER] = "FEWER",
    [APPLICATION_STAYED] = "STAYED",
    [APPLICATION_NO_WORK] = "NO WORK",
    [APPLICATION_BACK] = "BACK",
    [APPLICATION_NOT_COMPARED] = "NOT COMPARED",
};
const struct name_table names_application_state = {state_words, ARRAY_COUNT(state_words)};

static const struct application_move_row *shown_move(const struct model *model)
{
    const struct application_move_row *move =
        model->applications.move_count > 0 ? model->applications.moves : NULL;
    return move != NULL && move->is_shown && move->run != NULL && move->from != NULL &&
                   move->to != NULL
               ? move
               : NULL;
}

void view_applications(const struct model *model, struct applications_view *out)
{
    const struct application_move_row *move = shown_move(model);
    *out = (struct applications_view){.has_move = move != NULL};
    if (move == NULL) {
        return;
    }
    out->run = move->run;
    out->from = move->from;
    out->to = move->to;
    out->moved_at_ns = move->ended_at_ns;
    out->consumers = move->counts[APPLICATION_CONSUMER];
    out->clients = move->counts[APPLICATION_CLIENT];
    out->edges = move->counts[APPLICATION_EDGE];
    out->copies = move->counts[APPLICATION_EDGE_COPY];
    out->missing = applications_total(move).missing;
    out->back = applications_total(move).back;
    out->is_known = applications_are_known(move);
    out->is_working = move->working_at_ns > 0;
    out->working_at_ns = move->working_at_ns;
    out->is_recent =
        model->at_ns < (out->is_working ? wide_add(move->working_at_ns, WORKING_RECENT_NS)
                                        : wide_add(move->ended_at_ns, MOVE_RECENT_NS));
}

size_t view_application_slots(const struct model *model)
{
    return shown_move(model) != NULL ? model->applications.count : 0;
}

bool view_application(const struct model *model, size_t index, struct application_view *out)
{
    const struct application_row *row = &model->applications.rows[index];
    applications_judge(model, row, out);
    if (out->state == APPLICATION_NOT_COMPARED) {
        return false;
    }
    out->is_connection = out->kind == APPLICATION_CLIENT || out->kind == APPLICATION_EDGE;
    out->account = view_account_name(model, row->account_key);
    out->stream = out->is_connection ? NULL : row->stream;
    out->mirrors = row->mirrors;
    out->sources = row->sources;
    out->name = row->name;
    out->before = row->before;
    out->back_at_ns = row->back_at_ns;
    return true;
}

/* One pass over the slots for each state. */
bool view_application_next(const struct model *model, size_t *at, struct application_view *out)
{
    size_t slots = view_application_slots(model);
    while (*at < slots * APPLICATION_NOT_COMPARED) {
        size_t here = (*at)++;
        if (view_application(model, here % slots, out) && out->state == here / slots) {
            return true;
        }
    }
    return false;
}

void application_print_detail(char out[APPLICATION_DETAIL_BYTES],
                              const struct application_view *view)
{
    const size_t bytes = APPLICATION_DETAIL_BYTES;
    char clock[DURATION_TEXT_BYTES];
    bool is_back = view->state == APPLICATION_BACK ||
                   (view->state == APPLICATION_FEWER && view->is_connection);
    bool has_count = view->is_connection && (is_back || view->reason[0] == '\0');
    line_set(out, bytes, has_count ? "" : is_back ? "in use" : view->reason);
    if (has_count) {
        line_count(out, bytes, view->now);
        if (view->state != APPLICATION_BACK || view->now < view->before) {
            line_add(out, bytes, " of ");
            line_count(out, bytes, view->before);
        }
        line_add(out, bytes, " connected");
    } else if (!view->is_connection && !is_back && view->now > 0) {
        line_add(out, bytes, ": ");
        line_count(out, bytes, view->now);
        line_add(out, bytes, " of ");
        line_count(out, bytes, view->before);
    } else if (view->pending > 0) {
        line_add(out, bytes, "; ");
        line_count(out, bytes, view->pending);
        line_add(out, bytes, " pending");
    }
    if (view->state == APPLICATION_BACK && view->back_at_ns > 0) {
        (void)time_print_clock(clock, view->back_at_ns);
        LINE_ADD(out, bytes, " since ", clock);
    }
    if (view->mirrors != NULL || view->sources != NULL) {
        LINE_ADD(out, bytes, " (", view->mirrors != NULL ? view->mirrors : "",
                 view->mirrors != NULL && view->sources != NULL ? " " : "",
                 view->sources != NULL ? view->sources : "", ")");
    }
}

/* ---- the sentence ---- */

#define ADD(...) LINE_ADD(out, APPLICATIONS_TEXT_BYTES, __VA_ARGS__)

static void add_count(char *out, const char *before, int64_t count, const char *after)
{
    if (count > 0) {
        ADD(before);
        line_count(out, APPLICATIONS_TEXT_BYTES, count);
        ADD(after);
    }
}

static void add_share(char *out, const struct application_counts *counts, const char *noun)
{
    line_count(out, APPLICATIONS_TEXT_BYTES, counts->back);
    ADD(" of ");
    line_count(out, APPLICATIONS_TEXT_BYTES, counts->before);
    ADD(" ", noun, counts->before == 1 ? "" : "s");
}

static void add_stayed(char *out, uint32_t count, const char *noun, const char *region)
{
    if (count > 0) {
        add_count(out, "; ", count, " ");
        ADD(noun, count == 1 ? " works" : "s work", " through ", region);
    }
}

static void add_edges(char *out, const struct applications_view *view)
{
    if (view->edges.before > 0) {
        ADD("; ");
        add_share(out, &view->edges, "edge");
        ADD(" back");
    }
    if (view->copies.before > 0) {
        ADD("; edge copies resumed for ");
        add_share(out, &view->copies, "stream");
    }
}

/* A name that is too long keeps the words in which it differs from the others. */
static void add_name(const struct application_view *all, size_t count, size_t index, char *out)
{
    const struct application_view *one = &all[index];
    char name[NAME_FIT_BYTES];
    int64_t chars = NAME_CHARS;
    if (!one->is_connection && one->stream != NULL) {
        int64_t own = wide_clamp(wide_signed(strlen(one->name)), 0, NAME_CHARS / 2);
        ADD(name_fit(one->stream, &NAME_SET(all, count, stream), (int)(chars - own), "…", name),
            "/");
        chars -= wide_clamp(wide_signed(strlen(one->stream)), 0, chars - own);
    }
    ADD(name_fit(one->name, &NAME_SET(all, count, name), (int)chars, "…", name));
}

static void add_missing(const struct model *model, int64_t missing, int64_t names, char *out)
{
    struct application_view all[NAMED_MOST];
    int64_t named = 0;
    for (size_t at = 0; named < names && named < missing && named < NAMED_MOST &&
                        view_application_next(model, &at, &all[named]) &&
                        all[named].state == APPLICATION_MISSING;) {
        named++;
    }
    for (size_t i = 0; i < (size_t)named; i++) {
        ADD(i == 0 ? "; missing: " : ", ");
        add_name(all, (size_t)named, i, out);
    }
    add_count(out, named > 0 ? " and " : "; ", missing - named, named > 0 ? " more" : " missing");
}

static enum severity print_comparison(const struct model *model, int64_t names, char *out)
{
    struct applications_view view;
    view_applications(model, &view);
    const struct application_counts *consumers = &view.consumers, *clients = &view.clients;
    int64_t missing = view.missing;
    if (!consumers->is_known && !clients->is_known) {
        ADD("unknown: there is no sample of ", view.from, " from before the move");
        return SEV_UNKNOWN;
    }
    if (consumers->unknown > 0 && consumers->unknown == consumers->before && missing == 0) {
        ADD("waiting for the first sample of ", view.to, " after the move");
        return SEV_UNKNOWN;
    }
    if (consumers->is_known) {
        add_share(out, consumers, "consumer");
    }
    struct application_counts moving = *clients; /* one that stayed has nothing to come back from */
    moving.before -= moving.excused;
    if (clients->is_known && (moving.before > 0 || !consumers->is_known)) {
        ADD(consumers->is_known ? " and " : "");
        add_share(out, &moving, "client");
    }
    ADD(" back in ", view.to);
    add_edges(out, &view);
    add_missing(model, missing, names, out);
    add_count(out, "; ",
              (int64_t)consumers->unknown + clients->unknown + view.edges.unknown +
                  view.copies.unknown,
              " unknown");
    add_count(out, "; ", clients->fewer, " with fewer connections");
    add_count(out, "; ", consumers->fewer, " with fewer ordered consumers");
    add_stayed(out, clients->excused, "client", view.from);
    add_stayed(out, view.edges.excused, "edge", view.from);
    add_count(out, "; ", consumers->excused, " without messages to pull");
    ADD(!consumers->is_known    ? "; consumers are unknown"
        : !clients->is_known    ? "; clients are unknown"
        : clients->is_partial   ? "; only some clients were compared"
        : view.edges.is_partial ? "; only some edges were compared"
                                : "");
    return missing > 0 ? SEV_WARN : view.is_working ? SEV_OK : SEV_UNKNOWN;
}

enum severity view_applications_text(const struct model *model, int64_t names,
                                     char out[APPLICATIONS_TEXT_BYTES])
{
    out[0] = '\0';
    if (shown_move(model) == NULL) {
        return SEV_OK;
    }
    enum severity severity = print_comparison(model, names, out);
    uint32_t down = view_still_down(model, NULL);
    add_count(out, "; ", down, down == 1 ? " stream is still down" : " streams are still down");
    return down > 0 ? SEV_WARN : severity;
}

/* No server of a region reports the libraries behind an edge. */
bool view_clients_have_timers(const struct model *model, const char *account_key)
{
    bool has_client = false;
    for (uint32_t i = 0; i < model->applications.count; i++) {
        const struct application_row *row = &model->applications.rows[i];
        if (row->count == 0 || !text_equal(row->account_key, account_key)) {
            continue;
        }
        enum application_kind kind = application_kind_of(row);
        if (row->may_lack_timer || kind == APPLICATION_EDGE) {
            return false;
        }
        has_client = has_client || kind == APPLICATION_CLIENT;
    }
    return has_client;
}

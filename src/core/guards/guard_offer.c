/*
 * guard_offer.c - find the plan of all other streams, when the STOPs concern only some.
 *
 * How:   the streams in the STOPs' scopes are excepted, and the plan is made again, until it has no STOP.
 *        For lack of space, each round excepts twice as many of the largest streams.
 * Rules: only a plan that was evaluated without a STOP is offered.
 * See:   docs/guide/fail-over.md "When some streams cannot fail over"; tests/unit/core/guards/test_guard_offer.c
 */
#include <string.h>

#include "farshore/core/plan/plan_pending.h"
#include "farshore/core/util/stream_ref.h"
#include "guard_impl.h"

#define ROUNDS_MOST 5

struct search {
    const struct model *model;
    struct guard_report *owner; /* stores the names */
    struct plan_request request;
    const char *excepted[PLAN_STREAMS_MOST];
    unsigned round;
};

static bool is_in_scope(const struct plan_stream *stream, const struct guard_scope *scope)
{
    return (scope->account == NULL || text_equal(scope->account, stream->account)) &&
           (scope->stream == NULL || text_equal(scope->stream, stream->origin) ||
            text_equal(scope->stream, stream->mirror));
}

static int64_t size_of(const struct search *search, const struct plan_stream *stream)
{
    return stream->naming.bytes > 0 ? stream->naming.bytes
                                    : plan_stream_bytes(search->model, stream);
}

/* Is the stream among the `count` largest of the scope? Of equal ones, the plan's last counts as largest. */
static bool is_among_largest(const struct search *search, const struct plan *plan,
                             const struct plan_stream *stream, const struct guard_scope *scope,
                             uint32_t count)
{
    int64_t own = size_of(search, stream);
    for (uint32_t i = 0; i < plan->stream_count && count > 0; i++) {
        const struct plan_stream *other = &plan->streams[i];
        int64_t size = size_of(search, other);
        bool is_larger = size > own || (size == own && other > stream);
        count -= is_larger && is_in_scope(other, scope) ? 1 : 0;
    }
    return count > 0;
}

/* Mark the streams that the STOP concerns. False if it concerns the whole plan, or none of its streams. */
static bool mark_streams(const struct search *search, const struct plan *plan,
                         const struct guard_scope *scope, bool *marks)
{
    bool has_marked = false;
    if (scope->account == NULL && !scope->is_of_largest) {
        return false;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (is_in_scope(stream, scope) &&
            (!scope->is_of_largest ||
             is_among_largest(search, plan, stream, scope, 1U << search->round))) {
            marks[i] = has_marked = true;
        }
    }
    return has_marked;
}

static bool add_exception(struct search *search, const struct plan_stream *stream)
{
    /* In the console's commands, a space would end the list. */
    const char *account =
        strchr(stream->account, ' ') != NULL ? stream->account_key : stream->account;
    if (search->request.excepted_count == PLAN_STREAMS_MOST) {
        return false;
    }
    search->excepted[search->request.excepted_count++] =
        guard_store_parts(search->owner, TEXT_PARTS(account, "/", stream->origin));
    return true;
}

/* The streams can be chosen during the hold, so the STOP that ends with it does not count. */
static bool is_lasting_stop(const struct guard_finding *row)
{
    return row->state == GUARD_STOP && !row->is_waived && !row->awaits_hold;
}

static bool has_lasting_stop(const struct guard_report *report)
{
    uint32_t at = 0;
    while (at < report->count && !is_lasting_stop(&report->rows[at])) {
        at++;
    }
    return at < report->count || (report->count == 0 && report->worst == GUARD_STOP) ||
           report->has_failed;
}

/* Add the streams of the report's STOPs to the request. False if that cannot end them all. */
static bool except_stopped(struct search *search, const struct plan *plan,
                           const struct guard_report *report)
{
    if (plan->lack != NULL || plan->has_failed || report->has_failed || plan->stream_count < 2) {
        return false;
    }
    bool *marks = alloc_zeroed(report->alloc, plan->stream_count, sizeof(*marks));
    if (marks == NULL) {
        return false;
    }
    bool is_possible = true;
    for (uint32_t i = 0; i < report->count && is_possible; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (is_lasting_stop(row)) {
            is_possible = mark_streams(search, plan, &row->scope, marks);
        }
    }
    for (uint32_t i = 0; i < plan->stream_count && is_possible; i++) {
        is_possible = !marks[i] || add_exception(search, &plan->streams[i]);
    }
    alloc_release(report->alloc, marks, plan->stream_count * sizeof(*marks));
    return is_possible;
}

/* `first` is the number of exceptions that the operator had asked for. */
static void set_offer(struct search *search, size_t first, const struct plan *others)
{
    struct guard_offer *offer = &search->owner->offer;
    TEXT_BUF_IN(list, search->owner->alloc);
    for (size_t i = first; i < search->request.excepted_count; i++) {
        strbuf_put(&list, i > first ? "," : "");
        stream_ref_put(&list, search->excepted[i]);
        offer->staying++;
    }
    for (uint32_t i = 0; i < others->stream_count; i++) {
        offer->moving += plan_takes_over(&others->streams[i]) ? 1 : 0;
    }
    offer->except =
        list.has_failed ? NULL : guard_store_parts(search->owner, TEXT_PARTS(list.text));
}

/* The remedy as a second choice: its first sentence begins with "Or". */
static const char *put_second(struct guard_report *report, const char *first, const char *remedy)
{
    bool is_capital = remedy[0] >= 'A' && remedy[0] <= 'Z';
    const char initial[] = {(char)(is_capital ? remedy[0] - 'A' + 'a' : remedy[0]), '\0'};
    return guard_store_parts(report, TEXT_PARTS(first, " Or ", initial, remedy + 1));
}

/* Giving up the names harms every stream, so a remedy that proposes it begins with the offer. */
static void advise_offer_first(struct guard_report *report)
{
    for (uint32_t i = 0; i < report->count; i++) {
        struct guard_finding *row = &report->rows[i];
        if (row->state != GUARD_STOP || !row->advises_other_names) {
            continue;
        }
        if (row->remedy[0] != '\0') {
            line_set(row->remedy, sizeof(row->remedy),
                     put_second(report, "Leave streams out with --except.", row->remedy));
        }
        if (row->console_remedy != NULL && row->console_remedy[0] != '\0') {
            row->console_remedy =
                put_second(report, "Press ^O to plan the other streams.", row->console_remedy);
        }
    }
}

void guard_find_offer(const struct model *model, const struct plan_facts *facts,
                      const struct plan_request *request, const struct plan *plan,
                      struct guard_report *report)
{
    if (!has_lasting_stop(report) || !verb_takes_except(plan->verb) || plan->asked != NULL) {
        return;
    }
    struct search search = {.model = model, .owner = report, .request = *request};
    struct plan_facts unconfirmed = *facts;
    unconfirmed.is_dry = true;
    search.request.excepted = search.excepted;
    for (size_t i = 0; i < request->excepted_count; i++) {
        search.excepted[i] = request->excepted[i];
    }
    bool continues = except_stopped(&search, plan, report);
    while (continues && search.round++ < ROUNDS_MOST) {
        struct guard_report rest;
        AUTO(plan_destroy_at) struct plan *others =
            plan_make(model, facts, &search.request, report->alloc);
        if (others == NULL) {
            return;
        }
        guard_evaluate(model, &unconfirmed, others, GUARD_ALL, report->alloc, &rest);
        if (!has_lasting_stop(&rest)) {
            set_offer(&search, request->excepted_count, others);
        }
        continues = has_lasting_stop(&rest) && except_stopped(&search, others, &rest);
        guard_report_end(&rest);
    }
    if (report->offer.except != NULL) {
        advise_offer_first(report);
    }
}

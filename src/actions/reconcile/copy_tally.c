/*
 * copy_tally.c - count and store what became of unreplicated messages.
 *
 * See:   tests/unit/actions/executor/test_run_outcome.c
 */
#include "copy_tally.h"

#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

struct copy_tally copy_tally_of(const struct copying_state *state)
{
    const struct copy_counts *counts = &state->counts;
    const struct plan_recovery *recovery = &state->recovery;
    int64_t missing = wide_signed(recovery->missing);
    return (struct copy_tally){
        .recovered = wide_signed(state->copied),
        .present = wide_minus(wide_signed(counts->there), wide_signed(state->copied)),
        .not_needed = wide_signed(counts->old + counts->expired + state->finished),
        .refused = wide_signed(counts->missing),
        .conflicting = wide_signed(counts->conflicting),
        .stranded = recovery->awaits_import ? missing : 0,
        .lost = recovery->awaits_import ? 0 : missing,
        .has_unread = recovery->awaits_import,
        .is_open = !recovery->awaits_import &&
                   (missing > 0 || recovery->unknown > 0 || recovery->is_open)};
}

void copy_tally_put(const struct copy_tally *tally, struct strbuf *out)
{
    JSON_PUT(out, JSON_INT("recovered", tally->recovered), JSON_INT("present", tally->present),
             JSON_INT("not_needed", tally->not_needed), JSON_INT("refused", tally->refused),
             JSON_INT("conflicting", tally->conflicting), JSON_INT("stranded", tally->stranded),
             JSON_INT("lost", tally->lost), JSON_BOOL("has_unread", tally->has_unread),
             JSON_BOOL("is_open", tally->is_open));
}

bool copy_tally_read(const char *json, struct copy_tally *out)
{
    struct json_span object = json_span_text(json);
    *out = (struct copy_tally){.recovered = wide_signed(json_u64(object, "recovered")),
                               .present = wide_signed(json_u64(object, "present")),
                               .not_needed = wide_signed(json_u64(object, "not_needed")),
                               .refused = wide_signed(json_u64(object, "refused")),
                               .conflicting = wide_signed(json_u64(object, "conflicting")),
                               .stranded = wide_signed(json_u64(object, "stranded")),
                               .lost = wide_signed(json_u64(object, "lost")),
                               .has_unread = json_is_true(object, "has_unread"),
                               .is_open = json_is_true(object, "is_open")};
    return json_has(object, "recovered");
}

void copy_tally_add(struct copy_tally *sum, const struct copy_tally *step, enum copy_turn turn)
{
    sum->recovered = wide_add(sum->recovered, step->recovered);
    sum->refused = wide_add(sum->refused, step->refused);
    if (turn != COPY_SECOND) {
        sum->present = wide_add(sum->present, step->present);
        sum->not_needed = wide_add(sum->not_needed, step->not_needed);
    }
    if (turn != COPY_FIRST) {
        sum->stranded = wide_add(sum->stranded, step->stranded);
        sum->lost = wide_add(sum->lost, step->lost);
        sum->has_unread = sum->has_unread || step->has_unread;
        sum->is_open = sum->is_open || step->is_open;
    }
}

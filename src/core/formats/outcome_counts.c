/*
 * outcome_counts.c - print a run's tally, and write and read the counts of runs and steps.
 *
 * Rules: "0 lost" is printed only if every source was read, and none may lack a message. The JSON
 *        members are stored, and never change.
 * See:   tests/unit/actions/executor/test_run_outcome.c; tests/unit/report/incident/test_net_loss.c
 */
#include "farshore/core/formats/outcome_counts.h"

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "released_counts.h"

#define PRINT(out, ...) json_print_object((out), COUNTS_BYTES, JSON_ITEMS(__VA_ARGS__))
#define JSON_RANGE(key, range)                                                                     \
    JSON_NESTED(key, JSON_INT("low", (range).low), JSON_INT("high", (range).high))

bool copy_tally_is_idle(const struct copy_tally *tally)
{
    return tally->recovered == 0 && tally->refused == 0 && tally->conflicting == 0 &&
           !tally->has_unread && !tally->is_open;
}

static void put_if_any(int64_t count, const char *words, struct strbuf *out)
{
    char number[NUMBER_TEXT_BYTES];
    if (count > 0) {
        number_print_grouped(number, count);
        STRBUF_PUT(out, ", ", number, " ", words);
    }
}

void copy_tally_print(const struct copy_tally *tally, struct strbuf *out)
{
    char number[NUMBER_TEXT_BYTES];
    number_print_grouped(number, tally->recovered);
    STRBUF_PUT(out, number, tally->recovered == 1 ? " message" : " messages", " recovered");
    put_if_any(tally->in_doubt, "of them possibly a second time", out);
    put_if_any(tally->present, "already present", out);
    put_if_any(tally->not_needed, "not needed", out);
    put_if_any(tally->refused, "refused", out);
    put_if_any(tally->conflicting, "conflicting", out);
    put_if_any(tally->stranded, "or more still stranded", out);
    put_if_any(tally->lost, "or more lost", out);
    if (tally->has_unread && tally->stranded == 0) {
        strbuf_put(out, ", more may be stranded");
    }
    if (tally->lost == 0 && tally->is_open) {
        strbuf_put(out, ", an unknown number lost");
    } else if (tally->lost == 0 && !tally->has_unread) {
        strbuf_put(out, ", 0 lost");
    }
}

/* ---- JSON ---- */

static int64_t read_count(struct json_span object, const char *key)
{
    return wide_signed(json_u64(object, key));
}

static int64_t read_count_or_unknown(struct json_span object, const char *key)
{
    int64_t count = -1;
    return json_get_i64(object, key, &count) && count >= 0 ? count : -1;
}

static struct message_range read_range(struct json_span object)
{
    int64_t low = read_count(object, "low"), high = read_count_or_unknown(object, "high");
    return (struct message_range){low, high < 0 ? -1 : wide_later(low, high)};
}

static struct copy_tally read_tally(struct json_span object)
{
    return (struct copy_tally){.recovered = read_count(object, "recovered"),
                               .in_doubt = read_count(object, "in_doubt"),
                               .present = read_count(object, "present"),
                               .not_needed = read_count(object, "not_needed"),
                               .refused = read_count(object, "refused"),
                               .conflicting = read_count(object, "conflicting"),
                               .stranded = read_count(object, "stranded"),
                               .lost = read_count(object, "lost"),
                               .has_unread = json_is_true(object, "has_unread"),
                               .is_open = json_is_true(object, "is_open")};
}

const char *copy_tally_json(const struct copy_tally *tally, char out[COUNTS_BYTES])
{
    return PRINT(out, JSON_INT("recovered", tally->recovered), JSON_INT("present", tally->present),
                 JSON_INT("not_needed", tally->not_needed), JSON_INT("refused", tally->refused),
                 JSON_INT("conflicting", tally->conflicting), JSON_INT("stranded", tally->stranded),
                 JSON_INT("lost", tally->lost), JSON_BOOL("has_unread", tally->has_unread),
                 JSON_BOOL("is_open", tally->is_open),
                 JSON_IF(tally->in_doubt > 0, JSON_INT("in_doubt", tally->in_doubt)));
}

bool copy_tally_read(const char *json, struct copy_tally *out)
{
    *out = read_tally(json_span_text(json));
    return json_has(json_span_text(json), "recovered");
}

const char *outcome_counts_json(const struct outcome_counts *counts, char out[COUNTS_BYTES])
{
    char tally[COUNTS_BYTES];
    return PRINT(
        out, JSON_INT("streams", counts->streams), JSON_INT("streams_read", counts->streams_read),
        JSON_INT("without_mirror", counts->bare),
        JSON_INT("reconciled_during_run", counts->during_run),
        JSON_BOOL("is_uncounted", counts->is_uncounted),
        JSON_IF(counts->left_out > 0, JSON_INT("left_out", counts->left_out)),
        JSON_IF(counts->left_out > 0, JSON_TEXT("left_out_names", counts->left_out_names)),
        JSON_IF(counts->was_dns_there, JSON_BOOL("was_dns_there", true)),
        JSON_IF(counts->has_estimate, JSON_RANGE("stranded", counts->stranded)),
        JSON_IF(counts->has_estimate, JSON_RANGE("lost", counts->lost)),
        JSON_IF(counts->has_tally, JSON_RAW("tally", copy_tally_json(&counts->tally, tally))));
}

struct outcome_counts outcome_counts_read(const char *json, const char *text)
{
    if (json == NULL) {
        return released_outcome_counts(text);
    }
    struct json_span object = json_span_text(json);
    struct outcome_counts counts = {.streams = read_count(object, "streams"),
                                    .streams_read = read_count(object, "streams_read"),
                                    .bare = read_count(object, "without_mirror"),
                                    .during_run = read_count(object, "reconciled_during_run"),
                                    .left_out = read_count(object, "left_out"),
                                    .was_dns_there = json_is_true(object, "was_dns_there"),
                                    .is_uncounted = json_is_true(object, "is_uncounted"),
                                    .has_estimate = json_has(object, "lost"),
                                    .has_tally = json_has(object, "tally"),
                                    .tally = read_tally(json_get(object, "tally"))};
    char names[LEFT_OUT_BYTES];
    if (json_get_text(object, "left_out_names", names, sizeof(names))) {
        text_copy(counts.left_out_names, sizeof(counts.left_out_names), names);
    }
    if (counts.has_estimate) {
        counts.stranded = read_range(json_get(object, "stranded"));
        counts.lost = read_range(json_get(object, "lost"));
    }
    return counts;
}

const char *step_counts_json(const struct step_counts *counts, char out[COUNTS_BYTES])
{
    char left[COUNTS_BYTES];
    return PRINT(out, JSON_INT("found", counts->found), JSON_INT("copied", counts->copied),
                 JSON_INT("finished", counts->finished),
                 JSON_BOOL("has_warning", counts->has_warning),
                 JSON_IF(!copy_tally_is_idle(&counts->left),
                         JSON_RAW("left", copy_tally_json(&counts->left, left))));
}

struct step_counts step_counts_read(const char *json, const char *text)
{
    if (json == NULL) {
        return released_step_counts(text != NULL ? text : "");
    }
    struct json_span object = json_span_text(json);
    return (struct step_counts){.found = read_count_or_unknown(object, "found"),
                                .copied = read_count_or_unknown(object, "copied"),
                                .finished = read_count(object, "finished"),
                                .has_warning = json_is_true(object, "has_warning"),
                                .left = read_tally(json_get(object, "left"))};
}

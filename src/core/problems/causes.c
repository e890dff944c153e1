/*
 * causes.c - see causes.h.
 */
#include "causes.h"

#include <string.h>

#include "core/health/judge.h"
#include "farshore/base/array.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/views/view_account.h"

#define KIB 1024

const char *cause_print(size_t (*print)(char *out, int64_t number), char *out, int64_t number)
{
    (void)print(out, number);
    return out;
}

/* Both numbers have the largest unit in which the limit has two digits. */
const char *cause_print_fill(char out[PROBLEM_NAME_BYTES], const struct fill_view *fill)
{
    static const char *const units[] = {"bytes", "KiB", "MiB", "GiB", "TiB"};
    size_t unit = 0;
    int64_t size = 1;
    while (!fill->is_msgs && unit + 1 < ARRAY_COUNT(units) && fill->limit / size / KIB >= 10) {
        size *= KIB;
        unit++;
    }
    problem_print(out, PROBLEM_NAME_BYTES, "%s of %s %s%s",
                  COUNT_TEXT(wide_add(fill->used, size / 2) / size),
                  COUNT_TEXT(wide_add(fill->limit, size / 2) / size),
                  fill->is_msgs ? "messages" : units[unit],
                  fill->is_in_memory && !fill->is_msgs ? " in memory" : "");
    return out;
}

const char *cause_server_limit(const struct fill_view *fill)
{
    return fill->is_in_memory ? "max_memory_store" : "max_file_store";
}

void cause_print_filler(struct problem *problem, struct filler_view filler)
{
    if (filler.stream == NULL) {
        return;
    }
    PROBLEM_PRINT(problem->title, "%s, %d %% in %s%s", problem->text, filler.pct, filler.stream,
                  filler.mirror_pct > 0 ? " and its mirror" : "");
    if (filler.mirror_pct > 0) {
        PROBLEM_PRINT(problem->cause, "Stream %s takes %d %% of that storage, and its mirror %d %%",
                      filler.stream, filler.pct - filler.mirror_pct, filler.mirror_pct);
    } else {
        PROBLEM_PRINT(problem->cause, "Stream %s takes %d %% of that storage", filler.stream,
                      filler.pct);
    }
}

void cause_print_raise(struct problem *problem, const struct stream_row *row, const char *limit)
{
    bool needs_repair = row->first_mirror != ROW_NONE && !row->traits.drops_consumed;
    PROBLEM_PRINT(problem->remedy, "Raise %s of %s%s", limit, row->stream,
                  needs_repair ? ", then `farshore run repair` for its mirror" : "");
}

void stream_set_add(struct stream_set *set, const struct stream_row *row)
{
    if (!coverage_is_own(row->stream)) {
        set->count++;
        set->busiest =
            set->busiest == NULL || row->last_seq > set->busiest->last_seq ? row : set->busiest;
    }
}

struct stream_set stream_set_of(const struct model *model, enum stream_writes state,
                                const char *account)
{
    struct stream_set set = {0};
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if ((account == NULL || text_equal(row->account, account)) &&
            view_stream_writes(model, i).state == state) {
            stream_set_add(&set, row);
        }
    }
    return set;
}

bool cause_stops_all_writes(const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        enum stream_writes state = view_stream_writes(model, i).state;
        if ((state == WRITES_OK || state == WRITES_SLOW || state == WRITES_UNKNOWN) &&
            !coverage_is_own(model->streams[i].stream)) {
            return false;
        }
    }
    return true;
}

void cause_print_hurt(struct problem *problem, struct stream_set set, const char *of_one,
                      const char *of_many)
{
    if (set.count == 1) {
        PROBLEM_PRINT(problem->hurts, "%s %s", set.busiest->stream, of_one);
    } else if (set.count > 1) {
        PROBLEM_PRINT(problem->hurts, "%s streams %s", COUNT_TEXT(set.count), of_many);
    }
}

static int64_t probes_fail_for(const struct model *model, const struct alarm_view *alarm)
{
    int64_t for_ns = 0;
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *write = &model->writes[i];
        if (write_has_failed(write) && text_equal(write->stream, alarm->stream) &&
            write->via == write->owner_region &&
            model_age(model, write->mono_ns) <= MISSES * model->interval_ns &&
            (write->account_key == NULL ||
             text_equal(view_account_name(model, write->account_key), alarm->account))) {
            for_ns = wide_later(for_ns, model_age(model, write->failing_mono_ns));
        }
    }
    return for_ns;
}

void cause_describe_probes(const struct model *model, const struct alarm_view *alarm,
                           struct problem *problem)
{
    uint32_t at = model_find_stream_in(model, model_find_region(model, alarm->region),
                                       alarm->account, alarm->stream);
    const struct stream_writes_view writes =
        at != ROW_NONE ? view_stream_writes(model, at) : (struct stream_writes_view){0};
    problem->for_ns = probes_fail_for(model, alarm);
    if (writes.state == WRITES_FAILING && writes.error != NULL) {
        PROBLEM_PRINT(problem->cause, "The cause is unknown; a write probe gets \"%s\"",
                      writes.error);
    } else if (writes.state == WRITES_FAILING) {
        PROBLEM_PRINT(problem->cause, "The cause is unknown; no stream replies to a write probe");
    }
}

struct problem *cause_add_of_stream(struct problem_search *search, enum severity severity,
                                    const struct stream_row *stream, const char *part)
{
    char subject[PROBLEM_NAME_BYTES];
    PROBLEM_PRINT(subject, "%s/%s%s%s", stream->account, stream->stream, part != NULL ? "/" : "",
                  part != NULL ? part : "");
    struct problem *problem = problem_add(search, severity, subject);
    PROBLEM_PRINT(problem->brief, "%s %s", problem->state, part != NULL ? part : stream->stream);
    PROBLEM_PRINT(problem->account, "%s", stream->account);
    if (stream->region != ROW_NONE) {
        PROBLEM_PRINT(problem->region, "%s", search->model->regions[stream->region].name);
    }
    return problem;
}

/* A run pauses and recreates consumers, and reports on them itself. */
void cause_find_consumers(struct problem_search *search, enum reader_trouble trouble,
                          void (*describe)(struct problem *problem, const struct stream_row *stream,
                                           const struct reader_trouble_view *reader))
{
    const struct model *model = search->model;
    uint32_t count = problem_waits_for_run(search) ? 0 : model->consumer_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct reader_trouble_view reader = view_consumer_trouble(model, i);
        const struct stream_row *stream = &model->streams[model->consumers[i].stream];
        if (reader.trouble == trouble) {
            struct problem *problem =
                cause_add_of_stream(search, SEV_WARN, stream, reader.consumer);
            problem->for_ns = reader.for_ns;
            PROBLEM_PRINT(problem->brief, "%s: consumer %s", problem->state, reader.consumer);
            describe(problem, stream, &reader);
        }
    }
}

bool cause_is_one_of(const struct problem *problem, const struct problem_kind *const *kinds)
{
    while (*kinds != NULL && *kinds != problem->kind) {
        kinds++;
    }
    return *kinds != NULL && !problem->is_outage;
}

bool cause_shares_account(const struct problem *cause, const struct problem *effect)
{
    return effect->account[0] == '\0' || strcmp(cause->account, effect->account) == 0;
}

bool cause_shares_region(const struct problem *cause, const struct problem *effect)
{
    return effect->region[0] == '\0' || strcmp(cause->region, effect->region) == 0;
}

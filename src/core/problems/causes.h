/*
 * causes.h - what the kinds of problem_list_causes.h share.
 */
#ifndef FARSHORE_CORE_PROBLEMS_CAUSES_H
#define FARSHORE_CORE_PROBLEMS_CAUSES_H

#include "core/model/model_impl.h"
#include "farshore/base/number.h"
#include "farshore/core/views/view_reader_trouble.h"
#include "farshore/core/views/view_storage.h"
#include "farshore/core/views/view_stream_writes.h"
#include "search.h"

/* Texts for one PROBLEM_PRINT(). Each lives until the end of the enclosing block. */
#define COUNT_TEXT(count) cause_print(number_print_grouped, (char[NUMBER_TEXT_BYTES]){0}, (count))
#define CLOCK_TEXT(ns) cause_print(duration_print_clock, (char[DURATION_TEXT_BYTES]){0}, (ns))
#define FILL_TEXT(fill) cause_print_fill((char[PROBLEM_NAME_BYTES]){0}, (fill))
const char *cause_print(size_t (*print)(char *out, int64_t number), char *out, int64_t number);
const char *cause_print_fill(char out[PROBLEM_NAME_BYTES], const struct fill_view *fill);

/* The server's setting that is this limit. */
const char *cause_server_limit(const struct fill_view *fill);

/* Name the stream that takes most of a limit, as the cause and after the text. */
void cause_print_filler(struct problem *problem, struct filler_view filler);

/* Advise raising a stream's limit. Its mirror keeps the old one until a repair, except for a queue's. */
void cause_print_raise(struct problem *problem, const struct stream_row *row, const char *limit);

/* Some of the applications' streams. The busiest of them stands for all. */
struct stream_set {
    const struct stream_row *busiest; /* NULL: it is empty */
    int64_t count;
};
void stream_set_add(struct stream_set *set, const struct stream_row *row);

/* The streams that are in this state, of one account or, with NULL, of all. */
struct stream_set stream_set_of(const struct model *model, enum stream_writes state,
                                const char *account);
/* For problem.is_total: is every stream of the applications known to refuse writes? */
bool cause_stops_all_writes(const struct model *model);

/* "ORDERS refuses writes" or "5 streams refuse writes", which fits the headline; nothing for an empty set. */
void cause_print_hurt(struct problem *problem, struct stream_set set, const char *of_one,
                      const char *of_many);

/* Date the problem by this stream's failing probes. If no evidence explains them, say so, and quote the server. */
void cause_describe_probes(const struct model *model, const struct alarm_view *alarm,
                           struct problem *problem);

/* Add a problem with the subject ACCOUNT/STREAM, or ACCOUNT/STREAM/PART unless part is NULL. */
struct problem *cause_add_of_stream(struct problem_search *search, enum severity severity,
                                    const struct stream_row *stream, const char *part);

/* Add a warning for each consumer with this trouble, and let `describe` fill it in. */
void cause_find_consumers(struct problem_search *search, enum reader_trouble trouble,
                          void (*describe)(struct problem *problem, const struct stream_row *stream,
                                           const struct reader_trouble_view *reader));

/* Is it of one of these kinds? A silent region is nothing's effect. */
#define PROBLEM_IS(problem, ...)                                                                   \
    cause_is_one_of((problem), (const struct problem_kind *const[]){__VA_ARGS__, NULL})
bool cause_is_one_of(const struct problem *problem, const struct problem_kind *const *kinds);

/* Are the two in the same account, or region? One that names none may be anywhere. */
bool cause_shares_account(const struct problem *cause, const struct problem *effect);
bool cause_shares_region(const struct problem *cause, const struct problem *effect);

#endif

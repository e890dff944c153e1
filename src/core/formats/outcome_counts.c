/*
 * outcome_counts.c - print a run's tally, and read the numbers of an outcome back.
 *
 * How:   an outcome is a list of clauses, each a number or a range with some words. The failover's clauses are
 *        those of plan_outcome.c.
 * Rules: "0 lost" is printed only if every source was read, and none may lack a message. A tally that
 *        does not end in such a clause is read as open. Recordings store these words, so they must stay readable.
 * See:   tests/unit/actions/executor/test_run_outcome.c; tests/unit/report/incident/test_net_loss.c
 */
#include "farshore/core/formats/outcome_counts.h"

#include <stddef.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

#define MAY_BE_STRANDED "more may be stranded"
#define MAY_BE_LOST "an unknown number lost"
#define NONE_LOST "0 lost"

/* The counts that are printed only if they are not 0. */
static const struct {
    const char *words;
    size_t offset;
} terms[] = {
    {" already present", offsetof(struct copy_tally, present)},
    {" not needed", offsetof(struct copy_tally, not_needed)},
    {" refused", offsetof(struct copy_tally, refused)},
    {" conflicting", offsetof(struct copy_tally, conflicting)},
    {" or more still stranded", offsetof(struct copy_tally, stranded)},
    {" or more lost", offsetof(struct copy_tally, lost)},
};

bool copy_tally_is_idle(const struct copy_tally *tally)
{
    return tally->recovered == 0 && tally->refused == 0 && tally->conflicting == 0 &&
           !tally->has_unread && !tally->is_open;
}

void copy_tally_print(const struct copy_tally *tally, struct strbuf *out)
{
    char number[NUMBER_TEXT_BYTES];
    number_print_grouped(number, tally->recovered);
    STRBUF_PUT(out, number, tally->recovered == 1 ? " message" : " messages", " recovered");
    for (size_t i = 0; i < ARRAY_COUNT(terms); i++) {
        int64_t count = 0;
        memcpy(&count, (const char *)tally + terms[i].offset, sizeof(count));
        if (count > 0) {
            number_print_grouped(number, count);
            STRBUF_PUT(out, ", ", number, terms[i].words);
        }
    }
    if (tally->has_unread && tally->stranded == 0) {
        strbuf_put(out, ", " MAY_BE_STRANDED);
    }
    if (tally->lost == 0 && tally->is_open) {
        strbuf_put(out, ", " MAY_BE_LOST);
    } else if (tally->lost == 0 && !tally->has_unread) {
        strbuf_put(out, ", " NONE_LOST);
    }
}

/* ---- reading ---- */

static bool skip(const char **at, const char *words)
{
    size_t length = strlen(words);
    bool is_there = strncmp(*at, words, length) == 0;
    *at += is_there ? length : 0;
    return is_there;
}

/* "1,204"; -1 if the text does not begin with a digit. */
static int64_t read_number(const char **at)
{
    int64_t number = -1;
    for (; (**at >= '0' && **at <= '9') || (**at == ',' && number >= 0); (*at)++) {
        number = **at == ',' ? number : wide_add(wide_scale(number, 10, 1), **at - '0');
    }
    return number;
}

static void skip_noun(const char **at, const char *noun)
{
    if (skip(at, noun)) {
        (void)skip(at, "s");
    }
}

/* The inverse of message_range_print(). */
static bool read_range(const char **at, struct message_range *out)
{
    *out = (struct message_range){.high = -1};
    if (skip(at, "an unknown number of messages")) {
        return true;
    }
    out->low = read_number(at);
    out->high = skip(at, "-")          ? wide_later(out->low, read_number(at))
                : skip(at, " or more") ? -1
                                       : out->low;
    skip_noun(at, " message");
    return out->low >= 0;
}

static void read_tally_clause(const char *clause, struct copy_tally *tally)
{
    const char *words = clause;
    int64_t count = read_number(&words);
    for (size_t i = 0; count >= 0 && i < ARRAY_COUNT(terms); i++) {
        if (text_equal(words, terms[i].words)) {
            memcpy((char *)tally + terms[i].offset, &count, sizeof(count));
        }
    }
    if (!tally->has_unread && (tally->stranded > 0 || text_equal(clause, MAY_BE_STRANDED))) {
        tally->has_unread = true;
        tally->is_open = false;
    }
    tally->is_open = tally->lost > 0 || text_equal(clause, MAY_BE_LOST) ||
                     (tally->is_open && !text_equal(clause, NONE_LOST));
}

/* "5 streams failed over", "1 of 2 streams reconciled", "3 streams without a mirror left behind" */
static bool read_streams(const char *at, struct outcome_counts *out)
{
    int64_t count = read_number(&at);
    int64_t all = skip(&at, " of ") ? read_number(&at) : count;
    if (count < 0 || all < count || (!skip(&at, " stream") && !skip(&at, " mirror"))) {
        return false;
    }
    (void)skip(&at, "s");
    if (skip(&at, " without a mirror")) {
        out->bare = count;
    } else if (text_equal(at, OUTCOME_DURING_RUN)) {
        out->during_run = count;
    } else {
        out->streams = all;
        out->streams_read = count;
    }
    return true;
}

static void read_clause(const char *clause, struct outcome_counts *out)
{
    struct message_range range;
    if (read_streams(clause, out)) {
        return;
    }
    if (out->has_tally) {
        read_tally_clause(clause, &out->tally);
    } else if (text_equal(clause, OUTCOME_UNCOUNTED)) {
        out->is_uncounted = true;
    } else if (!read_range(&clause, &range)) {
        return;
    } else if (text_equal(clause, " recovered")) {
        out->has_tally = true;
        out->tally = (struct copy_tally){.recovered = range.low, .is_open = true};
    } else if (skip(&clause, " stranded in ")) {
        out->stranded = range;
    } else if (text_equal(clause, " lost")) {
        out->has_estimate = true;
        out->lost = range;
    }
}

struct outcome_counts outcome_counts_read(const char *text)
{
    struct outcome_counts counts = {0};
    char outcome[RUN_OUTCOME_BYTES];
    (void)run_outcome_split(text, outcome);
    char *clause = outcome;
    for (char *at = outcome; *at != '\0'; at++) {
        if (at[0] == ',' && at[1] == ' ') {
            *at = '\0';
            read_clause(clause, &counts);
            clause = at + 2;
        }
    }
    read_clause(clause, &counts);
    return counts;
}

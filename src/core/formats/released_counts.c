/*
 * released_counts.c - see released_counts.h.
 *
 * How:   an outcome is a list of clauses, each a number or a range with some words.
 * Rules: these words are in stored journals and recordings, and never change with today's messages.
 *        A tally that does not end in "0 lost" is read as open.
 * See:   tests/unit/report/incident/test_net_loss.c
 */
#include "released_counts.h"

#include <stddef.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

#define DIGITS_MOST 14
#define MAY_BE_STRANDED "more may be stranded"
#define MAY_BE_LOST "an unknown number lost"
#define NONE_LOST "0 lost"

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

/* ---- a run's outcome ---- */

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

/* "12 messages", "3-12 messages" or "3 or more messages" */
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
    } else if (text_equal(at, " reconciled during the run")) {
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
    } else if (text_equal(clause, "an unknown number of messages recovered")) {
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

struct outcome_counts released_outcome_counts(const char *text)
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

/* ---- a step's result ---- */

/* The number, such as "1,204", that ends where `words` begin in the text; -1 if there is none. */
static int64_t number_before(const char *text, const char *words)
{
    const char *end = strstr(text, words);
    int64_t number = 0, scale = 1;
    int digits = 0;
    for (const char *at = end; at != NULL && at > text && at[-1] != ' '; at--) {
        if (at[-1] == ',') {
            continue;
        }
        if (at[-1] < '0' || at[-1] > '9' || ++digits > DIGITS_MOST) {
            return -1;
        }
        number += (at[-1] - '0') * scale;
        scale *= 10;
    }
    return digits > 0 ? number : -1;
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

struct step_counts released_step_counts(const char *text)
{
    const char *but = strstr(text, "; BUT ");
    bool has_unread = strstr(text, " in the gates' folders") != NULL;
    struct step_counts counts = {
        .found = number_before(text, " unreplicated messages"),
        .copied = number_before(text, " copied now"),
        .finished = wide_count(number_before(text, " left out, their consumers ")),
        .has_warning = but != NULL || strstr(text, " REFUSES ITS ") != NULL,
        .left = {.refused = wide_count(number_before(text, " are saved in ")),
                 .conflicting = wide_count(number_before(text, " NOT APPENDED")),
                 .stranded = wide_count(number_before(text, " or more messages are only")),
                 .lost = wide_count(number_before(text, " or more messages are lost")),
                 .has_unread = has_unread,
                 .is_open = !has_unread && but != NULL && !begins_with(but, "; BUT the bucket")}};
    if (strstr(text, " messages were copied to ") != NULL) { /* by an ERASE */
        counts.found = counts.copied = number_before(text, " messages were copied to ");
    } else if (begins_with(text, "nothing was ")) {
        counts.found = counts.copied = 0;
    }
    return counts;
}

/*
 * run_outcome.c - split a completed run's final text, and print the ranges of messages in it.
 */
#include "farshore/core/formats/run_outcome.h"

#include "core/util/line.h"
#include "farshore/core/util/wide.h"

const char *run_outcome_split(const char *text, char outcome[RUN_OUTCOME_BYTES])
{
    text = text != NULL ? text : "";
    size_t length = 0;
    while (text[length] != '\0' && (text[length] != ';' || text[length + 1] != ' ')) {
        length++;
    }
    text_copy(outcome, length < RUN_OUTCOME_BYTES ? length + 1 : RUN_OUTCOME_BYTES, text);
    if (text_equal(outcome, RUN_OUTCOME_PLAIN)) {
        outcome[0] = '\0';
    }
    return text[length] != '\0' ? text + length + 2 : "";
}

void message_range_add(struct message_range *sum, int64_t low, int64_t high)
{
    sum->low = wide_add(sum->low, wide_count(low));
    sum->high = sum->high < 0 || high < 0 ? -1 : wide_add(sum->high, wide_later(low, high));
}

void message_range_print(struct message_range range, char *line, size_t line_bytes)
{
    if (range.high < 0 && range.low == 0) {
        line_add(line, line_bytes, "an unknown number of messages");
        return;
    }
    line_count(line, line_bytes, range.low);
    if (range.high < 0) {
        line_add(line, line_bytes, " or more");
    } else if (range.high > range.low) {
        line_add(line, line_bytes, "-");
        line_count(line, line_bytes, range.high);
    }
    line_add(line, line_bytes, range.low == 1 && range.high == 1 ? " message" : " messages");
}

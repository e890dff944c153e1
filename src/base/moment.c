/*
 * moment.c - parse a position in a recording as people type it, such as 03:10.
 *
 * How:   every form is completed to RFC 3339; a time of day is tried on three adjacent days.
 * Rules: pure.
 * See:   tests/unit/base/test_moment.c
 */
#include "farshore/base/moment.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"

#define NS_PER_DAY (24 * 60 * NS_PER_MINUTE)
#define DATE_BYTES (sizeof("2026-11-23") - 1)
#define MINUTE_BYTES (sizeof("03:12") - 1)
#define TEXT_BYTES 64

/* A time that was typed, and for how long it lasts: a second, or its whole minute. */
struct typed {
    int64_t at_ns, for_ns;
};

/*
 * "03:12", "3:12:44.5Z", "03:12:44+01:00" on a day ("2026-11-23"). What follows hours and minutes
 * is as in RFC 3339, where seconds and zone may be missing.
 */
static bool parse_on_day(const char *day, const char *text, struct typed *out)
{
    bool has_short_hour = text[0] != '\0' && text[1] == ':';
    char whole[TEXT_BYTES];
    const char *rest;
    size_t seconds;
    int length;

    if (strlen(text) + has_short_hour < MINUTE_BYTES) {
        return false;
    }
    rest = text + MINUTE_BYTES - has_short_hour;
    seconds = rest[0] == ':' ? 1 + strspn(rest + 1, "0123456789.") : 0;
    length = snprintf(whole, sizeof(whole), "%.10sT%s%.*s%.*s%s", day, has_short_hour ? "0" : "",
                      (int)(rest - text) + (int)seconds, text, seconds == 0 ? 3 : 0, ":00",
                      rest[seconds] == '\0' ? "Z" : rest + seconds);
    out->for_ns = seconds == 0 ? NS_PER_MINUTE : NS_PER_S;
    return length > 0 && (size_t)length < sizeof(whole) &&
           time_parse_rfc3339(whole, (size_t)length, &out->at_ns);
}

static bool is_within(const struct typed *typed, const struct moment_range *range)
{
    return typed->at_ns > range->first_at_ns - typed->for_ns && typed->at_ns <= range->last_at_ns;
}

/* A file may contain any time: clamp it so that additions cannot overflow. */
static int64_t clamp_time(int64_t at_ns)
{
    return at_ns < 0 ? 0 : at_ns > INT64_MAX / 2 ? INT64_MAX / 2 : at_ns;
}

static int64_t distance(int64_t a_ns, int64_t b_ns)
{
    return a_ns > b_ns ? a_ns - b_ns : b_ns - a_ns;
}

/* Tries the current and both adjacent days, and prefers the nearest match within the range. */
static bool parse_time_of_day(const char *text, const struct moment_range *range, struct typed *out)
{
    bool is_found = false;
    char day[DURATION_TEXT_BYTES];
    struct typed typed;

    for (int i = -1; i <= 1; i++) {
        (void)time_print_iso(day, range->here_at_ns + i * NS_PER_DAY);
        if (!parse_on_day(day, text, &typed)) {
            return false;
        }
        if (!is_found ||
            (is_within(&typed, range) &&
             (!is_within(out, range) || distance(typed.at_ns, range->here_at_ns) <
                                            distance(out->at_ns, range->here_at_ns)))) {
            *out = typed;
            is_found = true;
        }
    }
    return true;
}

static bool parse_date_time(const char *text, struct typed *out)
{
    return strlen(text) > DATE_BYTES && strchr("Tt ", text[DATE_BYTES]) != NULL &&
           parse_on_day(text, text + DATE_BYTES + 1, out);
}

static enum fs_status out_of_range_error(const struct moment_range *range, struct err *err)
{
    char first[DURATION_TEXT_BYTES];
    char last[DURATION_TEXT_BYTES];
    bool is_one_day;

    (void)time_print_iso(first, range->first_at_ns);
    (void)time_print_iso(last, range->last_at_ns);
    is_one_day = strncmp(first, last, DATE_BYTES) == 0;
    return err_set(err, ST_INVALID, "the recording covers %.19sZ to %.*sZ", first,
                   is_one_day ? 8 : 19, is_one_day ? last + DATE_BYTES + 1 : last);
}

enum fs_status moment_parse(const char *text, const struct moment_range *range, struct moment *out,
                            struct err *err)
{
    const struct moment_range clamped = {.first_at_ns = clamp_time(range->first_at_ns),
                                         .last_at_ns = clamp_time(range->last_at_ns),
                                         .here_at_ns = clamp_time(range->here_at_ns)};
    struct typed typed;
    int64_t ns;

    *out = (struct moment){.is_offset = false};
    if (strcmp(text, "start") == 0 || strcmp(text, "end") == 0) {
        out->ns = text[0] == 's' ? clamped.first_at_ns : clamped.last_at_ns;
        return ST_OK;
    }
    if ((text[0] == '-' || text[0] == '+') && duration_parse(text + 1, strlen(text + 1), &ns)) {
        *out = (struct moment){.is_offset = true, .ns = text[0] == '-' ? -ns : ns};
        return ST_OK;
    }
    if (!parse_date_time(text, &typed) && !parse_time_of_day(text, &clamped, &typed)) {
        return err_set(err, ST_INVALID, "expected 03:12, 03:12:44, 2026-11-23T03:12Z, -5m or +90s");
    }
    if (!is_within(&typed, &clamped)) {
        return out_of_range_error(&clamped, err);
    }
    out->ns = typed.at_ns < clamped.first_at_ns ? clamped.first_at_ns : typed.at_ns;
    return ST_OK;
}

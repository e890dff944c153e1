/*
 * time.c - points in time as text, in UTC.
 *
 * Why:   strptime() accepts blanks, short fields and 31 February, so the form is checked here.
 * Rules: pure; core may use all of it. int64_t nanoseconds hold the years 1677 to 2262.
 * See:   RFC 3339; tests/unit/base/test_time.c
 */
#include <stdckdint.h>
#include <stdio.h>
#include <time.h>

#include "farshore/base/duration.h"

#define DATE_TIME_BYTES (sizeof "2026-11-23T03:12:44" - 1)

/* Exactly count digits, at most 9; -1 when one is not. */
static int parse_digits(const char *text, size_t count)
{
    int value = 0;
    for (size_t i = 0; i < count; i++) {
        if (text[i] < '0' || text[i] > '9') {
            return -1;
        }
        value = value * 10 + (text[i] - '0');
    }
    return value;
}

/* hh:mm within a day, as seconds; -1 when it is none. */
static int64_t parse_hour_minute(const char *text)
{
    int64_t hour = parse_digits(text, 2);
    int64_t minute = parse_digits(text + 3, 2);
    if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || text[2] != ':') {
        return -1;
    }
    return hour * 3600 + minute * 60;
}

/* YYYY-MM-DDThh:mm:ss, DATE_TIME_BYTES long, to seconds since 1970 as if it were UTC. */
static bool parse_date_time(const char *text, int64_t *out_s)
{
    int year = parse_digits(text, 4);
    int month = parse_digits(text + 5, 2);
    int day = parse_digits(text + 8, 2);
    int64_t of_day = parse_hour_minute(text + 11);
    int second = parse_digits(text + 17, 2);
    if (text[4] != '-' || text[7] != '-' || (text[10] != 'T' && text[10] != 't') ||
        text[16] != ':' || year < 0 || of_day < 0 || second < 0 || second > 59) {
        return false;
    }
    struct tm date = {.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    *out_s = timegm(&date) + of_day + second;
    /* timegm() moves a date that does not exist into another month. */
    return date.tm_mon == month - 1 && date.tm_mday == day;
}

/* "Z" or "+hh:mm", the whole of text, to seconds east of UTC. */
static bool parse_zone(const char *text, size_t count, int64_t *out_s)
{
    if (count == 1 && (text[0] == 'Z' || text[0] == 'z')) {
        *out_s = 0;
        return true;
    }
    if (count != sizeof "+hh:mm" - 1 || (text[0] != '+' && text[0] != '-')) {
        return false;
    }
    int64_t offset_s = parse_hour_minute(text + 1);
    *out_s = text[0] == '-' ? -offset_s : offset_s;
    return offset_s >= 0;
}

bool time_parse_rfc3339(const char *text, size_t count, int64_t *out_ns)
{
    int64_t seconds = 0;
    if (count < DATE_TIME_BYTES + 1 || !parse_date_time(text, &seconds)) {
        return false;
    }
    size_t at = DATE_TIME_BYTES;
    int64_t fraction = 0;
    if (text[at] == '.') {
        size_t digits = 0;
        at++;
        while (at + digits < count && text[at + digits] >= '0' && text[at + digits] <= '9') {
            digits++;
        }
        if (digits == 0 || digits > 9) {
            return false;
        }
        fraction = parse_digits(text + at, digits);
        at += digits;
        for (; digits < 9; digits++) {
            fraction *= 10;
        }
    }
    int64_t offset_s = 0;
    if (!parse_zone(text + at, count - at, &offset_s)) {
        return false;
    }
    int64_t ns = 0;
    if (ckd_mul(&ns, seconds - offset_s, NS_PER_S) || ckd_add(&ns, ns, fraction)) {
        return false;
    }
    *out_ns = ns;
    return true;
}

static struct tm utc_of(int64_t at_ns)
{
    const time_t seconds = at_ns / NS_PER_S - (at_ns % NS_PER_S < 0 ? 1 : 0);
    struct tm utc;
    (void)gmtime_r(&seconds, &utc);
    return utc;
}

size_t time_print_clock(char *out, int64_t at_ns)
{
    const struct tm utc = utc_of(at_ns);
    return strftime(out, sizeof "03:12:44Z", "%H:%M:%SZ", &utc);
}

size_t time_print_iso(char *out, int64_t at_ns)
{
    const struct tm utc = utc_of(at_ns);
    unsigned ms = (unsigned)((at_ns % NS_PER_S + NS_PER_S) / NS_PER_MS) % 1000;
    size_t length = strftime(out, DATE_TIME_BYTES + 1, "%Y-%m-%dT%H:%M:%S", &utc);
    return length + (size_t)snprintf(out + length, sizeof ".000Z", ".%03uZ", ms);
}

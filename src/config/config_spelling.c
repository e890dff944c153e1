/*
 * config_spelling.c - the ways in which people write booleans, numbers, durations, sizes and names.
 *
 * The functions are pure, and no result quotes its input, which may come from a secret variable.
 */
#include <ctype.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_walk.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/config/config.h"

#define DIGITS "0123456789"
#define NUMBER_BYTES 40
#define COMMA "a comma can be a decimal point or a thousands separator; write 1.5 or 1500"

/* Is the word among the words of a list such as "a b c", in any letter case? */
static bool is_among(const char *word, size_t length, const char *list)
{
    while (*list != '\0') {
        size_t have = strcspn(list, " ");
        if (have == length && strncasecmp(list, word, length) == 0) {
            return true;
        }
        list += have + (list[have] == ' ' ? 1 : 0);
    }
    return false;
}

bool config_spelling_bool(const char *text, bool *out)
{
    *out = is_among(text, strlen(text), "true yes on y 1");
    return *out || is_among(text, strlen(text), "false no off n 0");
}

/* Copy the digits and points at the start of *text, without a + and underscores, and skip them. */
static bool take_number(const char **text, char out[NUMBER_BYTES])
{
    size_t length = 0;
    const char *at = *text + (**text == '+' ? 1 : 0);
    for (; *at != '\0' && strchr(DIGITS "._", *at) != NULL && length + 1 < NUMBER_BYTES; at++) {
        if (*at != '_') {
            out[length++] = *at;
        }
    }
    out[length] = '\0';
    *text = at + strspn(at, " ");
    return length > 0;
}

/* A decimal number with up to six places, times a unit; rounded down. */
static bool scale(const char *number, int64_t unit, int64_t *out)
{
    size_t whole = strspn(number, DIGITS);
    const char *fraction = number + whole + (number[whole] == '.' ? 1 : 0);
    size_t places = strlen(fraction);
    int64_t value = 0;
    int64_t millionths = 0;
    if (places > 6 || strspn(fraction, DIGITS) != places || whole + places == 0 ||
        (whole > 0 && !number_parse_i64(number, whole, &value))) {
        return false;
    }
    for (size_t i = 0; i < 6; i++) {
        millionths = millionths * 10 + (i < places ? fraction[i] - '0' : 0);
    }
    int64_t part = unit / 1000000 * millionths + unit % 1000000 * millionths / 1000000;
    return !ckd_mul(&value, value, unit) && !ckd_add(out, value, part);
}

static bool parse_radix(const char *digits, int radix, int64_t *out)
{
    static const char known[] = DIGITS "abcdef";
    *out = 0;
    for (const char *at = digits; *at != '\0'; at++) {
        const char *digit = memchr(known, tolower((unsigned char)*at), (size_t)radix);
        if (digit == NULL || ckd_mul(out, *out, radix) || ckd_add(out, *out, digit - known)) {
            return false;
        }
    }
    return digits[0] != '\0';
}

const char *config_spelling_int(const char *text, int64_t *out)
{
    char number[NUMBER_BYTES];
    int64_t millionths = 0;
    if (number_parse_i64(text, strlen(text), out)) {
        return NULL;
    }
    if (text[0] == '0' && (text[1] == 'x' || text[1] == 'o')) {
        return parse_radix(text + 2, text[1] == 'x' ? 16 : 8, out) ? NULL : "";
    }
    if (!take_number(&text, number) || *text != '\0' || !scale(number, 1000000, &millionths)) {
        return "";
    }
    *out = millionths / 1000000;
    return millionths % 1000000 == 0 ? NULL : "";
}

static size_t count_letters(const char *text)
{
    size_t count = 0;
    while (isalpha((unsigned char)text[count])) {
        count++;
    }
    return count;
}

static int64_t duration_unit_ns(const char *word, size_t length)
{
    static const struct {
        const char *words;
        int64_t ns;
    } units[] = {{"ms msec millisecond milliseconds", NS_PER_MS},
                 {"s sec secs second seconds", NS_PER_S},
                 {"m min mins minute minutes", NS_PER_MINUTE},
                 {"h hr hrs hour hours", 60 * NS_PER_MINUTE},
                 {"d day days", 24 * 60 * NS_PER_MINUTE},
                 {"w week weeks", 7 * 24 * 60 * NS_PER_MINUTE}};
    for (size_t i = 0; i < ARRAY_COUNT(units); i++) {
        if (is_among(word, length, units[i].words)) {
            return units[i].ns;
        }
    }
    return 0;
}

/* Beyond Go's form: spaces, units as words in any letter case, weeks, and ISO 8601 (P1DT12H). */
const char *config_spelling_duration(const char *text, int64_t *out_ns)
{
    char number[NUMBER_BYTES];
    bool is_iso = text[0] == 'P';
    bool is_time = false;
    if (duration_parse(text, strlen(text), out_ns)) {
        return NULL;
    }
    *out_ns = 0;
    text += is_iso ? 1 : 0;
    do {
        if (is_iso && *text == 'T') {
            is_time = true;
            text++;
        }
        if (!take_number(&text, number)) {
            return "";
        }
        size_t length = is_iso && *text != '\0' ? 1 : count_letters(text);
        int64_t unit_ns = duration_unit_ns(text, length);
        int64_t part_ns = 0;
        if (*text == '\0' || *text == ',' || *text == ':') {
            return *text == ',' ? COMMA : "each number needs its unit: ms, s, m, h, d or w";
        }
        if (length == 1 && *text == 'M' && !is_time) {
            return "M can mean minutes or months; write m for minutes, or d for days";
        }
        if (is_among(text, length, "mo month months y year years")) {
            return "months and years vary in length; write days, such as 30d";
        }
        if (unit_ns == 0 || !scale(number, unit_ns, &part_ns) ||
            ckd_add(out_ns, *out_ns, part_ns)) {
            return "";
        }
        text += length + strspn(text + length, " ");
    } while (*text != '\0');
    return NULL;
}

const char *config_spelling_size(const char *text, int64_t *out_bytes, bool *is_decimal)
{
    static const char prefixes[] = "kmgt";
    char number[NUMBER_BYTES];
    int64_t unit = 1;
    if (!take_number(&text, number) || *text == ',') {
        return *text == ',' ? COMMA : "";
    }
    const char *prefix = memchr(prefixes, tolower((unsigned char)*text), strlen(prefixes));
    *is_decimal = prefix != NULL && tolower((unsigned char)text[1]) != 'i';
    if (prefix != NULL) {
        for (const char *at = prefixes; at <= prefix; at++) {
            unit *= *is_decimal ? 1000 : 1024;
        }
        text += *is_decimal ? 1 : 2;
    }
    bool is_bytes = *text == '\0' || is_among(text, strlen(text), "b bytes");
    return is_bytes && scale(number, unit, out_bytes) ? NULL : "";
}

int64_t config_price_micros(const char *text)
{
    int64_t micros = 0;
    return text != NULL && scale(text, 1000000, &micros) ? micros : -1;
}

void config_spelling_domain(char *text)
{
    size_t length = strlen(text);
    if (strchr(text, '.') != NULL && text[length - 1] != '.' &&
        config_value_problem(KIND_ADDRESS, text, length) != NULL) {
        memcpy(text + length, ".", 2);
    }
}

/*
 * option.c - the parser of command-line options, and their part of --help.
 *
 * See:   tests/unit/base/test_option.c; tests/fuzz/fuzz_cli_command_line.c
 */
#include "farshore/base/option.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/suggest.h"
#include "farshore/base/text.h"

#define NAMES_MAX 512 /* options in all sets of one parser */

static const struct option_range *range_of(const struct option_spec *option)
{
    static const struct option_range duration = {100 * NS_PER_MS, INT64_MAX,
                                                 "a duration such as 3s, at least 100ms"};
    static const struct option_range number = {0, 1000000, "a whole number"};
    return option->range != NULL           ? option->range
           : option->kind == OPTION_NUMBER ? &number
                                           : &duration;
}

static bool is_spelled(const struct option_spec *option, const char *arg)
{
    size_t length = strcspn(arg, "=");
    if (length == 2 && arg[1] == option->letter) {
        return option->kind != OPTION_FLAG || arg[length] == '\0';
    }
    return strlen(option->name) == length && memcmp(option->name, arg, length) == 0;
}

/* Sets parser->option, and returns its set; NULL when no set has it. */
static struct option_set *find_option(struct option_parser *parser, const char *arg)
{
    struct option_set *found = NULL;
    for (size_t i = 0; i < parser->set_count; i++) {
        struct option_set *set = &parser->sets[i];
        bool is_better = found == NULL || (found->values == NULL && set->values != NULL);
        for (const struct option_spec *option = set->table; is_better && option->name != NULL;
             option++) {
            if (is_spelled(option, arg)) {
                parser->option = option;
                found = set;
            }
        }
    }
    return found;
}

/*
 * The same for a letter with its value attached: -cFILE. A long name with one dash, such as -config,
 * is a mistake and not -c with the value "onfig".
 */
static struct option_set *find_attached(struct option_parser *parser)
{
    char name[64] = "-";
    option_name_of(parser->arg, name + 1, sizeof(name) - 1);
    const char letter[] = {'-', parser->arg[1], '\0'};
    struct option_set *set = find_option(parser, name) == NULL ? find_option(parser, letter) : NULL;
    if (set == NULL || parser->option->kind == OPTION_FLAG) {
        parser->option = NULL;
        return NULL;
    }
    return set;
}

static bool parse_number(const struct option_spec *option, const char *text, int64_t *out)
{
    const struct option_range *range = range_of(option);
    bool is_valid = option->kind == OPTION_NUMBER ? number_parse_i64(text, strlen(text), out)
                                                  : duration_parse(text, strlen(text), out);
    return is_valid && *out >= range->min && *out <= range->max;
}

/* False when a list is full. */
static bool store_value(const struct option_spec *option, const char *text, int64_t number,
                        void *values)
{
    void *member = (char *)values + option->offset;
    struct option_list *list = member;
    switch (option->kind) {
    case OPTION_FLAG:
        *(bool *)member = true;
        break;
    case OPTION_TEXT:
        *(const char **)member = text;
        break;
    case OPTION_TEXTS:
        if (list->count == OPTIONS_LIST) {
            return false;
        }
        list->rows[list->count++] = text;
        break;
    case OPTION_DURATION:
        *(int64_t *)member = number;
        break;
    case OPTION_NUMBER:
        *(struct option_number *)member = (struct option_number){(int)number, true};
        break;
    }
    return true;
}

static const char *next_arg(struct option_parser *parser)
{
    if (parser->count <= 0) {
        return NULL;
    }
    parser->count--;
    return *parser->args++;
}

/* Take parser->arg as an option, with its value. Returns the mistake, or OPTION_END for none. */
static enum option_result take_option(struct option_parser *parser)
{
    struct option_set *set = find_option(parser, parser->arg);
    const char *equals = strchr(parser->arg, '=');
    const char *value = equals != NULL ? equals + 1 : NULL;
    int64_t number = 0;
    if (set == NULL) {
        set = find_attached(parser);
        value = parser->arg + 2;
    }
    if (set == NULL) {
        return OPTION_UNKNOWN;
    }
    const struct option_spec *option = parser->option;
    if (option->kind == OPTION_FLAG && value != NULL) {
        return OPTION_UNWANTED_VALUE;
    }
    if (option->kind != OPTION_FLAG) {
        parser->value = value != NULL ? value : next_arg(parser);
        if (parser->value == NULL) {
            return OPTION_MISSING_VALUE;
        }
        bool is_numeric = option->kind == OPTION_DURATION || option->kind == OPTION_NUMBER;
        if (is_numeric ? !parse_number(option, parser->value, &number) : parser->value[0] == '\0') {
            return is_numeric ? OPTION_BAD_VALUE : OPTION_EMPTY_VALUE;
        }
    }
    set->last = option->name;
    return set->values == NULL || store_value(option, parser->value, number, set->values)
               ? OPTION_END
               : OPTION_TOO_OFTEN;
}

enum option_result option_next(struct option_parser *parser)
{
    enum option_result result = OPTION_END;
    while (result == OPTION_END && parser->count > 0) {
        const char *arg = parser->arg = next_arg(parser);
        parser->option = NULL;
        parser->value = NULL;
        if (parser->has_only_operands || arg[0] != '-' ||
            (parser->is_long_only ? arg[1] != '-' : arg[1] == '\0')) {
            result = OPTION_OPERAND;
        } else if (!parser->is_long_only && strcmp(arg, "--") == 0) {
            parser->has_only_operands = true;
        } else {
            result = take_option(parser);
        }
    }
    return result;
}

void option_name_of(const char *arg, char *out, size_t out_bytes)
{
    size_t length = strcspn(arg, "=");
    length = length < out_bytes ? length : out_bytes - 1;
    memcpy(out, arg, length);
    out[length] = '\0';
}

const char *option_suggest(const struct option_parser *parser, const char *name)
{
    const char *names[NAMES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < parser->set_count; i++) {
        for (const struct option_spec *option = parser->sets[i].table; option->name != NULL;
             option++) {
            FS_ASSERT(count < NAMES_MAX);
            names[count++] = option->name;
        }
    }
    return count > 0 ? suggest_nearest(name, names, count) : NULL;
}

static enum fs_status unknown_option(const struct option_parser *parser, struct err *err)
{
    char name[64];
    option_name_of(parser->arg, name, sizeof(name));
    const char *near = option_suggest(parser, name);
    return near != NULL
               ? err_set(err, ST_INVALID, "unknown option %s; did you mean %s?", name, near)
               : err_set(err, ST_INVALID, "unknown option %s", name);
}

enum fs_status option_error(const struct option_parser *parser, enum option_result mistake,
                            struct err *err)
{
    const struct option_spec *option = parser->option;
    switch (mistake) {
    case OPTION_END:
    case OPTION_OPERAND:
        break;
    case OPTION_UNKNOWN:
        return unknown_option(parser, err);
    case OPTION_UNWANTED_VALUE:
        return err_set(err, ST_INVALID, "%s takes no value", option->name);
    case OPTION_MISSING_VALUE:
        return err_set(err, ST_INVALID, "%s needs a value: %s", option->name, option->value);
    case OPTION_EMPTY_VALUE:
        return err_set(err, ST_INVALID, "%s needs a value, not an empty one", option->name);
    case OPTION_BAD_VALUE:
        return err_set(err, ST_INVALID, "%s needs %s", option->name, range_of(option)->text);
    case OPTION_TOO_OFTEN:
        return err_set(err, ST_INVALID, "%s is given too often", option->name);
    }
    FS_ASSERT(false);
    return ST_INVALID;
}

enum fs_status option_unknown_word(const char *what, const char *word, const char *const *words,
                                   size_t count, struct err *err)
{
    const char *near = suggest_nearest(word, words, count);
    char known[256] = "";
    if (near != NULL) {
        return err_set(err, ST_INVALID, "unknown %s %s; did you mean %s?", what, word, near);
    }
    for (size_t i = 0, used = 0; i < count && used < sizeof(known); i++) {
        used += (size_t)snprintf(known + used, sizeof(known) - used, "%s%s", i > 0 ? ", " : "",
                                 words[i]);
    }
    return err_set(err, ST_INVALID, "unknown %s %s; expected one of: %s", what, word, known);
}

static bool is_given(const struct option_spec *option, const void *values)
{
    const void *member = (const char *)values + option->offset;
    switch (option->kind) {
    case OPTION_FLAG:
        return *(const bool *)member;
    case OPTION_TEXT:
        return *(const char *const *)member != NULL;
    case OPTION_TEXTS:
        return ((const struct option_list *)member)->count > 0;
    case OPTION_DURATION:
        return *(const int64_t *)member != 0;
    case OPTION_NUMBER:
        return ((const struct option_number *)member)->is_given;
    }
    return false;
}

const char *option_first_given(const struct option_spec *table, const void *values,
                               const char *const *names)
{
    for (const struct option_spec *option = table; option->name != NULL; option++) {
        if (is_given(option, values) && (names == NULL || text_is_one_of(option->name, names))) {
            return option->name;
        }
    }
    return NULL;
}

void option_print(const struct option_spec *table, int width, FILE *stream)
{
    for (const struct option_spec *option = table; option->name != NULL; option++) {
        char left[64];
        (void)snprintf(left, sizeof(left), "%s%s%s", option->name, option->value != NULL ? " " : "",
                       option->value != NULL ? option->value : "");
        for (const char *line = option->help; line != NULL; left[0] = '\0') {
            size_t length = strcspn(line, "\n");
            (void)fprintf(stream, "  %-*s  %.*s\n", width, left, (int)length, line);
            line = line[length] != '\0' ? line + length + 1 : NULL;
        }
    }
}

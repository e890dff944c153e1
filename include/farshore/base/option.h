/*
 * option.h - command-line options: a table describes them, and the parser and --help both read it.
 *
 * `--name value` and `--name=value` are the same, options and operands may be mixed, and `--` ends
 * the options. Unlike getopt_long(3), the parser has no globals and accepts no abbreviations, so a
 * new option cannot break a script.
 *
 * Values go into the caller's struct, which starts zeroed: zero always means "not given". Texts
 * point into argv. Nothing is allocated, and nothing is printed except by option_print().
 */
#ifndef FARSHORE_BASE_OPTION_H
#define FARSHORE_BASE_OPTION_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "farshore/base/err.h"

#define OPTIONS_LIST 256

/* The values of an option that may be repeated. */
struct option_list {
    const char *rows[OPTIONS_LIST];
    size_t count;
};

/* A whole number, which may be 0. */
struct option_number {
    int value;
    bool is_given;
};

enum option_kind {
    OPTION_FLAG,     /* bool */
    OPTION_TEXT,     /* const char *, never empty; the last one given counts */
    OPTION_TEXTS,    /* struct option_list */
    OPTION_DURATION, /* int64_t nanoseconds; by default at least 100ms */
    OPTION_NUMBER,   /* struct option_number; by default 0 to 1,000,000 */
};

struct option_range {
    int64_t min, max;
    const char *text; /* completes "--name needs " */
};

/* A row of a table. A row without a name ends the table. */
struct option_spec {
    const char *name;  /* "--config" */
    const char *value; /* "FILE"; NULL for a flag */
    const char *help;  /* may have several lines; NULL: not listed */
    enum option_kind kind;
    char letter; /* 's': also spelled -s */
    size_t offset;
    const struct option_range *range; /* of a duration or a number; NULL: the default */
};

/*
 * Where a row stores its value; the member's type decides the kind:
 *
 *     {"--report", "FILE", "write the report there", OPTION_IN(struct drill_args, report)},
 */
/* clang-format off */
#define OPTION_IN(type, member)                        \
    .offset = offsetof(type, member),                  \
    .kind = _Generic(((type *)NULL)->member,           \
                     bool: OPTION_FLAG,                \
                     const char *: OPTION_TEXT,        \
                     struct option_list: OPTION_TEXTS, \
                     int64_t: OPTION_DURATION,         \
                     struct option_number: OPTION_NUMBER)
/* clang-format on */

/* A table, and the struct that it fills. */
struct option_set {
    const struct option_spec *table;
    void *values;     /* NULL: values are checked and dropped */
    const char *last; /* set by the parser: the name of the last option that came from this table */
};

struct option_parser {
    const char *const *args; /* the arguments that are left */
    int count;
    struct option_set *sets; /* of those that share a name, the first with values gets it */
    size_t set_count;
    bool is_long_only; /* only "--" starts an option, so -5 is an operand; nothing ends options */

    /* Set by option_next(). */
    const char *arg;                  /* the operand, or the option as it was typed */
    const struct option_spec *option; /* NULL for an operand and for an unknown option */
    const char *value;                /* the option's value, if it has one */
    bool has_only_operands;           /* `--` was seen */
};

enum option_result {
    OPTION_END,
    OPTION_OPERAND,
    OPTION_UNKNOWN,
    OPTION_UNWANTED_VALUE, /* --flag=value */
    OPTION_MISSING_VALUE,
    OPTION_EMPTY_VALUE,
    OPTION_BAD_VALUE, /* not a duration or a number, or out of range */
    OPTION_TOO_OFTEN,
};

/*
 * Store options up to the next operand, the first mistake or the end. Every call but the last
 * consumes at least one argument, so a caller may go on after a mistake.
 */
enum option_result option_next(struct option_parser *parser);

/*
 * Describe the mistake that option_next() just returned. The text never repeats a value.
 *
 * Returns  ST_INVALID.
 */
enum fs_status option_error(const struct option_parser *parser, enum option_result mistake,
                            struct err *err);

/* The name in "--name=value", cut to fit. */
void option_name_of(const char *arg, char *out, size_t out_bytes);

/* The option of any set whose name is closest, the first among equals; NULL when none is close. */
const char *option_suggest(const struct option_parser *parser, const char *name);

/*
 * The name of the first option of a table that was given, or NULL.
 *
 * names  only these count; ends with NULL. NULL: all of the table.
 */
const char *option_first_given(const struct option_spec *table, const void *values,
                               const char *const *names);

/*
 * Describe an operand or a value that is none of the valid ones: with the nearest, or with all.
 *
 * what     the kind of thing: "region".
 * Returns  ST_INVALID.
 */
enum fs_status option_unknown_word(const char *what, const char *word, const char *const *words,
                                   size_t count, struct err *err);

/* One entry for each option: name and value in a column of that width, then the help. */
void option_print(const struct option_spec *table, int width, FILE *stream);

#endif

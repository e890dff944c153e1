/*
 * draw.h - lines of text and values in an area.
 *
 * Measured numbers are passed as struct value and always printed with their trust: stale and last
 * known are dim and begin with "~", unknown is "-" (or "?" on request). line_tally() is for counts
 * that are not measurements, such as a number of rows.
 */
#ifndef FARSHORE_UI_PRIVATE_DRAW_H
#define FARSHORE_UI_PRIVATE_DRAW_H

#include <stdint.h>

#include "farshore/core/util/name_fit.h"
#include "farshore/core/views/view.h"

#include "ui/term/grid.h"

/* How a value's number is written. */
enum value_form {
    FORM_COUNT,      /* 1,204 */
    FORM_SHORT,      /* 18.2k */
    FORM_RTT,        /* 2.1ms, of nanoseconds */
    FORM_LAG,        /* 2.9s, of nanoseconds */
    FORM_AGE,        /* 38s, of nanoseconds */
    FORM_BYTES,      /* 1.2 MiB */
    FORM_RATE,       /* 210/s */
    FORM_THROUGHPUT, /* 2.1MB/s, 12MB/s */
    FORM_CPU,        /* 12.5%, of thousandths of a percent */
};

#define VALUE_TEXT_BYTES 48

/* Writes from left to right in one row of an area. */
struct line {
    struct area area;
    int row;
    int at; /* next column */
    unsigned marks;
};

struct line line_begin(const struct area *area, int row);

/* Blank the whole row in its marks, so that a selected row is one bar. */
void line_mark(struct line *line, unsigned marks);

void line_put(struct line *line, enum theme_role role, const char *text);
void line_printf(struct line *line, enum theme_role role, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void line_glyph(struct line *line, enum theme_role role, enum theme_glyph glyph);

/* Go to a column; blanks between. Never goes back. */
void line_to(struct line *line, int column);

/* Columns left in the row. */
int line_left(const struct line *line);

/* Text in exactly cols columns: cut with the `more` glyph, or filled with blanks. */
void line_field(struct line *line, enum theme_role role, int cols, const char *text);

/* A name in at most cols columns of this area, shortened by name_fit(). Returns out. */
const char *name_in_cols(const struct area *area, const char *name, const struct name_set *others,
                         int cols, char out[NAME_FIT_BYTES]);

/* As line_field(), for a name that must still differ from the others, which may be NULL. */
void line_name(struct line *line, enum theme_role role, int cols, const char *name,
               const struct name_set *others);

/* The columns of the widest name. */
int name_set_cols(const struct name_set *names, bool is_ascii);

/* As line_field(), but what is too long ends after a whole word. */
void line_words(struct line *line, enum theme_role role, int cols, const char *text);

/* The bytes of text that fit into cols, in whole words. */
size_t words_that_fit(const char *text, int cols, bool is_ascii);

/* Word-wrap text from `column` on. `begun` is the first row if it already has content, else NULL.
 * Returns the next row. */
int line_wrapped(const struct area *area, int y, int column, enum theme_role role, const char *text,
                 struct line *begun);

void line_field_right(struct line *line, enum theme_role role, int cols, const char *text);

/* A value with its trust; cols > 0 aligns it to the right in that many columns. */
void line_value(struct line *line, enum value_form form, int cols, const struct value *value);

/* The same as text: out holds VALUE_TEXT_BYTES. Returns the role to show it in. */
enum theme_role value_text(char *out, enum value_form form, const struct value *value);

/* An age, "never" below 0. */
void line_age(struct line *line, enum theme_role role, int cols, int64_t age_ns);

/* How long a state lasts: 00:38. */
void line_clock(struct line *line, enum theme_role role, int64_t for_ns);

/* Exact counts of the console's own: "3", or "2/3". */
void line_tally(struct line *line, enum theme_role role, uint64_t count);
void line_tally_of(struct line *line, enum theme_role role, uint64_t part, uint64_t whole);

/* The glyph of a severity in two columns, in its role. */
void line_severity(struct line *line, enum severity severity);

/* A link's states (# + . ?), oldest first. */
void line_history(struct line *line, const char *history);

enum theme_role role_of_severity(enum severity severity);
const char *glyph_text(const struct area *area, enum theme_glyph glyph);

/* Fill the rest of the row with the rule glyph. */
void line_rule_to(struct line *line, int column);

#define SEGMENT_BYTES 272

/* A part of a line. When parts do not fit, the highest rank goes first: a part takes its shorter
 * form at brief_rank and is dropped at rank. */
struct segment {
    enum theme_role role;
    int rank; /* 0 stays to the last */
    int brief_rank;
    char text[SEGMENT_BYTES];
    char brief[96]; /* the shorter form; "" none */
};

void segment_set(struct segment *out, enum theme_role role, int rank, const char *text);
void segment_set_brief(struct segment *out, int brief_rank, const char *brief);

/*
 * Shorten and drop until the rest fits into cols with gap blanks between; what is dropped is "".
 * Returns the gap that is left: at least `least`, narrower when that alone makes them fit.
 */
int segments_fit(struct segment *segments, int count, int gap, int least, int cols, bool is_ascii);

/* Columns that the segments take with their gaps. */
int segments_cols(const struct segment *segments, int count, int gap, bool is_ascii);

/* Put the segments that fit, gap blanks between; the last one that stays is cut if it must. */
void line_segments(struct line *line, struct segment *segments, int count, int gap);

#endif

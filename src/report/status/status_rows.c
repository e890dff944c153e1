/*
 * status_rows.c - which rows of a table `status` prints, and its count of the healthy ones.
 */
#include "farshore/base/number.h"
#include "section.h"

#define BRIEF_ROWS 8 /* of each table */

bool status_is_verbose(const struct status_input *in)
{
    return in->healthy == NULL;
}

void rows_begin(struct status_rows *rows, const struct status_input *in, const char *const *heads)
{
    *rows = (struct status_rows){.in = in};
    table_begin(&rows->table, heads);
}

bool rows_take(struct status_rows *rows, bool is_healthy)
{
    if (!status_is_verbose(rows->in) && (is_healthy || rows->shown == BRIEF_ROWS)) {
        ++*(is_healthy ? &rows->healthy : &rows->cut);
        return false;
    }
    rows->shown++;
    return true;
}

void rows_end(struct status_rows *rows, const char *noun, struct strbuf *out)
{
    char count[NUMBER_TEXT_BYTES];
    if (rows->shown > 0) {
        strbuf_put(out, "\n");
        table_end(&rows->table, out);
    } else {
        table_discard(&rows->table);
    }
    if (rows->cut > 0) {
        (void)number_print_grouped(count, (int64_t)rows->cut);
        strbuf_printf(out, "and %s more like these\n", count);
    }
    if (rows->healthy > 0 && noun != NULL) {
        (void)number_print_grouped(count, (int64_t)rows->healthy);
        strbuf_printf(rows->in->healthy, "%s%s %s%s", rows->in->healthy->length > 0 ? ", " : "",
                      count, noun, rows->healthy == 1 ? "" : "s");
    }
}

/*
 * arc_errors.c - collects the errors of a cluster's endpoints into one message.
 *
 * See: tests/integration/dns/provider_arc.py
 */
#include "arc.h"

#include "farshore/base/text.h"

void arc_errors_add(struct arc_errors *errors, const char *aws_region, const char *text,
                    bool is_refusal)
{
    if (errors->count < ARC_ERRORS_MOST) {
        struct arc_error *row = &errors->rows[errors->count];
        row->aws_region = aws_region;
        row->is_refusal = is_refusal;
        text_copy(row->text, sizeof(row->text), text);
    }
    errors->count++;
}

void arc_errors_print(const struct arc_errors *errors, const char *prefix, char out[ERR_TEXT_BYTES])
{
    size_t count = errors->count < ARC_ERRORS_MOST ? errors->count : ARC_ERRORS_MOST;
    const char *last = NULL;
    TEXT_BUF(text);
    for (size_t i = 0; i < 2 * count; i++) {
        const struct arc_error *row = &errors->rows[i < count ? i : i - count];
        if (row->is_refusal == (i < count)) {
            strbuf_put(&text, last != NULL ? "; " : prefix);
            if (row->aws_region != NULL) {
                strbuf_printf(&text, "%s: ", row->aws_region);
            }
            strbuf_put(&text, text_equal(last, row->text) ? "the same" : row->text);
            last = row->text;
        }
    }
    if (errors->count > count) {
        strbuf_printf(&text, "; and %zu more", errors->count - count);
    }
    text_copy(out, ERR_TEXT_BYTES, text.text);
}

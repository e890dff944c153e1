/*
 * row_view.h - one row of the table of streams, as the console and the wallboard show it.
 *
 * Texts are borrowed from the model.
 */
#ifndef FARSHORE_UI_PRIVATE_ROW_VIEW_H
#define FARSHORE_UI_PRIVATE_ROW_VIEW_H

#include "farshore/core/health/fate.h"
#include "farshore/core/views/view_sourcing.h"

#include "draw.h"
#include "rows.h"

struct row_view {
    const struct mirror_row *row;
    struct mirror_view numbers; /* of the other kinds too: what they do not have is unknown */
    bool has_fate;
    struct stream_fate fate;
};

void row_view_read(const struct mirror_rows *rows, const struct model *model, size_t row,
                   struct row_view *out);

/*
 * "lose 1,204-1,814 +320/s", "left out: sealed": what a failover now would do and lose, in the fullest form
 * that fits into cols. Returns the role to show it in.
 */
enum theme_role row_fate_text(const struct row_view *view, int cols, char *out, size_t out_bytes);

/* The same below a heading that says "loss": "1,204-1,814 +320/s", "all 1,204 messages". */
enum theme_role row_loss_text(const struct row_view *view, int cols, char *out, size_t out_bytes);

/* The role of its lag's bars: a warning only while it falls behind. */
enum theme_role row_spark_role(const struct row_view *view);

/* "origin rolled back"; "" for ORIGIN_WHOLE. */
const char *row_break_text(enum origin_break origin_break);

/* "KV CONFIG" for the stream of a key-value bucket, "OBJ FILES" for an object store's; else its name. */
const char *row_stream_name(const char *stream, char out[UI_NAME_BYTES]);

/* That name in at most cols columns, shortened where it does not differ from the other rows'. */
const char *row_fitted_name(const struct area *area, const struct mirror_rows *rows,
                            const struct mirror_row *row, int cols, char out[NAME_FIT_BYTES]);

/* "promote 3/9", "FAILED promote", "done"; "" unless a run works on the stream. Returns its role. */
enum theme_role row_progress_text(const struct mirror_row *row, char *out, size_t out_bytes);

#endif

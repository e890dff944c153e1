/*
 * unrecovered.c - which streams still lack messages of their deleted origins.
 *
 * Why:   a reconcile is DONE when it has copied all that it was given, which may be nothing. Only the
 *        records on the servers say whether that was all.
 * See:   tests/unit/core/advice/test_advice_names.c
 */
#include "unrecovered.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/number.h"
#include "moved.h"

#define SERVERS_NAMED 3

static bool is_open(const struct stream_row *holder)
{
    return holder->gone_mono_ns == NEVER &&
           (holder->tail_state == TAIL_AWAITS_FOLDERS || holder->tail_state == TAIL_SHORT);
}

uint32_t unrecovered_holder(const struct model *model, const struct stream_row *stream)
{
    for (uint32_t m = stream->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (!model->mirrors[m].is_gone && is_open(&model->streams[model->mirrors[m].stream])) {
            return model->mirrors[m].stream;
        }
    }
    uint32_t marker = moved_marker_of(model, stream);
    return marker != ROW_NONE && is_open(&model->streams[marker]) ? marker : ROW_NONE;
}

static bool read_record(const struct stream_row *holder, struct tail_record *out)
{
    return holder->gone_mono_ns == NEVER && holder->tail_state != TAIL_NO_RECORD &&
           tail_record_read_any(json_span_text(holder->raw_config), out);
}

bool unrecovered_read_record(const struct model *model, const struct stream_row *stream,
                             struct tail_record *out)
{
    for (uint32_t m = stream->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (!model->mirrors[m].is_gone &&
            read_record(&model->streams[model->mirrors[m].stream], out)) {
            return true;
        }
    }
    uint32_t marker = moved_marker_of(model, stream);
    return marker != ROW_NONE && read_record(&model->streams[marker], out);
}

bool unrecovered_was_drained(const struct model *model, const struct stream_row *stream)
{
    struct tail_record record;
    return unrecovered_read_record(model, stream, &record) && record.is_drained;
}

uint32_t unrecovered_refused(const struct model *model, const char *account, const char *stream)
{
    char name[STREAM_NAME_BYTES];
    uint32_t at =
        tail_refused_name(stream, name) ? model_find_stream(model, account, name) : ROW_NONE;
    return at != ROW_NONE && model->streams[at].gone_mono_ns == NEVER ? at : ROW_NONE;
}

uint32_t unrecovered_count_refusing(const struct model *model, const char **first)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream != NULL && row->gone_mono_ns == NEVER && row->msgs > 0 &&
            tail_is_refused_name(row->stream) && count++ == 0) {
            *first = row->stream + strlen(TAIL_REFUSED_PREFIX);
        }
    }
    return count;
}

bool unrecovered_has_unread(const struct model *model)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->stream != NULL && row->gone_mono_ns == NEVER &&
            row->tail_state == TAIL_AWAITS_FOLDERS && !row->is_home_retired) {
            return true;
        }
    }
    return false;
}

static bool is_unrecovered_since(const struct stream_row *row, int64_t at_ns)
{
    return row->stream != NULL && (row->created_ns <= 0 || row->created_ns >= at_ns) &&
           (is_open(row) || (row->gone_mono_ns == NEVER && tail_is_refused_name(row->stream)));
}

bool unrecovered_since(const struct model *model, int64_t at_ns)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        if (is_unrecovered_since(&model->streams[i], at_ns)) {
            return true;
        }
    }
    return false;
}

bool unrecovered_is_lost_since(const struct model *model, int64_t at_ns)
{
    bool has_missing = false;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        struct tail_record record;
        if (!is_unrecovered_since(row, at_ns)) {
            continue;
        }
        if (row->tail_state != TAIL_SHORT || !read_record(row, &record) ||
            !(record.is_reconciled || record.is_imported)) {
            return false;
        }
        has_missing = has_missing || tail_record_missing(&record) > 0;
    }
    return has_missing;
}

void unrecovered_add_unread(const struct model *model, uint32_t region,
                            const struct tail_record *record, char *line, size_t line_bytes)
{
    char number[NUMBER_TEXT_BYTES], all[NUMBER_TEXT_BYTES];
    bool has_export = record->replicas > 0 && record->read_count == 0;
    uint64_t count = 0;
    for (size_t i = 0; i < record->read_count; i++) {
        has_export = has_export || record->read[i].server == 0;
    }
    for (uint32_t i = 0; i < model->server_count && !has_export; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name != NULL && row->region == region && (row->has_jetstream || row->id == NULL) &&
            !tail_record_has_server(record, row->name) && ++count <= SERVERS_NAMED) {
            LINE_ADD(line, line_bytes, count == 1 ? "the folders of " : ", ", row->name);
        }
    }
    if (count > SERVERS_NAMED) {
        number_print_u64(number, count - SERVERS_NAMED);
        LINE_ADD(line, line_bytes, " and ", number, " more");
    } else if (count == 0 && record->read_count > 0 && record->replicas > record->read_count) {
        number_print_u64(number, record->replicas - record->read_count);
        number_print_u64(all, record->replicas);
        LINE_ADD(line, line_bytes, "the folders of ", number, " of ", all, " replicas");
    } else if (count == 0) {
        line_add(line, line_bytes, "the folders of some replicas");
    }
    line_add(line, line_bytes, " were not read");
}

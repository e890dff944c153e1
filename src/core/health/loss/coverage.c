/*
 * coverage.c - which streams need a copy in the standby, and whether a region has listed its streams.
 *
 * See: src/core/health for what becomes of each stream; tests/unit/core/query/test_coverage.c
 */
#include "farshore/core/health/view_coverage.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/util/line.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/views/view_account.h"

bool coverage_accepts(const char *entry, size_t bytes, const char *name)
{
    size_t name_bytes = strlen(name);
    if (bytes > 0 && entry[bytes - 1] == '*') {
        return name_bytes >= bytes - 1 && memcmp(entry, name, bytes - 1) == 0;
    }
    return bytes == name_bytes && memcmp(entry, name, bytes) == 0;
}

bool coverage_is_own(const char *stream)
{
    /* This runs for every stream in every frame, and the first letter settles most names. */
    if (stream[0] != 'K' && stream[0] != 'F' && stream[0] != TAIL_MIRROR_PREFIX[0]) {
        return false;
    }
    return own_is_lock(stream) || own_is_copy(stream) || strcmp(stream, "KV_FARSHORE_STATE") == 0 ||
           strcmp(stream, "FARSHORE_JOURNAL") == 0 || tail_mirror_origin(stream) != NULL ||
           home_marker_origin(stream) != NULL || move_is_trial(stream) ||
           strcmp(stream, PAIR_NOTES) == 0 || tail_is_refused_name(stream) ||
           queue_copy_is_pages(stream);
}

bool judge_has_reported(const struct model *model, uint32_t region)
{
    uint32_t reported = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != region || row->state != SERVER_UP || !row->has_jetstream) {
            continue;
        }
        if (!server_has_listed(row)) {
            return false;
        }
        reported += row->is_disabled ? 0 : 1;
    }
    return reported > 0 && judge_answers(model, region);
}

/* The next of the texts joined by blanks; NULL after the last. */
static const char *next_part(const char **at, size_t *bytes)
{
    const char *part = *at;
    if (part == NULL || *part == '\0') {
        return NULL;
    }
    const char *end = strchr(part, ' ');
    *bytes = end != NULL ? (size_t)(end - part) : strlen(part);
    *at = end != NULL ? end + 1 : NULL;
    return part;
}

bool coverage_lists(const char *list, const char *name)
{
    size_t length = strlen(name);
    size_t bytes = 0;
    for (const char *part = next_part(&list, &bytes); part != NULL;
         part = next_part(&list, &bytes)) {
        if (bytes == length && memcmp(part, name, length) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- accepted loss ---- */

static bool is_match(const struct model *model, const char *entry, size_t bytes,
                     const char *account, const char *stream)
{
    const char *const accounts[] = {account, view_account_key(model, account)};
    for (size_t i = 0; i < 2; i++) {
        char name[2 * NAME_MAX_BYTES + 2] = "";
        LINE_ADD(name, sizeof(name), accounts[i], "/", stream);
        if (coverage_accepts(entry, bytes, name)) {
            return true;
        }
    }
    return false;
}

bool judge_is_loss_accepted(const struct model *model, const char *account, const char *stream)
{
    const char *at = model->accept_loss;
    size_t bytes = 0;
    for (const char *part = next_part(&at, &bytes); part != NULL; part = next_part(&at, &bytes)) {
        if (is_match(model, part, bytes, account, stream)) {
            return true;
        }
    }
    return false;
}

bool judge_is_empty_accepted(const struct model *model, const char *account, const char *stream,
                             int64_t *limit)
{
    const char *at = model->accept_empty;
    size_t bytes = 0;
    for (const char *part = next_part(&at, &bytes); part != NULL; part = next_part(&at, &bytes)) {
        const char *colon = memchr(part, ':', bytes);
        size_t digits = colon != NULL ? (size_t)(colon - part) : 0;
        if (colon != NULL && is_match(model, colon + 1, bytes - digits - 1, account, stream)) {
            return number_parse_i64(part, digits, limit);
        }
    }
    return false;
}

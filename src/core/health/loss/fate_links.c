/*
 * fate_links.c - link each stream to the copies that are not its mirrors.
 *
 * A sourcing stream names its sources, and an external mirror its origin, but not the other way round.
 * Searching for them in every view would take quadratic time, so this runs once an interval.
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/recovery/moved.h"
#include "core/health/stream_life.h"
#include "core/model/wiring.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_coverage.h"
#include "fate_impl.h"

#define PREFIXES 16u
#define NAMES_AHEAD 8u /* rows; each name is a block of its own, and would be waited for */

/* API prefixes of external mirrors with unknown origins. Many mirrors share a few prefixes. */
struct prefixes {
    const char *names[PREFIXES];
    uint32_t count;
};

static void note_prefix(struct prefixes *prefixes, const char *prefix)
{
    for (uint32_t i = 0; i < prefixes->count; i++) {
        if (strcmp(prefixes->names[i], prefix) == 0) {
            return;
        }
    }
    if (prefixes->count < PREFIXES) {
        prefixes->names[prefixes->count++] = prefix;
    }
}

/* Link the sourcer to its sources in other regions. A sourcer in the standby takes precedence. */
static void link_sources(struct model *model, uint32_t sourcer, uint32_t standby)
{
    const struct stream_row *row = &model->streams[sourcer];
    for (const char *at = row->sources; at != NULL && *at != '\0';) {
        char name[NAME_MAX_BYTES + 1];
        const char *end = strchr(at, ' ');
        size_t bytes = end != NULL ? (size_t)(end - at) : strlen(at);
        text_copy(name, bytes < sizeof(name) ? bytes + 1 : sizeof(name), at);
        at = end != NULL ? end + 1 : NULL;
        uint32_t source = model_find_stream_in(model, row->region, row->account, name);
        source = source != ROW_NONE ? source : model_find_across(model, row, name);
        if (source != ROW_NONE && model->streams[source].region != row->region &&
            (model->streams[source].sourcer == 0 || row->region == standby)) {
            model->streams[source].sourcer = sourcer + 1;
            model->streams[source].is_copied |= row->region == standby;
        }
    }
}

static void link_copies(struct model *model, uint32_t standby, struct prefixes *prefixes)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        model->streams[i].is_copied = false;
        model->streams[i].sourcer = 0;
        model->streams[i].foreign_mirror = 0;
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (i + NAMES_AHEAD < model->stream_count) {
            __builtin_prefetch(row[NAMES_AHEAD].stream);
        }
        bool is_copy = row->sources != NULL || (row->region == standby && row->mirror != ROW_NONE);
        if (!is_copy || row->account == NULL || row->gone_mono_ns != NEVER ||
            tail_mirror_origin(row->stream) != NULL) {
            continue;
        }
        link_sources(model, i, standby);
        if (row->region == standby && row->mirror != ROW_NONE) {
            const struct mirror_row *mirror = &model->mirrors[row->mirror];
            model->streams[mirror->origin].is_copied = true;
            if (mirror_is_foreign(model, mirror) &&
                model->streams[mirror->origin].region == ROW_NONE) {
                note_prefix(prefixes, mirror->external);
            }
        }
    }
}

/* Link an external mirror whose origin has this name, although that may be another stream. */
static void link_foreign_mirror(const struct model *model, const struct prefixes *prefixes,
                                struct stream_row *row)
{
    for (uint32_t i = 0; i < prefixes->count; i++) {
        uint32_t origin = model_find_stream(model, prefixes->names[i], row->stream);
        if (origin != ROW_NONE && model->streams[origin].first_mirror != ROW_NONE) {
            row->foreign_mirror = model->mirrors[model->streams[origin].first_mirror].stream + 1;
        }
    }
}

void fate_link_copies(struct model *model)
{
    const struct role_pair roles = model_roles(model);
    struct prefixes prefixes = {0};
    if (roles.primary == ROW_NONE || roles.standby == ROW_NONE ||
        !judge_has_reported(model, roles.standby)) {
        return;
    }
    link_copies(model, roles.standby, &prefixes);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        bool is_origin = row->account != NULL && row->region == roles.primary &&
                         row->mirror == ROW_NONE && row->gone_mono_ns == NEVER;
        if (!is_origin || row->is_copied || stream_is_replaced(model, row)) {
            row->bare_mono_ns = NEVER;
            continue;
        }
        row->bare_mono_ns = row->bare_mono_ns == NEVER ? model->mono_ns : row->bare_mono_ns;
        stream_mark(model, row);
        link_foreign_mirror(model, &prefixes, row);
    }
}

static bool has_other_account(const struct model *model, const char *account)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->region != ROW_NONE && strcmp(row->account, account) != 0 &&
            !coverage_is_own(row->stream)) {
            return true;
        }
    }
    return false;
}

/* No team has chosen to empty a queue that is too small for a mirror. Only gates save its jobs, from disk. */
static bool is_lost_whole(const struct model *model, const struct stream_row *row,
                          const struct stream_fate *fate)
{
    if (fate->emptied == EMPTY_FOR_LIMIT) {
        return row->traits.is_in_memory || !moved_has_gates(model, row->region);
    }
    return fate->action == FATE_LOSE && !fate->is_recent && !fate->is_loss_accepted;
}

void view_coverage(const struct model *model, struct coverage_view *out)
{
    const struct fate_options options = fate_as_configured(model);
    struct stream_fate fate;
    *out = (struct coverage_view){.primary = options.from, .standby = options.to};
    out->is_known = options.from != NULL && options.to != NULL &&
                    judge_has_reported(model, model_find_region(model, options.to));
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        if (model->streams[i].bare_mono_ns != NEVER && stream_fate(model, i, &options, &fate) &&
            is_lost_whole(model, &model->streams[i], &fate) && out->bare++ == 0) {
            out->account = fate.account;
            out->stream = fate.stream;
            out->shown_account = has_other_account(model, fate.account) ? fate.account : NULL;
        }
    }
}

/*
 * view_service.c - which streams accept no writes.
 *
 * How:   a stream is down with its region, or by itself. In that case it has an alarm.
 * See:   tests/unit/core/advice/test_answers.c
 */
#include "farshore/core/advice/view_service.h"

#include <string.h>

#include "core/health/loss/fate_impl.h"
#include "core/health/stream_life.h"
#include "core/util/line.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/views/view_account.h"
#include "service.h"

#define NAME_BYTES (SERVICE_NAMES_BYTES - 24) /* leaves room for the count */
#define NAMED_MOST 3
#define LIST_BYTES 32 /* a longer list would push the loss out of the headline */

bool service_can_create_empty(const struct model *model, uint32_t stream, const char *to)
{
    const struct stream_row *row = &model->streams[stream];
    const struct fate_options options = {
        .from = model->regions[row->region].name, .to = to, .keeps_names = true};
    struct stream_fate fate;
    return model->keeps_names && stream_copies(model, row) < COPY_ELSEWHERE &&
           stream_fate(model, stream, &options, &fate) && fate.action == FATE_LOSE &&
           fate_obstacle_of_emptying(model, &fate, row->raw_config) == NULL;
}

/* Count streams, of which one has this name. The first name is cut if need be; others must fit. */
static void add_down(const struct model *model, const char *account, const char *stream,
                     uint32_t count, struct service_view *out)
{
    char room[VIEW_QUALIFIED_BYTES];
    if (count > 0 && out->down < NAMED_MOST) {
        const char *name =
            view_qualified(view_has_several_accounts(model) ? account : NULL, stream, room);
        if (out->named == 0 || strlen(out->names) + strlen(name) < LIST_BYTES) {
            LINE_ADD(out->names, NAME_BYTES, out->named > 0 ? ", " : "", name);
            out->named++;
        }
    }
    out->down += count;
}

static void add_region(const struct model *model, uint32_t region, struct service_view *out)
{
    bool has_failed_over = view_has_failed_over(model, region);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (service_depends_on(row, region) &&
            (!has_failed_over || stream_is_still_down(model, row))) {
            add_down(model, row->account, row->stream, 1, out);
            out->in_outage++;
            out->left_behind += has_failed_over ? 1 : 0;
        }
    }
}

static void add_alarms(const struct model *model, const struct alarms_view *alarms,
                       enum alarm_kind kind, struct service_view *out)
{
    const struct alarm_view *first = &alarms->first[kind];
    add_down(model, first->account, first->stream, alarms->counts[kind], out);
}

void view_service(const struct model *model, const struct alarms_view *alarms,
                  struct service_view *out)
{
    *out = (struct service_view){0};
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (service_is_out(model, i)) {
            add_region(model, i, out);
        }
    }
    add_alarms(model, alarms, ALARM_NO_WRITES, out);
    add_alarms(model, alarms, ALARM_MISPLACED, out);
    if (out->down > out->named) {
        line_add(out->names, sizeof(out->names), " and ");
        line_count(out->names, sizeof(out->names), out->down - out->named);
        line_add(out->names, sizeof(out->names), " more");
    }
}

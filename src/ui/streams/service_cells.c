/*
 * service_cells.c - how a stream serves its applications, as the texts of its row and of its popup.
 *
 * Rules: only refused writes are red. A stream that discards old messages is full by design.
 * See:   docs/reference/console.md; tests/unit/ui/screen/test_service.c
 */
#include "service_cells.h"

#include <stdio.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_storage.h"
#include "farshore/core/views/view_stream_traffic.h"
#include "farshore/core/views/view_streams.h"

#include "ui/widgets/top.h"

/* clang-format off */
static const struct {
    const char *text, *brief;
    enum theme_role role;
} writes_texts[] = {
    [WRITES_NONE]            = {"-",                    "",        ROLE_NO_VALUE},
    [WRITES_OK]              = {"ok",                   "",        ROLE_OK},
    [WRITES_UNKNOWN]         = {"unknown",              "",        ROLE_UNKNOWN},
    [WRITES_FENCED]          = {"fenced",               "",        ROLE_WARN},
    [WRITES_SLOW]            = {"SLOW",                 "SLOW",    ROLE_WARN},
    [WRITES_FAILING]         = {"FAILING",              "",        ROLE_CRIT},
    [WRITES_NO_LEADER]       = {"NO LEADER",            "",        ROLE_CRIT},
    [WRITES_STREAM_FULL]     = {"REFUSED stream full",  "REFUSED", ROLE_CRIT},
    [WRITES_ACCOUNT_FULL]    = {"REFUSED account full", "REFUSED", ROLE_CRIT},
    [WRITES_SERVER_FULL]     = {"REFUSED server full",  "REFUSED", ROLE_CRIT},
    [WRITES_ACCOUNT_EXPIRED] = {"REFUSED expired",      "REFUSED", ROLE_CRIT},
};
/* clang-format on */

static bool is_region_down(const struct top_facts *facts, const char *region)
{
    for (size_t i = 0; i < facts->trouble && i < TOP_REGIONS; i++) {
        if (text_equal(facts->troubled[i].name, region)) {
            return facts->troubled[i].verdict == VERDICT_DOWN;
        }
    }
    return false;
}

static void read_writes(const struct screen *screen, size_t index, const char *region,
                        struct segment *out)
{
    const struct stream_writes_view writes = view_stream_writes(screen->model, index);

    segment_set(out, writes_texts[writes.state].role, 0, writes_texts[writes.state].text);
    segment_set_brief(out, 0, writes_texts[writes.state].brief);
    if (writes.state == WRITES_SLOW) {
        (void)snprintf(out->text, sizeof(out->text), "SLOW on %.200s", writes.server);
    }
    if (writes.state == WRITES_UNKNOWN && is_region_down(screen->facts, region)) {
        segment_set(out, ROLE_CRIT, 0, "DOWN");
    }
    /* An election is no reason to act, until it has lasted long enough to be a problem. */
    if (writes.state == WRITES_NO_LEADER) {
        const struct problem *worst = problems_worst(&screen->facts->problems, HARMS_SERVICE);
        out->role = worst != NULL && worst->severity == SEV_CRIT ? ROLE_CRIT : ROLE_WARN;
    }
}

static void read_full(const struct fill_view *fill, bool is_current, struct segment *out)
{
    if (fill->limit == 0) {
        out->text[0] = '\0';
        return;
    }
    out->role = !is_current                  ? ROLE_STALE
                : !fill->refuses             ? ROLE_DIM
                : fill->is_full              ? ROLE_CRIT
                : fill->pct >= FILL_WARN_PCT ? ROLE_WARN
                                             : ROLE_TEXT;
    (void)snprintf(out->text, sizeof(out->text), "%s%d%%", is_current ? "" : "~",
                   fill->is_full ? 100 : fill->pct);
}

static void read_readers(const struct reader_trouble_view *reader, const struct value *consumers,
                         bool has_leader, struct segment *out)
{
    char count[VALUE_TEXT_BYTES];

    if (reader->trouble == READER_OK) {
        out->role = value_text(count, FORM_COUNT, consumers);
        bool is_current = consumers->trust == TRUST_OK && has_leader;
        if (consumers->trust != TRUST_UNKNOWN && consumers->number == 0) {
            out->text[0] =
                '\0'; /* not "none", because watchers and ordered consumers are not counted */
        } else {
            (void)snprintf(out->text, sizeof(out->text), "%s%s", count, is_current ? " ok" : "");
        }
        return;
    }
    out->role = ROLE_WARN;
    if (reader->trouble == READER_BEHIND || reader->trouble == READER_DISCARDED) {
        (void)number_print_short(count, reader->count);
        (void)snprintf(out->brief, sizeof(out->brief), "%s %s", count,
                       reader->trouble == READER_BEHIND ? "behind" : "missed");
    } else {
        segment_set_brief(out, 0, reader->trouble == READER_NO_WORKER ? "no worker" : "no leader");
    }
    (void)snprintf(out->text, sizeof(out->text), "%.160s: %s", reader->consumer, out->brief);
}

void service_cells_read(const struct screen *screen, const struct mirror_row *row,
                        struct service_cells *out)
{
    const struct model *model = screen->model;
    struct stream_view stream;

    segment_set(&out->writes, ROLE_NO_VALUE, 0, "-");
    out->full = out->readers = out->writes;
    out->consumer = NULL;
    out->rate_per_s = out->bytes = (struct value){.age_ns = -1, .trust = TRUST_UNKNOWN};
    if (row->stream_index == VIEW_NO_STREAM) {
        return;
    }
    const struct stream_traffic_view traffic = view_stream_traffic(model, row->stream_index);
    out->rate_per_s = traffic.rate_per_s;
    bool exists = view_stream(model, traffic.writer, &stream);
    read_writes(screen, traffic.writer, exists ? stream.region : NULL, &out->writes);
    if (exists) {
        const struct fill_view fill = view_stream_fill(model, traffic.writer);
        const struct reader_trouble_view reader = view_stream_reader_trouble(model, traffic.writer);
        out->bytes = stream.bytes;
        out->consumer = reader.trouble != READER_OK ? reader.consumer : NULL;
        read_full(&fill, stream.bytes.trust == TRUST_OK, &out->full);
        bool has_leader = view_stream_writes(model, traffic.writer).state != WRITES_NO_LEADER;
        read_readers(&reader, &stream.consumers, has_leader, &out->readers);
    }
}

/*
 * fuzz_core_model.c - a recording of any lines folded into a model, every view read, twice the same
 * digest, nothing left allocated. Lines of a snapshot stand before those of events; what the model
 * is in the end can be written and read as one.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "../support/core/marks.h"
#include "farshore/base/assert.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/views/view.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_mirrors(const struct model *model)
{
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_view view;
        view_mirror(model, i, &view);
        FS_ASSERT(view.state == view_mirror_state(model, i));
        FS_ASSERT(view.lag_msgs.number >= 0 && view.lag_ns.number >= 0 && view.for_ns >= 0);
        FS_ASSERT(view.loss.high < 0 || view.loss.high >= view.loss.low);
        FS_ASSERT(view.state != MIRROR_CAUGHT_UP || view.lag_msgs.trust == TRUST_OK);
        severity_of_mirror(view.state);
    }
}

static bool is_judged; /* the last event was a tick: the verdict is of this moment */

/* What is said of a region: never OK without a word, never DOWN against a fresh sign of life. */
static void read_witnesses(const struct model *model, size_t region, enum verdict verdict)
{
    struct witness_view witnesses[WITNESSES_MOST];
    struct verdict_view view;
    struct evt_past past;
    size_t count = view_witnesses(model, region, witnesses);
    FS_ASSERT(count <= WITNESSES_MOST);
    bool is_said = false;
    bool is_fresh = false;
    for (size_t i = 0; i < count; i++) {
        /* Younger than any hold and any interval that a recording can give. */
        is_fresh = is_fresh || (witnesses[i].life_age_ns == 0 && witnesses[i].says == SAYS_UP);
        FS_ASSERT(witnesses[i].id[0] == 'W' && witnesses[i].name[0] != '\0');
        is_said = is_said || witnesses[i].says != SAYS_NOTHING;
        severity_of_says(witnesses[i].says);
    }
    FS_ASSERT(!is_judged || is_said || verdict != VERDICT_OK);
    FS_ASSERT(!is_judged || !is_fresh || verdict != VERDICT_DOWN);
    view_verdict(model, region, &view);
    FS_ASSERT(view.agree <= view.of && view.hold_left_ns >= -1 && view.clear_left_ns >= -1);
    FS_ASSERT(verdict != VERDICT_SUSPECT || view.silent_ns >= 0);
    view_past(model, region, &past);
    FS_ASSERT(past.verdict == verdict);
}

static void read_transitions(const struct model *model)
{
    struct transition_view view;
    uint64_t count = view_transitions(model);
    for (uint64_t i = 0; i < count; i++) {
        if (view_transition(model, i, &view)) {
            FS_ASSERT(view.before != view.after && view.region != NULL && view.inputs != NULL);
        }
    }
    FS_ASSERT(!view_transition(model, count, &view));
}

static void read_regions(const struct model *model)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view view;
        view_region(model, i, &view);
        read_witnesses(model, i, view.verdict);
        view_meta_survives(model, i);
        FS_ASSERT(view.servers_up <= view.servers && view.for_ns >= 0);
        severity_of_verdict(view.verdict);
    }
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view view;
        view_server(model, i, &view);
        FS_ASSERT(view.name != NULL && view.region != NULL);
        severity_of_server(view.state);
    }
    for (size_t i = 0; i < view_links(model); i++) {
        struct link_view view;
        view_link(model, i, &view);
        FS_ASSERT(view.servers_up <= view.servers && view.servers <= view.servers_known);
        severity_of_link(view.state);
    }
}

static void read_advice(const struct model *model)
{
    struct total_loss_view loss;
    struct quorum_advice advice;
    struct next_view step;
    struct fence_view fence;
    view_total_loss(model, SIZE_MAX, &loss);
    FS_ASSERT(loss.unknown <= loss.mirrors && (loss.high < 0 || loss.low <= loss.high));
    FS_ASSERT(loss.high < 0 || loss.high >= loss.low);
    view_quorum_advice(model, &advice);
    view_next(model, &step);
    FS_ASSERT(step.text[0] != '\0');
    for (size_t i = 0; i < view_regions(model); i++) {
        view_fence(model, i, &fence);
        FS_ASSERT(fence.window == FENCE_OPEN || fence.left_ns == -1);
    }
}

static void read_all(const struct model *model)
{
    read_advice(model);
    struct session_view session;
    struct meta_view meta;
    view_session(model, &session);
    view_meta(model, &meta);
    FS_ASSERT(meta.leader == NULL || meta.has_quorum == TRI_YES);
    struct witness_view controls[CONTROLS_MOST];
    FS_ASSERT(view_controls(model, controls) <= CONTROLS_MOST);
    read_regions(model);
    read_transitions(model);
    read_mirrors(model);
    for (size_t i = 0; i < view_changes(model); i++) {
        struct change_view view;
        view_change(model, i, &view);
        FS_ASSERT(view.text != NULL);
    }
}

static const struct model_limits limits = {
    .regions = 4, .servers = 8, .streams = 12, .mirrors = 6, .log_lines = 16};

static size_t line_length(const char *text, size_t size)
{
    const char *end = memchr(text, '\n', size);
    return end != NULL ? (size_t)(end - text) : size;
}

/* How many bytes were lines of state; false when they are refused. */
static bool restore(struct model *model, const char *text, size_t size, size_t *used)
{
    static const char begin[] = "{\"type\":\"state\",";
    size_t at = 0;
    while (size - at > sizeof(begin) && memcmp(text + at, begin, sizeof(begin) - 1) == 0) {
        size_t length = line_length(text + at, size - at);
        if (snapshot_read_line(model, text + at, length, NULL) != ST_OK) {
            return false;
        }
        at += at + length < size ? length + 1 : length;
    }
    *used = at;
    return at == 0 || snapshot_read_end(model, NULL) == ST_OK;
}

static void write_and_read(const struct model *model)
{
    struct strbuf lines;
    struct model *copy = model_create(alloc_heap(), &limits);
    size_t used = 0;
    strbuf_init(&lines, alloc_heap());
    snapshot_write(model, &lines);
    bool is_good = restore(copy, lines.text, lines.length, &used);
    FS_ASSERT(is_good && used == lines.length);
    read_all(copy);
    model_destroy(copy);
    strbuf_destroy(&lines);
}

static uint64_t fold(const char *text, size_t size)
{
    static struct event_texts texts;
    struct event event;
    size_t used = 0;
    is_judged = false;
    struct model *model = model_create(alloc_heap(), &limits);
    FS_ASSERT(model != NULL);
    unsigned applied = 0;
    if (!restore(model, text, size, &used)) {
        model_destroy(model);
        return 0;
    }
    for (size_t at = used; at < size;) {
        size_t length = line_length(text + at, size - at);
        if (event_decode(text + at, length, &event, &texts, NULL) == ST_OK) {
            model_apply(model, &event);
            assert_notable_streams_are_marked(model);
            is_judged = event.type == EVT_TICK;
            if (applied++ % 8 == 0) {
                read_all(model);
            }
        }
        at += length + 1;
    }
    read_all(model);
    write_and_read(model);
    uint64_t digest = model_digest(model);
    model_destroy(model);
    return digest;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    FS_ASSERT(fold((const char *)data, size) == fold((const char *)data, size));
    return 0;
}

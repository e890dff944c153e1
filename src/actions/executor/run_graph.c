/*
 * run_graph.c - derive lanes, batches and stages from a plan's steps.
 *
 * How:   a step names up to two streams: one in its id, and the one that it acts on. Steps that share a name in
 *        an account are joined into a lane. A promotion names both streams of its pair, whichever way it goes.
 * See:   run_graph.h; tests/unit/actions/executor/test_run_graph.c
 */
#include "run_graph.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/actions/run.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/plan/plan_custom.h"
#include "farshore/core/plan/plan_kube.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/util/json_decode.h"

/* A stream's name, as one step mentions it. */
struct mention {
    const char *account, *name;
    size_t length, step;
};

static bool is_in_kubernetes(const struct plan_step *step)
{
    return step_kind_has(step->kind, STEP_IN_KUBERNETES);
}

static bool is_of_whole_run(const struct plan_step *step)
{
    size_t length = 0;
    return step_kind_has(step->kind, STEP_AFTER_STREAMS) ||
           run_stream_of(step->id, &length) == NULL;
}

static size_t list_mentions(const struct plan_step *steps, size_t count, struct mention *out)
{
    size_t listed = 0;
    for (size_t i = 0; i < count; i++) {
        const struct plan_step *step = &steps[i];
        const char *account = step->account != NULL ? step->account : "";
        if (is_of_whole_run(step)) {
            continue;
        }
        struct step_stream stream = step_stream_of(step->id);
        out[listed++] = (struct mention){account, stream.name, stream.name_bytes, i};
        if (step->stream != NULL &&
            step->kind != DO_PROVE) { /* a proof always names the lock bucket */
            out[listed++] = (struct mention){account, step->stream, strlen(step->stream), i};
        }
    }
    return listed;
}

static int compare_mentions(const void *left, const void *right)
{
    const struct mention *a = left, *b = right;
    if (a->length != b->length) {
        return a->length < b->length ? -1 : 1;
    }
    int order = memcmp(a->name, b->name, a->length);
    return order != 0 ? order : strcmp(a->account, b->account);
}

/* The first step of a step's set. */
static size_t find_root(size_t *parents, size_t step)
{
    while (parents[step] != step) {
        parents[step] = parents[parents[step]];
        step = parents[step];
    }
    return step;
}

static void join_steps(const struct plan_step *steps, size_t count, struct mention *mentions,
                       size_t *parents)
{
    size_t listed = list_mentions(steps, count, mentions);
    qsort(mentions, listed, sizeof(*mentions), compare_mentions);
    for (size_t i = 0; i < count; i++) {
        parents[i] = i;
    }
    for (size_t i = 1; i < listed; i++) {
        if (compare_mentions(&mentions[i - 1], &mentions[i]) == 0) {
            size_t a = find_root(parents, mentions[i - 1].step);
            size_t b = find_root(parents, mentions[i].step);
            parents[a > b ? a : b] = a > b ? b : a;
        }
    }
}

static void make_lanes(struct run_graph *graph, const struct plan_step *steps, size_t count,
                       size_t *parents)
{
    graph->lane_count = RUN_LANE + 1;
    for (size_t i = 0; i < count; i++) {
        size_t root = find_root(parents, i);
        graph->nodes[i].lane = is_in_kubernetes(&steps[i])  ? RUN_NONE
                               : is_of_whole_run(&steps[i]) ? RUN_LANE
                               : root == i                  ? graph->lane_count++
                                                            : graph->nodes[root].lane;
    }
    for (size_t lane = 0; lane < graph->lane_count; lane++) {
        graph->lane_first[lane] = RUN_NONE;
    }
    for (size_t i = count; i-- > 0;) {
        if (graph->nodes[i].lane == RUN_NONE) {
            continue;
        }
        graph->nodes[i].next = graph->lane_first[graph->nodes[i].lane];
        graph->lane_first[graph->nodes[i].lane] = i;
    }
}

bool run_is_precondition(const struct plan_step *step)
{
    return plan_step_value(step, PLAN_BEFORE) != NULL;
}

bool run_is_cutover(const struct plan_step *step)
{
    return step_kind_has(step->kind, STEP_CHANGES_DNS) || step->kind == DO_DISCONNECT ||
           (step_kind_has(step->kind, STEP_CUSTOM) &&
            !custom_step_is_in(step, CUSTOM_BEFORE_FENCE));
}

static bool is_before_streams(const struct plan_step *step)
{
    return run_is_precondition(step) || step_kind_has(step->kind, STEP_BEFORE_STREAMS);
}

static bool is_boundary(const struct plan_step *before, const struct plan_step *step)
{
    return is_before_streams(before) && !is_before_streams(step);
}

/* last is scratch space for each lane's newest batch. */
static void make_batches(struct run_graph *graph, const struct plan_step *steps, size_t count,
                         size_t *last)
{
    for (size_t lane = 0; lane < graph->lane_count; lane++) {
        last[lane] = RUN_NONE;
    }
    size_t before = RUN_NONE; /* the last step that has a lane */
    bool is_after_barrier = true;
    for (size_t i = 0; i < count; i++) {
        size_t lane = graph->nodes[i].lane;
        if (lane == RUN_NONE) {
            is_after_barrier = is_after_barrier || step_kind_has(steps[i].kind, STEP_AFTER_STREAMS);
            continue;
        }
        bool begins_stage =
            is_after_barrier || lane == RUN_LANE || is_boundary(&steps[before], &steps[i]);
        before = i;
        is_after_barrier = lane == RUN_LANE;
        if (begins_stage || graph->nodes[i - 1].lane != lane ||
            step_kind_has(steps[i].kind, STEP_AFTER_NAMES)) {
            graph->batches[graph->batch_count] = (struct run_batch){
                .first = i, .previous = last[lane], .begins_stage = begins_stage};
            last[lane] = graph->batch_count++;
        }
        graph->batches[graph->batch_count - 1].end = i + 1;
    }
}

/* A source may be in another account, so only its name counts. */
static bool changes_source(const struct run_batch *batch, const struct plan_step *steps,
                           const char *name)
{
    size_t i = batch->first;
    while (i < batch->end && !text_equal(steps[i].stream, name)) {
        i++;
    }
    return i < batch->end;
}

/* False without memory. */
static bool list_sources(struct run_graph *graph, const struct plan_step *steps, size_t index)
{
    struct run_batch *batch = &graph->batches[index];
    const struct plan_step *step = &steps[batch->first];
    char name[STREAM_NAME_BYTES];
    if (!step_kind_has(step->kind, STEP_AFTER_NAMES)) {
        return true;
    }
    for (struct json_list sources = json_list(json_span_text(step->body), "sources");
         json_list_object(&sources) && json_get_text(sources.item, "name", name, sizeof(name));) {
        for (size_t i = index; !graph->batches[i].begins_stage;) {
            if (changes_source(&graph->batches[--i], steps, name)) {
                size_t *rows = reallocarray(batch->sources, batch->source_count + 1, sizeof(*rows));
                if (rows == NULL) {
                    return false;
                }
                rows[batch->source_count++] = i;
                batch->sources = rows;
            }
        }
    }
    return true;
}

/* Kubernetes steps start after the checks that can still refuse the whole run, and after the rescue. */
static size_t find_kube_start(const struct plan_step *steps, size_t count)
{
    size_t start = 0;
    for (size_t i = 0; i < count && !step_kind_has(steps[i].kind, STEP_FENCES | STEP_MOVES_STREAM |
                                                                      STEP_AFTER_STREAMS);
         i++) {
        if (run_is_precondition(&steps[i]) || steps[i].kind == DO_SETUP ||
            steps[i].kind == DO_RESCUE || custom_step_is_in(&steps[i], CUSTOM_BEFORE_FENCE)) {
            start = i + 1;
        }
    }
    return start;
}

static void make_phases(struct run_graph *graph, const struct plan_step *steps, size_t count)
{
    struct run_kube_node node = {.step = RUN_NONE, .position = find_kube_start(steps, count)};
    int64_t wave = 0;
    for (size_t i = 0; i < count; i++) {
        struct kube_step object;
        bool is_kube = is_in_kubernetes(&steps[i]);
        if (step_kind_has(steps[i].kind, is_kube ? STEP_AFTER_STREAMS : STEP_CHANGES_DNS)) {
            node.position = i + 1;
            node.needs_streams = true;
        }
        if (is_kube) {
            node.is_optional = kube_step_read(&steps[i], &object) && object.is_optional;
            bool is_next = node.step != RUN_NONE &&
                           (steps[node.step].kind != steps[i].kind || wave != object.wave);
            node.phase += is_next ? 1 : 0;
            node.step = i;
            wave = object.wave;
            graph->nodes[i].kube = graph->kube_count;
            graph->kube[graph->kube_count++] = node;
        }
    }
}

bool run_graph_make(struct run_graph *out, const struct plan_step *steps, size_t count)
{
    *out = (struct run_graph){.nodes = calloc(count + 1, sizeof(*out->nodes)),
                              .lane_first = calloc(count + 1, sizeof(*out->lane_first)),
                              .batches = calloc(count + 1, sizeof(*out->batches)),
                              .kube = calloc(count + 1, sizeof(*out->kube))};
    AUTO_FREE struct mention *mentions = calloc(2 * count + 1, sizeof(*mentions));
    AUTO_FREE size_t *scratch = calloc(count + 1, sizeof(*scratch));
    bool has_memory = out->nodes != NULL && out->lane_first != NULL && out->batches != NULL &&
                      out->kube != NULL && mentions != NULL && scratch != NULL;
    if (has_memory) {
        join_steps(steps, count, mentions, scratch);
        make_lanes(out, steps, count, scratch);
        make_batches(out, steps, count, scratch);
        make_phases(out, steps, count);
    }
    for (size_t i = 0; has_memory && i < out->batch_count; i++) {
        has_memory = list_sources(out, steps, i);
    }
    return has_memory;
}

void run_graph_end(struct run_graph *graph)
{
    for (size_t i = 0; i < graph->batch_count; i++) {
        free(graph->batches[i].sources);
    }
    free(graph->nodes);
    free(graph->lane_first);
    free(graph->batches);
    free(graph->kube);
    *graph = (struct run_graph){0};
}

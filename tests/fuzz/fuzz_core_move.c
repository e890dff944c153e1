/*
 * fuzz_core_move.c - any text as the record of an unfinished move, planned at each stage by each verb.
 */
#include <stdint.h>

#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/guards/guard.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct move_side sides[] = {
    {MOVE_SILENT, NULL, NULL},
    {MOVE_ABSENT, NULL, NULL},
    {MOVE_FENCED, NULL, NULL},
    {MOVE_PRESENT, "{\"subjects\":[\"x\"]}", "rg2"},
    {MOVE_PRESENT, "{\"mirror\":{\"name\":\"X_M\"}}", "rg2"},
};
#define SIDES (sizeof(sides) / sizeof(sides[0]))

static void plan_each_stage(const struct model *model, struct plan_move *move)
{
    const struct plan_facts facts = {.is_dry = true, .moves = {.rows = move, .count = 1}};
    const struct plan_request request = {
        .verb = move->head.verb, .keeps_names = true, .from = "rg1", .to = "rg2"};
    for (size_t i = 0; i < SIDES * SIDES; i++) {
        struct guard_report report;
        move->stream = sides[i / SIDES];
        move->mirror = sides[i % SIDES];
        struct plan *plan = plan_make(model, &facts, &request, alloc_heap());
        if (plan != NULL) {
            guard_evaluate(model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
            guard_report_end(&report);
        }
        plan_destroy(plan);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct strbuf text;
    struct model *model = model_create(alloc_heap(), NULL);
    strbuf_init(&text, alloc_heap());
    strbuf_put_bytes(&text, (const char *)data, size);
    struct plan_move move = {.record = text.text};
    (void)account_tier_of(json_span_buf(&text), 3);
    if (model != NULL && json_is_valid(json_span_buf(&text)) &&
        move_read_head(json_span_buf(&text), &move.head)) {
        for (int i = 0; i < 2; i++) {
            const struct event region = {
                .type = EVT_REGION,
                .u.region = {.region = i == 0 ? "rg1" : "rg2",
                             .role = i == 0 ? ROLE_PRIMARY : ROLE_STANDBY}};
            model_apply(model, &region);
        }
        plan_each_stage(model, &move);
    }
    strbuf_destroy(&text);
    model_destroy(model);
    return 0;
}

/*
 * test_model_copy.c - a copy of the model says the same as its original, and shares no memory with it.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/core/events/model_copy.h"
#include "support/core/sized_world.h"
#include "support/kube_pair.h"

#define BLOCKS_MOST 4096

/* An allocator that knows its blocks. */
struct tracked {
    struct fs_alloc alloc;
    struct {
        char *at;
        size_t bytes;
    } blocks[BLOCKS_MOST];
    size_t count;
};

static struct tracked originals, copies;
static struct sized_world sized;

static void *track(void *context, void *block, size_t old_bytes, size_t new_bytes)
{
    struct tracked *tracked = context;
    char *moved = new_bytes > 0 ? calloc(1, new_bytes) : NULL;
    if (block != NULL) {
        size_t at = 0;
        while (tracked->blocks[at].at != block) {
            at++;
        }
        tracked->blocks[at] = tracked->blocks[--tracked->count];
        if (moved != NULL) {
            memcpy(moved, block, old_bytes < new_bytes ? old_bytes : new_bytes);
        }
        free(block);
    }
    if (moved != NULL) {
        assert_true(tracked->count < BLOCKS_MOST);
        tracked->blocks[tracked->count].at = moved;
        tracked->blocks[tracked->count++].bytes = new_bytes;
    }
    return moved;
}

static void post(struct event event)
{
    world_post(&sized.world, &event);
}

static int begin(void **state)
{
    (void)state;
    originals.alloc = (struct fs_alloc){track, &originals};
    copies.alloc = (struct fs_alloc){track, &copies};
    sized_begin(&sized, 9, true, &originals.alloc);
    const struct kube_feed kube = {.put = post, .at_ns = sized.world.at_ns, .has_operators = true};
    kube_feed_start(&kube);
    kube_feed_poll(&kube, "rg2", KUBE_API_OK);
    sized_kill(&sized);
    post((struct event){.type = EVT_RUN,
                        .u.run = {.run = "20261123T031244Z-failover-9f3a",
                                  .verb = "failover",
                                  .from = "rg1",
                                  .to = "rg2",
                                  .state = ACT_RUNNING,
                                  .steps = 1}});
    post((struct event){.type = EVT_STEP,
                        .u.step = {.run = "20261123T031244Z-failover-9f3a", .id = "promote.A"}});
    return 0;
}

static int end(void **state)
{
    (void)state;
    sized_end(&sized);
    return 0;
}

static void print_plan(const struct model *model, struct strbuf *out)
{
    const struct plan_request request = {.verb = VERB_FAILOVER, .keeps_names = true};
    struct plan *plan = plan_make(model, &sized.facts, &request, alloc_heap());
    assert_non_null(plan);
    assert_int_equal(plan->stream_count, sized.count);
    strbuf_init(out, alloc_heap());
    plan_canonical(plan, out);
    plan_destroy(plan);
}

static void a_copy_keeps_the_state_while_the_original_changes(void **state)
{
    (void)state;
    struct strbuf before, after;
    uint64_t digest = model_digest(sized.world.model);
    const struct model *copy = model_copy(sized.world.model, alloc_heap());
    print_plan(sized.world.model, &before);
    sized.world.is_alive[0] = true;
    sized_seconds(&sized, 3);
    assert_int_not_equal(model_digest(sized.world.model), digest);
    assert_int_equal(model_digest(copy), digest);
    print_plan(copy, &after);
    assert_string_equal(after.text, before.text);
    model_copy_free(copy);
    strbuf_destroy(&before);
    strbuf_destroy(&after);
}

static bool is_in_original(uintptr_t address)
{
    for (size_t i = 0; address != 0 && i < originals.count; i++) {
        if (address - (uintptr_t)originals.blocks[i].at < originals.blocks[i].bytes) {
            return true;
        }
    }
    return false;
}

/* If this fails, a row has a new pointer that model_copy.c does not know. */
static void a_copy_has_no_pointer_into_its_original(void **state)
{
    (void)state;
    const struct model *copy = model_copy(sized.world.model, &copies.alloc);
    assert_non_null(copy);
    for (size_t i = 0; i < copies.count; i++) {
        for (size_t at = 0; at + sizeof(uintptr_t) <= copies.blocks[i].bytes;
             at += sizeof(uintptr_t)) {
            uintptr_t word = 0;
            memcpy(&word, copies.blocks[i].at + at, sizeof(word));
            assert_false(is_in_original(word));
        }
    }
    model_copy_free(copy);
    assert_int_equal(copies.count, 0);
}

static void a_copy_without_memory_leaks_nothing(void **state)
{
    (void)state;
    struct counting_alloc counting;
    uint64_t fail_at = 0;
    do {
        counting_begin(&counting);
        counting.fail_at = ++fail_at;
        const struct model *copy = model_copy(sized.world.model, &counting.alloc);
        assert_true((copy == NULL) == (counting.failed > 0));
        model_copy_free(copy);
        assert_int_equal(counting.bytes, 0);
    } while (counting.failed > 0);
    assert_true(fail_at > 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_copy_keeps_the_state_while_the_original_changes, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_copy_has_no_pointer_into_its_original, begin, end),
        cmocka_unit_test_setup_teardown(a_copy_without_memory_leaks_nothing, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

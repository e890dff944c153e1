/*
 * test_loss_writes.c - the index of write probes gives each mirror the loss that a search of all probes gives.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "core/health/loss/loss.h"
#include "core/model/model_impl.h"
#include "support/core/world.h"

#define PAIRS 150U /* enough for some names to share a bucket */

static struct world world;

static void report_pair(unsigned pair, uint64_t seq)
{
    char origin[16], mirror[24];
    (void)snprintf(origin, sizeof(origin), "S%u", pair);
    (void)snprintf(mirror, sizeof(mirror), "S%u_MIRROR", pair);
    struct event events[] = {world_stream("APP", origin, 0, seq),
                             world_stream("APP", mirror, 3, seq),
                             world_mirror("APP", mirror, origin, WORLD_MS)};
    for (size_t i = 0; i < 3; i++) {
        world_post(&world, &events[i]);
    }
}

/* The probe's account is not the stream's, or is unknown; the first counts for nothing. */
static void probe(unsigned pair, const char *via)
{
    char stream[16], subject[24];
    (void)snprintf(stream, sizeof(stream), "S%u", pair);
    (void)snprintf(subject, sizeof(subject), "s%u.probe", pair);
    struct event event = {.type = EVT_WRITE,
                          .u.write = {.via = via,
                                      .subject = subject,
                                      .result = WRITE_TAKEN,
                                      .stream = stream,
                                      .account_key = pair % 3 == 0 ? "OTHER" : NULL}};
    world_post(&world, &event);
}

static void indexed_probes_give_the_same_loss(void **state)
{
    static struct loss_writes listed, indexed;
    unsigned growing = 0;
    (void)state;
    world_begin(&world, 7);
    for (uint64_t second = 1; second <= 5; second++) {
        world_second(&world);
        for (unsigned pair = 0; pair < PAIRS; pair++) {
            report_pair(pair, 100 * second);
        }
    }
    world_seconds(&world, 10); /* only a probe still shows that an origin is written to */
    for (unsigned pair = 0; pair < PAIRS; pair++) {
        probe(pair, "rg2");
        probe(pair, "rg1");
    }
    loss_writes_read(world.model, &listed);
    loss_writes_index(world.model, &indexed);
    for (unsigned pair = 0; pair < PAIRS; pair++) {
        struct loss_view searched = {0}, found = {0};
        loss_of_mirror(world.model, &world.model->mirrors[pair], &listed, &searched);
        loss_of_mirror(world.model, &world.model->mirrors[pair], &indexed, &found);
        assert_int_equal(found.high, searched.high);
        assert_int_equal(found.is_growing, searched.is_growing);
        growing += found.is_growing ? 1 : 0;
    }
    assert_int_equal(growing, PAIRS - PAIRS / 3);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(indexed_probes_give_the_same_loss)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

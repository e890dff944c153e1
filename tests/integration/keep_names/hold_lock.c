/*
 * hold_lock.c - try to hold the lock until it is killed, and print each moment at which a change would be allowed.
 *
 * Usage: hold_lock CONFIG NAME UNREACHABLE_REGION
 */
#include <inttypes.h>
#include <stdio.h>

#include "farshore/actions/lock.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/config/config.h"
#include "farshore/connect/operator.h"

static void hold(const struct lock_options *options)
{
    struct lock *lock = NULL;
    struct err err = {0};
    enum fs_status status = lock_take(&lock, options, &err);
    while (lock != NULL && status != ST_REFUSED) {
        err_reset(&err);
        status = lock_check(lock, &err);
        if (status == ST_OK) {
            (void)printf("%" PRId64 "\n", clock_wall_ns());
        }
        clock_sleep_ns(100 * NS_PER_MS);
    }
    (void)fprintf(stderr, "%s: %s\n", options->run, err.text);
    lock_give(lock);
}

int main(int argc, char **argv)
{
    static struct config_problems problems;
    struct config config = {0};
    struct operator_link *link = NULL;
    struct permit *permit = NULL;
    FS_ASSERT(argc == 4 && setvbuf(stdout, NULL, _IOLBF, 0) == 0);
    FS_ASSERT(config_load(argv[1], &config, &problems) == ST_OK);
    const struct operator_options login = {
        .config = &config, .name = argv[2], .run = argv[2], .without = argv[3], .cancel_fd = -1};
    FS_ASSERT(operator_open(&link, &login, NULL) == ST_OK);
    FS_ASSERT(permit_make(&permit, &(struct permit_grounds){"yes", "yes", "a test", 0}, NULL) ==
              ST_OK);
    for (;;) {
        hold(&(struct lock_options){.api = operator_api(link),
                                    .region = "west",
                                    .operator_ = argv[2],
                                    .host = argv[2],
                                    .run = argv[2],
                                    .permit = permit});
        clock_sleep_ns(NS_PER_S);
    }
}

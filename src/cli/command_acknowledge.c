/*
 * command_acknowledge.c - `farshore acknowledge`: end the alarms about harm that is over.
 *
 * Why:   no server can report that two holders of a lock, or erased writes, have been dealt with.
 * How:   the time is stored in the state bucket. Harm that is seen later is an alarm again.
 * See:   docs/on-call/symptoms.md "The harm of a return"
 */
#include <stdio.h>

#include <ev.h>

#include "commands.h"
#include "farshore/base/clock.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/feeds/state_store.h"
#include "farshore/session/session_state.h"
#include "farshore/session/user_name.h"
#include "live_session.h"

#define EXIT_UNKNOWN 2
#define EXIT_REFUSED 3
#define NAME_BYTES 128

/* Print the alarms that an acknowledgement ends, and count them. */
static size_t list_alarms(const struct model *model)
{
    struct alarm_view alarm;
    char text[ALARM_TEXT_BYTES];
    size_t count = 0;
    for (size_t at = 0; view_alarm(model, &at, &alarm);) {
        if (alarm_can_be_acknowledged(&alarm)) {
            alarm_print(text, &alarm, 0);
            printf("%s: %s\n", alarm_label(alarm.kind), text);
            count++;
        }
    }
    return count;
}

static int store_time(struct live_session *live, struct state_store *store, size_t count)
{
    char user[NAME_BYTES];
    user_name_read(user, sizeof(user));
    state_store_acknowledge(store, user, clock_wall_ns());
    while (state_store_acknowledgement(store) == ST_AGAIN && !live->is_interrupted) {
        ev_run(live->loop, EVRUN_ONCE);
    }
    enum fs_status status = state_store_acknowledgement(store);
    if (status == ST_OK) {
        printf("Acknowledged %zu %s. Consoles and the observer follow within 10 s.\n", count,
               count == 1 ? "alarm" : "alarms");
        return 0;
    }
    if (status == ST_AGAIN || status == ST_TIMEOUT) {
        return command_fail(EXIT_UNKNOWN, "acknowledge: bucket FARSHORE_STATE did not respond; "
                                          "`farshore status` shows whether the alarms have ended");
    }
    return command_fail(EXIT_REFUSED, "acknowledge: cannot write to bucket FARSHORE_STATE: %s",
                        status == ST_REFUSED
                            ? "the observe login lacks the permissions of `farshore setup users`"
                            : "it is not available; `farshore check` shows why");
}

static int acknowledge(const struct options *, struct config *config)
{
    const struct session_options session = {.config = config, .mode = "status", .is_brief = true};
    AUTO(live_session_close) struct live_session live = {0};
    struct err err = {0};
    int code = 0;
    if (live_session_open(&live, session, &err) != ST_OK ||
        live_session_look(&live, LIVE_SESSION_DEFAULT_NS, true, AGREE_FOR_STATUS, &err) != ST_OK) {
        code = command_fail(EXIT_UNKNOWN, "acknowledge: %s", err.text);
    } else if (session_store(live.session) == NULL) {
        code = command_fail(EXIT_CONFIG, "acknowledge needs the login nats.observe of the region "
                                         "that has farshore's buckets");
    } else {
        ev_run(live.loop, 0);
        code = live.is_interrupted
                   ? command_fail(EXIT_REFUSED, "acknowledge: interrupted; nothing was stored")
                   : store_time(&live, session_store(live.session),
                                list_alarms(session_model(live.session)));
    }
    return code;
}

static int run_acknowledge(const struct options *options)
{
    AUTO(config_destroy) struct config config = {0};
    if (options->operand_count > 0) {
        return usage_error("acknowledge: unexpected argument '%s'", options->operands[0]);
    }
    TRY_EXIT(load_config(options, &config));
    return acknowledge(options, &config);
}

const struct command cmd_acknowledge = {
    .name = "acknowledge",
    .summary = "end the alarms about harm that is over",
    .details = "Lists the alarms SPLIT BRAIN, WRITES ERASED, WRITES UNKNOWN and CONSUMER\n"
               "STOPPED, and ends them on every machine (docs/on-call/symptoms.md). It also\n"
               "ends JOBS TAKEN once the queue has its consumers. Later harm is an alarm\n"
               "again. It needs the observe login. Exit codes:\n"
               "  0  the acknowledgement is stored\n"
               "  2  unknown: the state bucket did not respond\n"
               "  3  nothing was stored\n",
    .needs_config_file = true,
    .run = run_acknowledge,
};

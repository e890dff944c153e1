/*
 * command_observe.c - `farshore observe`: the console without a screen and keys, always on.
 *
 * Why:   who starts a console in the middle of an outage has seen nothing of what died.
 * How:   a session that records and keeps the state bucket; what changes is a line on the output, as
 *        with --plain, for the journal.
 * Rules: nothing ends it but a signal: not an output that nobody reads, and no dead region.
 * See:   session_state.c; docs/SETUP.md "The observer"
 */
#include <stdio.h>

#include "commands.h"
#include "console/console.h"
#include "session/session_state.h"

/* Without the login it records and judges, but keeps nothing for others: that must be seen. */
static void warn_of_login(const struct config *config)
{
    const struct config_region *region = session_lock_region(config);
    if (region == NULL) {
        fputs("farshore: no region is the standby and lock.region is not set: nothing is kept for "
              "other consoles\n",
              stderr);
    } else if (region->nats.observe.count == 0) {
        fprintf(stderr,
                "farshore: region %s has no login `observe`: nothing is kept for other consoles\n",
                region->name);
    }
}

static int observe(const struct options *options, struct config *config)
{
    struct console_options console = {
        .config = config, .options = options, .mode = "observe", .is_observer = true};
    warn_of_login(config);
    return plain_run(&console);
}

static int run_observe(const struct options *options)
{
    int code = options->operand_count > 0 ? usage_error("observe takes no words")
                                          : check_recording(options);
    return code == 0 ? with_config(options, CONFIG_FROM_FILE, observe) : code;
}

const struct command cmd_observe = {
    .name = "observe",
    .summary = "headless and always on: keeps what a failover needs",
    .details =
        "The console without screen and keys, for a service: it "
        "records, judges, and each 10 s puts\n"
        "into the bucket FARSHORE_STATE of the standby what is gone "
        "when a region dies: configurations\n"
        "and sequences of origins, consumers with their ack floors, "
        "verdicts. Every other farshore\n"
        "begins with that. It writes with the login `observe` of the "
        "lock's region and nothing else;\n"
        "what changes is a line on the output. INT, TERM and HUP end it. `farshore setup unit`\n"
        "prints a systemd unit; docs/FORMATS.md has the bucket's keys.\n",
    .options = {&record_options},
    .needs_config_file = true,
    .run = run_observe,
};

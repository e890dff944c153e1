/*
 * command_observe.c - `farshore observe`: the console without a screen and keys, always on.
 *
 * Why:   who starts a console in the middle of an outage has seen nothing of what died.
 * How:   a session that records and keeps the state bucket; what changes is a line on the output, as
 *        with --plain, for the journal.
 * Rules: nothing ends it but a signal: not an output that nobody reads, and no dead region.
 * See:   session_state.c; docs/OBSERVER.md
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

int command_observe(const struct options *options)
{
    struct config config = {0};
    int code = options->operand_count > 0 ? usage_error("observe takes no words") : 0;
    if (code == 0) {
        code = check_recording(options);
    }
    if (code == 0) {
        code = load_config(options, &config);
    }
    if (code == 0) {
        struct console_options console = {
            .config = &config, .options = options, .mode = "observe", .is_observer = true};
        warn_of_login(&config);
        code = plain_run(&console);
    }
    config_destroy(&config);
    return code;
}

/*
 * command_observe.c - `farshore observe`: an always-on session without a screen.
 *
 * Why:   a console that starts during an outage has no data from the dead region.
 * How:   the session records, and writes the state bucket. Changes are printed as with --plain.
 * Rules: only a signal ends it; a closed output or a dead region does not.
 * See:   session_state.c; docs/guide/observer.md "The observer"
 */
#include <stdio.h>

#include "commands.h"
#include "farshore/base/duration.h"
#include "farshore/console/console.h"
#include "farshore/net/listen_address.h"
#include "farshore/session/session_state.h"

struct observe_args {
    const char *listen;
    struct listen_address address; /* parsed from `listen` */
    int64_t check_interval_ns;
};

static const struct option_range check_range = {NS_PER_S, 60 * NS_PER_MINUTE,
                                                "a duration from 1s to 1h"};

static const struct option_spec own_table[] = {
    {"--listen", "ADDR",
     "serve /metrics and /healthz over HTTP; 9464 and :9464 mean 127.0.0.1:9464, and 0.0.0.0:9464 "
     "means every IPv4 interface",
     OPTION_IN(struct observe_args, listen)},
    {"--check-interval", "TIME",
     "run the checks of `farshore check` this often, such as 5m, and report lost readiness in "
     "/metrics and to the webhooks (default: never)",
     OPTION_IN(struct observe_args, check_interval_ns), .range = &check_range},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct observe_args)};

/* Without the login the observer still records, but saves no state for other consoles. */
static void warn_of_login(const struct config *config)
{
    const struct config_region *region = session_lock_region(config);
    if (region == NULL) {
        fputs("farshore: the observer saves nothing for other consoles: no region is the standby, "
              "and lock.region is not set\n",
              stderr);
    } else if (region->nats.observe.count == 0) {
        fprintf(stderr,
                "farshore: the observer saves nothing for other consoles: region %s has no "
                "nats.observe login\n",
                region->name);
    }
}

static int observe(const struct options *options, struct config *config)
{
    const struct observe_args *args = options->own;
    struct console_options console = {.config = config,
                                      .options = options,
                                      .mode = "observe",
                                      .is_observer = true,
                                      .check_interval_ns = args->check_interval_ns,
                                      .listen = args->listen != NULL ? &args->address : NULL};
    if (config->copies.auto_mirror.count > 0 && !config_has_operator_login(config)) {
        return command_fail(EXIT_CONFIG,
                            "observe: copies.auto_mirror needs a login in nats.operator.app for "
                            "each account; add them, or remove the key");
    }
    warn_of_login(config);
    return plain_run(&console);
}

static int run_observe(const struct options *options)
{
    struct observe_args *args = options->own;
    struct err err = {0};
    if (args->listen != NULL && listen_address_parse(args->listen, &args->address, &err) != ST_OK) {
        return usage_error("--listen: %s", err.text);
    }
    if (options->operand_count > 0) {
        return usage_error("observe takes no arguments");
    }
    TRY_EXIT(check_recording(options));
    return with_config(options, CONFIG_FROM_FILE, observe);
}

const struct command cmd_observe = {
    .name = "observe",
    .summary = "run as a service that saves what a failover needs",
    .details =
        "Watches and records the deployment without a screen. Every 10 s it saves what "
        "would be lost with\n"
        "a region to the standby's bucket FARSHORE_STATE: the streams' configurations and "
        "sequences, the\n"
        "consumers, and the verdicts. It saves the ack floors every 2 s, for up to 1,000 "
        "consumers.\n"
        "Every other farshore process starts from that state.\n"
        "It writes only with the `observe` login, and prints one line for each change. "
        "SIGINT, SIGTERM\n"
        "and SIGHUP stop it. `farshore setup unit` prints a systemd unit.\n"
        "It posts verdict changes and runs to the webhooks of notifications.webhooks.\n"
        "With --check-interval it also tests those of the operator's logins that it can read.\n"
        "It erases from farshore's mirrors what their origins have removed (copies.keep_deleted).\n"
        "It copies the unfinished jobs of work queues and interest streams into the standby.\n"
        "With the operator's logins it also starts child processes: `farshore orphans`,\n"
        "`farshore setup` for copies.auto_mirror, and `farshore run repair` for raised limits\n"
        "and for copies.repair_interval.\n",
    .options = {&record_options, &own_options},
    .needs_config_file = true,
    .run = run_observe,
};

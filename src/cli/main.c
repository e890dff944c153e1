/*
 * main.c - parse the command line and run the command, in both farshore and farshore-lab.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/lab/lab_program.h"
#include "commands.h"
#include "farshore/base/log.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"
#include "farshore/config/version.h"
#include "farshore/net/nats_version.h"
#include "own_process.h"

#ifdef FARSHORE_LAB_PROGRAM
static const struct lab_program *const linked_lab =
    &(const struct lab_program){.command = lab_command,
                                .up = lab_up,
                                .check_options = lab_check_options,
                                .subcommand_syntax = lab_subcommand_syntax};
#else
static const struct lab_program *const linked_lab = NULL;
#endif

static int refuse_misplaced(const struct command_line *line)
{
    const char *name = line->command->name;
    if (line->has_misplaced_discovery && line->command->needs_config_file) {
        (void)command_fail(
            EXIT_USAGE,
            "%s needs a configuration file; only the console, status and check work without one",
            name);
        hint_at_init(ST_NOT_FOUND, false);
        return EXIT_USAGE;
    }
    return usage_error("%s does not take %s", name[0] != '\0' ? name : "the console",
                       line->misplaced);
}

static int dispatch(const struct command_line *line, int argc, char **argv)
{
    const struct options *options = &line->options;
    struct err err = {0};
    if (options->version) {
        puts("farshore " FARSHORE_VERSION);
        nats_version_print(stdout);
        return 0;
    }
    if (line->command == NULL) {
        return command_unknown(options->command);
    }
    if (line->subcommand_at > 0) {
        return line->command->run_subcommand(argc - line->subcommand_at,
                                             argv + line->subcommand_at);
    }
    if (options->help) {
        return command_print_help(options->command, options->operands[0]);
    }
    if (line->misplaced != NULL) {
        return refuse_misplaced(line);
    }
    if (options->log != NULL && log_open(options->log, LOG_LEVEL_DEBUG, &err) != ST_OK) {
        return command_fail(EXIT_USAGE, "--log: %s", err.text);
    }
    int code = line->command->run(options);
    log_close();
    return code;
}

/* A closed 0, 1 or 2 would be given to the next file or socket, and our output would go there. */
static void keep_standard_fds(void)
{
    for (int fd = 0; fd <= 2; fd++) {
        if (fcntl(fd, F_GETFD) == -1 && errno == EBADF) {
            /* Read-only, so that writes still fail as on a closed descriptor. */
            (void)fcntl(system_open_null(O_RDONLY), F_SETFD, 0);
        }
    }
}

/* Incomplete output is a failure, unless the reader closed the pipe. */
static int check_output(int code)
{
    struct pollfd reader = {.fd = STDOUT_FILENO, .events = POLLOUT};
    bool has_failed = fflush(stdout) != 0 || ferror(stdout) != 0;
    bool is_gone = poll(&reader, 1, 0) > 0 && (reader.revents & POLLERR) != 0;
    if (!has_failed || is_gone) {
        return code;
    }
    return command_fail(code == 0 ? EXIT_OUTPUT : code,
                        "the output could not be written completely");
}

int main(int argc, char **argv)
{
    struct command_line line;
    struct err err = {0};
    lab_program_init(argv, linked_lab);
    keep_standard_fds();
    own_process_init();
    int code = command_line_parse(argc, argv, &line, &err) == ST_OK
                   ? check_output(dispatch(&line, argc, argv))
                   : usage_error("%s", err.text);
    command_line_destroy(&line);
    thread_exit_if_abandoned(code);
    return code;
}

/*
 * own_process.h - the settings of farshore's own process, and two ways to be a container's command.
 *
 * Both ways run the work in a child, and only wait for it and for signals. So they also work as
 * PID 1, which gets no signal by default, and nothing that the work changes stays in this process.
 * They ignore SIGHUP, SIGUSR1 and SIGUSR2, which are meant for a nats-server.
 *
 * Thread  the main thread, before any other exists.
 */
#ifndef FARSHORE_CLI_OWN_PROCESS_H
#define FARSHORE_CLI_OWN_PROCESS_H

#include "farshore/config/options.h"

#define EXIT_CANNOT_EXECUTE 127

/* Make new files private, and ignore SIGPIPE. main() calls it first. */
void own_process_init(void);

/*
 * Run the work. If it returns 0, execute the program, which is searched in PATH, with the settings
 * that farshore was started with. SIGTERM and SIGINT kill the work, and then end this process.
 *
 * pid_file  may be NULL. Gets this process's id, which becomes the program's, before the work begins.
 * Returns   the exit code, if the program was not executed.
 */
int own_process_exec_after(int (*work)(const struct options *), const struct options *options,
                           const char *pid_file, char *const *program);

/* Run the work again whenever it ends. SIGTERM and SIGINT are passed on, and then this returns 0. */
int own_process_supervise(int (*work)(const struct options *), const struct options *options);

/* Copy the running program to DIR/farshore, atomically and for all users. It must be static. */
enum fs_status own_process_copy_program(const char *dir, struct err *err);

#endif

/*
 * console_crash.c - restore the terminal when the program crashes.
 *
 * Why:   a crash must not leave the terminal in raw mode on its alternate screen.
 * How:   a handler on an alternate stack writes the restore sequence, reinstalls the previous
 *        handler (a sanitizer's, or the default) and raises the signal again, so the usual core
 *        dump or report follows. A failed assertion restores the terminal before printing.
 * Rules: only async-signal-safe calls. The static data is written once, at installation.
 * See:   term.h
 */
#include <signal.h>
#include <stddef.h>

#include "console_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/ui/term.h"

static const int crash_numbers[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGQUIT, SIGSYS};
#define CRASHES ARRAY_COUNT(crash_numbers)

static void on_crash(int number, siginfo_t *info, void *context);

/* Static because a signal handler gets no context. Set once by crash_handlers_install(). */
static struct sigaction before[CRASHES];
static char crash_stack[64 * 1024];

static void on_crash(int number, siginfo_t *, void *)
{
    term_restore_from_signal();
    for (size_t i = 0; i < CRASHES; i++) {
        if (crash_numbers[i] == number) {
            (void)sigaction(number, &before[i], NULL);
        }
    }
    (void)raise(number);
}

void crash_handlers_install(void)
{
    fs_assert_before_print(term_restore_from_signal);
    stack_t stack = {.ss_sp = crash_stack, .ss_size = sizeof(crash_stack)};
    (void)sigaltstack(&stack, NULL);
    for (size_t i = 0; i < CRASHES; i++) {
        struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO | SA_ONSTACK};
        sigemptyset(&action.sa_mask);
        (void)sigaction(crash_numbers[i], &action, &before[i]);
    }
}

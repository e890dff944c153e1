/*
 * lab_program.h - hand a command line over to farshore-lab, the program that can run a lab.
 *
 * Why:   the lab's kubelet, JWT issuer and fault proxy do not belong in the binary that holds
 *        production credentials.
 * How:   main.c is built twice. Only farshore-lab names the functions of struct lab_program, so the
 *        linker leaves their code out of farshore. tests/lint/lab_symbols.py checks that.
 * See:   docs/tasks/lab.md "The farshore-lab program"
 */
#ifndef FARSHORE_CLI_LAB_PROGRAM_H
#define FARSHORE_CLI_LAB_PROGRAM_H

#include "farshore/lab/lab.h"

/* The functions of farshore/lab/lab.h that only farshore-lab may link. */
struct lab_program {
    int (*command)(int argc, char **argv);
    enum fs_status (*up)(const struct lab_options *options, char *config_path_out,
                         size_t config_path_bytes, struct err *err);
    enum fs_status (*check_options)(const struct lab_options *options, struct err *err);
    bool (*subcommand_syntax)(const char *name, const struct option_spec **options,
                              const char *const **operands);
};

/* argv is main()'s. linked is NULL in farshore. Neither is copied. */
void lab_program_init(char **argv, const struct lab_program *linked);

/*
 * In farshore-lab, return its functions. In farshore, replace the process by the farshore-lab in
 * the same directory, with the same arguments; return NULL and set err if that fails. Call this
 * before the command has any effect, because farshore-lab starts it again.
 */
const struct lab_program *lab_program_enter(struct err *err);

#endif

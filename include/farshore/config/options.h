/*
 * options.h - the values of the command-line options that more than one file reads.
 *
 * Zero means "not given". The tables that fill this struct are in src/cli; an option that only its
 * command reads is not here, but in a struct of that command's file (`own`).
 */
#ifndef FARSHORE_CONFIG_OPTIONS_H
#define FARSHORE_CONFIG_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/option.h"

/* Exit codes, from sysexits.h. */
#define EXIT_USAGE 64
#define EXIT_OUTPUT 74
#define EXIT_CONFIG 78

#define OPTIONS_OPERANDS 8

struct options {
    const char *command; /* NULL: none */
    const char *operands[OPTIONS_OPERANDS];
    size_t operand_count;
    void *own; /* the struct of the command's own options; NULL when it has none */

    /* global */
    const char *config, *theme, *keymap, *log;
    bool no_color, ascii, plain, mouse, no_bell, help, version;
    int64_t interval_ns;

    /* of several commands */
    const char *record;
    bool no_record, all_deployments, json, prometheus, force;
    int64_t for_ns;

    /* discovery */
    struct option_list contexts;
    const char *url, *user, *password_env, *creds, *nkey, *tls_ca, *tls_cert, *tls_key;
    bool tls_first;

    /* plan and run */
    const char *from, *to, *region, *recipe, *assert_death, *unknown_floors;
    struct option_list stream_names, waive, stream_configs, imports, mirrors, empties, excepted;
    const char *backup, *remove_server;
    struct option_number max_erase;
    bool without_dns, without_kubernetes, without_workloads, without_steps;
    bool keep_names, no_keep_names;
    bool append_conflicts, skip_finished, keep_removed;

    /* run and keep */
    const char *confirm, *reason, *hash, *planned_on, *resume, *export_file;
    struct option_list skip, run_again, take_as_done;
    struct option_number parallel, parallel_moves;
    bool reread, abort, detach;
};

#endif

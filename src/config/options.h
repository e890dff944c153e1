/*
 * options.h - the command line: one table of options, one struct that they fill.
 *
 * The parser, every --help and the man page's test read the same table. An option belongs to the
 * commands whose scope it names; one name may be another option of another command.
 */
#ifndef FARSHORE_CONFIG_OPTIONS_H
#define FARSHORE_CONFIG_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"

#define EXIT_USAGE 64
#define EXIT_CONFIG 78
#define EXIT_OUTPUT 74 /* EX_IOERR of sysexits.h, as the other two */

#define SCOPE_GLOBAL 1u
#define SCOPE_STATUS 2u
#define SCOPE_INIT 4u /* of discovery: config init, and the console, status and check */
#define SCOPE_LAB 8u
#define SCOPE_LOOK 16u   /* of status and check */
#define SCOPE_RECORD 32u /* of what goes on: the console, wall, lab */
#define SCOPE_VERIFY 64u
#define SCOPE_REPLAY 128u
#define SCOPE_EXPORT 256u
#define SCOPE_FORCE 512u /* of config init, export and drill */
#define SCOPE_PLAN 1024u /* of plan and run */
#define SCOPE_RUN 2048u
#define SCOPE_KEEP 4096u
#define SCOPE_DRILL 8192u
#define SCOPE_SETUP 16384u

#define OPTIONS_OPERANDS 8
#define OPTIONS_LIST 32

/* What an option was given, each time that it was. */
struct option_list {
    const char *rows[OPTIONS_LIST];
    size_t count;
};

struct options {
    const char *config, *theme, *keymap, *log;
    bool no_color, ascii, plain, help, version;
    int64_t interval_ns; /* 0: the configuration's */
    bool json, prometheus, watch;
    int64_t for_ns;              /* 0: not given */
    struct option_list contexts; /* this and the next line: of discovery */
    const char *url, *user, *password_env, *creds, *nkey, *tls_ca, *tls_cert, *tls_key;
    bool tls_first;
    bool tls;          /* of lab and drill */
    bool yes, mirrors; /* of setup */
    bool force;
    const char *format, *output, *size, *idle; /* of export */
    const char *from, *to;                     /* times of export, regions of plan */
    const char *recipe, *assert_death;
    const char *region;                                         /* of plan return */
    const char *confirm, *reason, *hash, *resume, *export_file; /* of run */
    struct option_list stream_names, waive, skip;
    struct option_list stream_configs; /* of plan and run: files */
    const char *unknown_floors;        /* the same */
    int64_t every_ns;                  /* 0: not given */
    int64_t cast_version;              /* -1: not given */
    const char *dir, *nats_server, *topology;
    const char *auth; /* this and the next: of lab and drill */
    int64_t accounts; /* -1: not given */
    const char *record, *at, *speed;
    const char *report; /* of drill */
    bool no_record, frames, follow, no_observer, no_dns, detach, reread, abort, without_dns;
    int64_t base_port, rate, streams; /* -1: not given */
    const char *command;              /* NULL: none */
    const char *operands[OPTIONS_OPERANDS];
    size_t operand_count;
    unsigned used_scopes;          /* of the options given */
    const char *last_of_scope[32]; /* by bit: an option given that belongs only there */
};

enum option_kind {
    OPTION_FLAG,
    OPTION_TEXT,
    OPTION_TEXTS, /* may be repeated */
    OPTION_DURATION,
    OPTION_INTERVAL,
    OPTION_COUNT
};

struct option_info {
    const char *name;  /* "--config" */
    const char *value; /* "FILE"; NULL for a flag */
    enum option_kind kind;
    unsigned scope;
    size_t offset; /* in struct options */
    const char *help;
};

extern const struct option_info option_table[];
extern const size_t option_count;

/*
 * Parse the arguments after the program's name.
 *
 * raw_from  set to the index in argv at which the words of `lab WORD …` begin ("lab" itself);
 *           0 when there are none. They are not looked into.
 * Returns   ST_OK or ST_INVALID with what to say.
 */
enum fs_status options_parse(int argc, char **argv, struct options *out, int *raw_from,
                             struct err *err);

#endif

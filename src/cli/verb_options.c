/*
 * verb_options.c - the table of the options that only some verbs use.
 *
 * Rules: an option without a row belongs to every verb but `return`.
 * See:   plan_table in command_plan.c, run_table in command_run.c; tests/e2e/test_words.py
 */
#include "verb_options.h"

#include <string.h>

#include "commands.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/verb.h"

#define PREFIX_VERBS_MOST 5

/* A row that selects nothing is for an option of `run --resume`, which takes no verb. */
struct verb_option {
    const char *name;
    const char *verb; /* it belongs to this verb in any case; may be NULL */
    unsigned with;    /* it belongs to the verbs with any of these traits, */
    unsigned without; /* but to none with any of these */
    bool is_for_all;  /* instead of `with`: all verbs except `return` */
};

static const struct verb_option table[] = {
    {"--region", .verb = "return"},
    {"--from", .is_for_all = true, .without = VERB_NAMES_SERVER},
    {"--to", .is_for_all = true, .without = VERB_NAMES_SERVER},
    {"--streams", .is_for_all = true,
     .without = VERB_ONLY_KUBERNETES | VERB_ONLY_DNS | VERB_ONLY_FLAGS | VERB_ONLY_RESCUES |
                VERB_ONLY_ELECTS | VERB_RETIRES,
     .verb = "nudge"},
    {"--except", .with = VERB_FAILS_OVER | VERB_MOVES_LIVE | VERB_DEMOTES},
    {"--mirror", .with = VERB_PROMOTES},
    {"--create-empty", .with = VERB_FAILS_OVER},
    {"--remove-server", .with = VERB_RESCUES_QUORUM},
    {"--recipe", .with = VERB_PROMOTES | VERB_MOVES_LIVE},
    {"--assert-death", .with = VERB_NEEDS_DEATH},
    {"--stream-config", .with = VERB_TAKES_STREAM_CONFIG},
    {"--import", .with = VERB_AFTER_FAILOVER},
    {"--append-conflicts", .with = VERB_AFTER_FAILOVER},
    {"--skip-finished", .with = VERB_AFTER_FAILOVER},
    {"--keep-removed", .with = VERB_FAILS_OVER | VERB_RECLAIMS},
    {"--unknown-floors", .with = VERB_RECREATES_CONSUMERS},
    {"--without-dns", .with = VERB_CHANGES_DNS, .without = VERB_ONLY_DNS},
    {"--without-kubernetes", .with = VERB_MOVES_WORKLOADS},
    {"--without-workloads", .with = VERB_FAILS_OVER},
    {"--without-steps", .with = VERB_MOVES_WORKLOADS},
    {"--backup", .with = VERB_MOVES_WORKLOADS, .verb = "restore"},
    {"--max-erase", .with = VERB_REPAIRS},
    {"--keep-names", .with = VERB_TAKES_KEEP_NAMES},
    {"--no-keep-names", .with = VERB_TAKES_KEEP_NAMES},
    {"--parallel-moves", .with = VERB_MOVES_LIVE | VERB_DEMOTES},
    {"--json", .is_for_all = true, .verb = "return"},
    {"--for", .is_for_all = true, .verb = "return"},
    {"--export", .verb = "reconcile"},
    {.name = "--resume"},
    {.name = "--skip"},
    {.name = "--run-again"},
    {.name = "--take-as-done"},
    {.name = "--abort"},
    {.name = "--reread"},
};

static const struct verb_option *row_of(const char *option)
{
    static const struct verb_option for_all = {.is_for_all = true};
    for (size_t i = 0; i < ARRAY_COUNT(table); i++) {
        if (strcmp(table[i].name, option) == 0) {
            return &table[i];
        }
    }
    return &for_all;
}

bool verb_uses_option(const char *verb, const char *option)
{
    const struct verb_option *row = row_of(option);
    unsigned id = 0;
    return text_equal(verb, row->verb) ||
           (name_value(&names_plan_verb, verb, &id) && !verb_has(id, row->without) &&
            (row->is_for_all || verb_has(id, row->with)));
}

/* Append the verbs that use the option, if there are at most `most`. Returns whether it did. */
static bool put_verbs(const char *option, size_t most, struct strbuf *out)
{
    const char *found[VERBS + 1];
    size_t count = 0;
    for (unsigned id = 0; id <= VERBS; id++) {
        found[count] = id < VERBS ? name_of(&names_plan_verb, id) : "return";
        count += verb_uses_option(found[count], option);
    }
    for (size_t i = 0; count <= most && i < count; i++) {
        strbuf_printf(out, "%s%s", i == 0 ? "" : i + 1 < count ? ", " : " and ", found[i]);
    }
    return count > 0 && count <= most;
}

void verb_put_option_prefix(const char *option, struct strbuf *out)
{
    if (put_verbs(option, PREFIX_VERBS_MOST, out)) {
        strbuf_put(out, ": ");
    }
}

int verb_check_options(const struct options *options)
{
    const char *verb = options->operands[0];
    unsigned id = 0;
    if (verb == NULL || !name_value(&names_plan_verb, verb, &id)) {
        return 0;
    }
    for (const struct verb_option *row = table; row < table + ARRAY_COUNT(table); row++) {
        if (!verb_uses_option(verb, row->name) &&
            option_first_given(plan_options.table, options, TEXT_PARTS(row->name)) != NULL) {
            TEXT_BUF(verbs);
            (void)put_verbs(row->name, VERBS, &verbs);
            int code = usage_error("%s is only for %s; `farshore %s %s --help` lists the options "
                                   "of %s",
                                   row->name, verbs.text, options->command, verb, verb);
            return code;
        }
    }
    return 0;
}

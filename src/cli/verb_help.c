/*
 * verb_help.c - the list of verbs in `plan --help`, and the page of `plan VERB --help`.
 *
 * Rules: a page describes the default mode, in which streams keep their names, and the other mode
 *        second. The first group has the verbs of docs/on-call/runbook.md, in its order.
 * See:   verb_options.c; tests/e2e/test_words.py, which parses every example
 */
#include "verb_help.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/verb.h"
#include "help_text.h"
#include "verb_options.h"

#define VERB_COLUMN 10

struct verb_page {
    const char *name;
    const char *about;
    const char *docs;     /* the page in docs/ that has the details */
    const char *example;  /* the arguments after the verb; may be NULL */
    const char *operands; /* in the usage line; may be NULL */
    const char *heading;  /* of the group that begins with this verb; may be NULL */
};

static const struct verb_page pages[] = {
    {"failover",
     "Fences the dead region's streams, promotes their mirrors, and points DNS to the standby. "
     "Each stream gets its name and its consumers back, so that applications work again. The dead "
     "origins are deleted for that, and a failover cannot be undone. The plan shows the messages "
     "that the standby never received. With --no-keep-names the origins are only fenced, and "
     "applications that name a stream fail until you run reclaim.",
     .docs = "on-call/runbook.md", .example = "--from rg1 --to rg2",
     .heading = "The verbs of the runbook (docs/on-call/runbook.md)"},
    {"evacuate",
     "For a region that still responds, but has lost most of its servers or is too slow for a "
     "switchover. It promotes the mirrors as a failover does, so no data crosses the link. An "
     "origin "
     "that works is drained first, and loses nothing; the plan shows the loss of the others. The "
     "streams are unprotected until a failback or a demote.",
     .docs = "guide/evacuate.md", .example = "--from rg1 --to rg2"},
    {"return",
     "Use it before the old region's servers start: without gates, they serve their old streams "
     "for some seconds. `plan return` shows the state of each server and the commands that start "
     "it safely. `run return` starts the servers only in a lab, and needs no confirmation.",
     .docs = "guide/return.md", .example = "--region rg1"},
    {"reconcile",
     "After the old region has returned, copies the messages that only it had acknowledged to the "
     "streams that took over. It reads the tail mirrors, and the folders that the gates set aside. "
     "With --no-keep-names, it reads the fenced origins.",
     .docs = "guide/reconcile.md"},
    {"failback",
     "Reconciles, moves the streams back to the region that was failed over, and points DNS there. "
     "Applications keep working. --from is the region that was failed over. With --no-keep-names, "
     "each stream rejects writes briefly.",
     .docs = "guide/fail-back.md", .example = "--from rg1"},
    {"switchover",
     "For planned maintenance. Each stream and its mirror exchange regions, and DNS follows. Names "
     "and consumers stay as they are, and the plan warns if a message is at risk. With "
     "--no-keep-names the mirrors are promoted under their own names instead, and each stream "
     "rejects writes briefly.",
     .docs = "guide/switch-over.md", .example = "--from rg1 --to rg2"},

    {"demote",
     "Reconciles, and moves the mirrors to the region that was failed over, which is --from. The "
     "streams stay where they are. With --no-keep-names, the fenced origins are "
     "saved, deleted and recreated as mirrors.",
     .docs = "guide/fail-back.md", .example = "--from rg1", .heading = "Instead of a failback"},
    {"retire",
     "Deletes the streams that only the dead region has, and removes its servers from the meta "
     "group. Its unreplicated messages are lost for good. Never start those servers with their old "
     "disks afterwards.",
     .docs = "guide/fail-back.md", .example = "--from rg1"},

    {"offline",
     "The meta leader lists a dead stream's config only once its servers are flagged offline, up "
     "to 4 minutes after a crash. This verb ends that wait, and changes no stream. You need it "
     "only if no observer saved the configs.",
     .docs = "tasks/unprepared.md", .example = "--from rg1",
     .heading = "Single steps of a failover"},
    {"rescue",
     "Lets the remaining servers elect a meta leader without the dead region. A failover does this "
     "by itself when it is needed. A rescue lasts 5 minutes, so use this verb when a failover's "
     "has ended, and start another server meanwhile.",
     .docs = "guide/fail-over.md"},
    {"fence",
     "Replaces the subjects of each origin, so that it accepts no writes when its region returns. "
     "unfence undoes a fence, so use this verb alone while you decide whether to fail over.",
     .docs = "guide/fail-over.md", .example = "--from rg1"},
    {"unfence",
     "Undoes a fence. Use it if the region is back and the streams' mirrors were not promoted.",
     .docs = "guide/fail-over.md", .example = "--from rg1"},
    {"reopen",
     "Announces a dead server as online, fences the streams, and withdraws the announcement. A "
     "failover does this by itself when it is needed.",
     .docs = "guide/fail-over.md", .example = "--from rg1"},
    {"promote",
     "Restores writes after a fence, and cannot be undone. The promoted streams have their "
     "mirrors' names until you run reclaim; failover does both.",
     .docs = "guide/fail-over.md", .example = "--streams ORDERS"},
    {"consumers",
     "Each durable consumer continues after the last ack floor that the observer saved, so some "
     "messages may be delivered again. A failover does this by itself.",
     .docs = "reference/consumers.md", .example = "--streams ORDERS"},
    {"reclaim",
     "Use it after promote, or after a failover with --no-keep-names, so that applications that "
     "name a stream work again. It also fails over the KV buckets and object stores. A failover "
     "that keeps names does this by itself.",
     .docs = "variants/names-not-kept.md"},
    {"flip",
     "Changes the configuration's DNS records, or only those that you name, and no stream. "
     "failover, switchover and failback do this by themselves.",
     .docs = "guide/dns.md", .example = "--to rg2", .operands = "[RECORD...]"},

    {"repair",
     "NATS replicates no purge, message delete or changed limit to a mirror, so erased data "
     "stays there for days. This verb erases only from the copies, and erased messages "
     "cannot be restored. In an origin's config, it reverts what an earlier run has set and the "
     "stream no longer needs.",
     .docs = "tasks/repair.md", .example = "--streams ORDERS",
     .heading = "Upkeep, while both regions are up"},
    {"nudge",
     "A mirror can stay ASLEEP for a minute after its origin returns. This verb steps down the "
     "leaders of such mirrors, and changes no stream. It cannot help a mirror with one replica.",
     .docs = "tasks/repair.md"},
    {"clear",
     "A failback or demote deletes the folders whose messages are recovered, and `farshore status` "
     "lists the others. This verb has the watchers of --from delete those. A folder that is not "
     "proved recovered needs a waiver.",
     .docs = "reference/reconcile.md", .example = "--from rg1 --streams ORDERS"},
    {"relieve",
     "Use it if one server is slow, or before you stop one. Each stream and consumer that the "
     "server leads elects another leader, and so does the meta group. No data moves. The plan "
     "names what cannot move, such as a stream with one replica.",
     .docs = "tasks/repair.md", .example = "rg1-n2", .operands = "SERVER"},
    {"leader",
     "Use it before maintenance, so that stopping a region does not also cost an election. Without "
     "--to, the leader leaves the region that has the streams. No stream changes.",
     .docs = "tasks/repair.md", .example = "--to rg2"},

    {"freeze",
     "Stops the controllers from undoing a failover. It pauses all their configured objects, or "
     "those that you name. unfreeze resumes them.",
     .docs = "tasks/kubernetes.md", .example = "--to rg2", .operands = "[OBJECT...]",
     .heading = "Single steps in Kubernetes"},
    {"unfreeze",
     "Commit the new replica counts to Git first, because the controllers restore what Git has.",
     .docs = "tasks/kubernetes.md", .example = "--to rg2", .operands = "[OBJECT...]"},
    {"restore",
     "Restores the newest completed backup, or the one that --backup names. To undo that, delete "
     "the restored objects by hand.",
     .docs = "tasks/kubernetes.md", .example = "--to rg2 --backup nightly"},
    {"sync", "Syncs all configured Applications, or those that you name.",
     .docs = "tasks/kubernetes.md", .example = "--to rg2", .operands = "[OBJECT...]"},
    {"secrets", "Refreshes all configured ExternalSecrets, or those that you name.",
     .docs = "tasks/kubernetes.md", .example = "--to rg2", .operands = "[OBJECT...]"},
    {"scale",
     "Scales all configured workloads, or those that you name, to their planned replicas, and "
     "waits until they are Ready. Use it to warm the standby before a failover.",
     .docs = "tasks/kubernetes.md", .example = "--to rg2", .operands = "[OBJECT...]"},
};
static_assert(ARRAY_COUNT(pages) == VERBS + 1, "every verb has a page, and so has `return`");

static const struct verb_page *page_of(const char *verb)
{
    for (size_t i = 0; i < ARRAY_COUNT(pages); i++) {
        if (text_equal(pages[i].name, verb)) {
            return &pages[i];
        }
    }
    return NULL;
}

static const char *summary_of(const char *verb)
{
    unsigned id = 0;
    return name_value(&names_plan_verb, verb, &id) ? verb_of(id)->help : RETURN_SUMMARY;
}

bool verb_is_known(const char *word)
{
    return page_of(word) != NULL;
}

void verb_print_list(void)
{
    for (size_t i = 0; i < ARRAY_COUNT(pages); i++) {
        if (pages[i].heading != NULL) {
            printf("\n%s:\n", pages[i].heading);
        }
        help_print_entry(pages[i].name, VERB_COLUMN, summary_of(pages[i].name));
    }
}

static void print_example(const struct command *command, const struct verb_page *page)
{
    static const char confirmation[] = " --confirm PHRASE --reason \"INC-42\"";
    bool is_confirmed = command == command_find("run") && verb_uses_option(page->name, "--confirm");
    fputs("\nExample:\n", stdout);
    int column =
        printf("  farshore %s %s%s%s", command->name, page->name, page->example != NULL ? " " : "",
               page->example != NULL ? page->example : "");
    if (is_confirmed) {
        bool is_too_long = (size_t)column + strlen(confirmation) > HELP_COLUMNS;
        printf("%s%s\n\n`farshore plan %s` ends with this command, including its PHRASE.",
               is_too_long ? " \\\n     " : "", confirmation, page->name);
    } else if (verb_uses_option(page->name, "--confirm")) {
        fputs("\n\nA plan changes nothing. It ends with the command that runs it.", stdout);
    }
    putchar('\n');
}

void verb_print_help(const struct command *command, const char *verb)
{
    const struct verb_page *page = page_of(verb);
    FS_ASSERT(page != NULL);
    printf("farshore %s %s%s%s [OPTIONS]\n", command->name, verb, page->operands != NULL ? " " : "",
           page->operands != NULL ? page->operands : "");
    help_print_wrapped(summary_of(verb), printf("  "), 2);
    putchar('\n');
    help_print_wrapped(page->about, 0, 0);
    print_example(command, page);
    fputs("\nOptions:\n", stdout);
    for (size_t i = 0; i < COMMAND_GROUPS && command->options[i] != NULL; i++) {
        for (const struct option_spec *option = command->options[i]->table; option->name != NULL;
             option++) {
            if (verb_uses_option(verb, option->name)) {
                help_print_option(option, "");
            }
        }
    }
    printf("\nSee docs/%s.\n"
           "`farshore %s --help` has the exit codes and the global options.\n",
           page->docs, command->name);
}

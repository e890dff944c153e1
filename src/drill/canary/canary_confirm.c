/*
 * canary_confirm.c - the preview, the confirmation, the journal and the lock of a rehearsal.
 *
 * Rules: the permit is limited to the canary's streams. The journals are kept apart from those of real
 *        runs, so that no plan or console takes a killed rehearsal for an unfinished run.
 * See:   docs/tasks/drills.md "canary"
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "canary_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/base/wait.h"
#include "farshore/config/state_folder.h"

#define PHRASE_BYTES 1024

static void print_preview(const struct canary *canary, const char *phrase)
{
    const struct canary_site *site = &canary->site;
    fprintf(stderr, "The rehearsal takes the run lock, and does this in the account %s:\n",
            canary->account->name);
    if (canary->leftovers > 0) {
        fprintf(stderr, "  - delete what an earlier rehearsal left: %u %s\n", canary->leftovers,
                canary->leftovers == 1 ? "stream" : "streams");
    }
    fprintf(
        stderr,
        "  - create " CANARY_STREAM " (R%u, %d MiB) in %s, with the consumer " CANARY_CONSUMER "\n"
        "  - create its mirror " CANARY_MIRROR " (R%u) in %s\n"
        "  - publish and consume up to %d messages a second on " CANARY_SUBJECT "\n"
        "  - switch this stream over to %s and back, %s\n"
        "  - count lost and duplicated messages, and delete both streams\n"
        "  - if it passes, store the result in the key `canary` of FARSHORE_STATE\n"
        "It changes nothing else. No other run can start until it ends.\n"
        "Confirmation phrase: %s\n",
        site->primary_replicas, (int)(site->max_bytes >> 20), site->primary, site->standby_replicas,
        site->standby, CANARY_RATE_PER_S, site->standby, canary->mode->preview, phrase);
}

static void make_phrase(const struct canary *canary, const struct options *options,
                        struct strbuf *out)
{
    strbuf_printf(out, "canary %s %s %s", canary->site.primary, canary->site.standby,
                  canary->account->name);
    for (size_t i = 0; i < options->waive.count; i++) {
        strbuf_printf(out, "%s%s", i == 0 ? " waive " : ",", options->waive.rows[i]);
    }
}

static enum fs_status make_permit(struct canary *canary, const struct options *options,
                                  const char *phrase, struct err *err)
{
    char typed[PHRASE_BYTES] = "";
    struct permit_grounds grounds = {
        .sentence = phrase, .typed = options->confirm, .reason = options->reason};
    if (options->reason == NULL || (options->confirm == NULL && isatty(STDIN_FILENO) == 0)) {
        return err_set(err, ST_REFUSED,
                       "nothing was changed; to rehearse, give --confirm PHRASE and --reason TEXT");
    }
    if (options->confirm == NULL) {
        fputs("Type the phrase to start: ", stderr);
        (void)!fgets(typed, sizeof(typed), stdin);
        typed[strcspn(typed, "\r\n")] = '\0';
        grounds.typed = typed;
    }
    TRY(permit_make(&canary->permit, &grounds, err));
    permit_limit_to_canary(canary->permit);
    canary->right.permit = canary->permit;
    return ST_OK;
}

static enum fs_status open_journal(struct canary *canary, const struct options *options,
                                   const char *phrase, struct err *err)
{
    static const struct plan_step steps[] = {
        {.kind = DO_DELETE_MIRROR, .id = CANARY_STEP_LEFTOVERS, .title = "delete leftover streams"},
        {.kind = DO_MIRROR, .id = CANARY_STEP_CREATE, .title = "create the streams and consumer"},
        {.kind = DO_DELETE_MIRROR, .id = CANARY_STEP_REMOVE, .title = "delete the streams"},
        {.kind = DO_CONFIGURE, .id = CANARY_STEP_STORE, .title = "store the result"}};
    const struct journal_head head = {.run = canary->run,
                                      .verb = "canary",
                                      .from = canary->site.primary,
                                      .to = canary->site.standby,
                                      .sentence = phrase,
                                      .reason = options->reason,
                                      .operator_ = canary->user,
                                      .host = canary->host};
    char parent[DRILL_PATH_BYTES];
    if (!state_folder("canary", parent, sizeof(parent))) {
        return err_set(err, ST_IO, "no directory for the journal: set XDG_STATE_HOME or HOME");
    }
    TRY(path_join(canary->folder, sizeof(canary->folder), parent, canary->run, err));
    return journal_begin(&canary->right.journal, canary->folder, &head, steps, ARRAY_COUNT(steps),
                         err);
}

/* The lock of a rehearsal that was just killed looks alive for a few seconds. */
static void await_other_rehearsal(const struct canary *canary)
{
    for (struct wait wait = wait_begin(WAIT_CANARY_LOCK);; wait_pause(&wait)) {
        struct lock_view view;
        bool is_held =
            lock_read(canary->root, canary->facts.lock_region, NULL, &view, NULL) == ST_OK &&
            view.state == LOCK_OTHERS && lock_run_has_verb(view.run, "canary");
        if (!is_held || wait_is_over(&wait) || drill_signal() != 0) {
            return;
        }
        if (wait.pauses == 0) {
            fprintf(stderr, "Waiting for the lock of the rehearsal %s.\n", view.run);
        }
    }
}

enum fs_status canary_confirm(struct canary *canary, const struct options *options, struct err *err)
{
    TEXT_BUF(phrase);
    make_phrase(canary, options, &phrase);
    print_preview(canary, phrase.text);
    TRY(strbuf_check(&phrase, err));
    TRY(make_permit(canary, options, phrase.text, err));
    TRY(open_journal(canary, options, phrase.text, err));
    const struct lock_options locking = {.api = canary->root,
                                         .region = canary->facts.lock_region,
                                         .operator_ = canary->user,
                                         .host = canary->host,
                                         .run = canary->run,
                                         .permit = canary->permit};
    await_other_rehearsal(canary);
    return drill_signal() == 0 ? lock_take(&canary->right.lock, &locking, err)
                               : err_set(err, ST_REFUSED, "interrupted; nothing was changed");
}

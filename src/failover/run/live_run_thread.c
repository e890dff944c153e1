/*
 * running_work.c - what a run's thread does: ask, plan, confirm, lock, go through the steps.
 *
 * Rules: nothing is sent before plan, guards, sentence, journal and lock are all there, in this
 *        order. Whatever fails before the first request is REFUSED.
 * See:   running.h; actions/run.h
 */
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "config/state_folder.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "keep.h"
#include "running_impl.h"

#define CLUSTER_NS (5 * NS_PER_S) /* a session that is as young knows all streams */
#define CLUSTER_AGAIN_NS (100 * NS_PER_MS)
#define GUARD_EXTRA_NS (15 * NS_PER_S) /* beyond the hold, which a stand-still begins anew */

static void find_actor(struct running *running)
{
    struct passwd entry;
    struct passwd *found = NULL;
    char room[1024];
    char host[64] = "";
    (void)getpwuid_r(getuid(), &entry, room, sizeof(room), &found);
    (void)gethostname(host, sizeof(host) - 1);
    const char *user = found != NULL ? found->pw_name : "?";
    (void)text_clean(running->user, sizeof(running->user), user, strlen(user));
    (void)text_clean(running->host, sizeof(running->host), host, strlen(host));
}

static void name_run(struct running *running)
{
    const struct journal_story *story = running->order.story;
    unsigned random = 0;
    (void)!getrandom(&random, sizeof(random), 0);
    if (story != NULL) {
        text_copy(running->run, sizeof(running->run), story->head.run);
    } else {
        journal_make_run(running->run, clock_wall_ns(),
                         names_plan_verb.words[running->order.asked->request.verb], random);
    }
}

/* Before anything was sent, by this process at least. A run that was interrupted stays open. */
static void refuse(struct running *running, const char *text)
{
    const struct journal_story *story = running->order.story;
    bool is_open = story != NULL && story->state == RUN_UNFINISHED;
    running->report.result = is_open ? RESULT_STOPPED : RESULT_REFUSED;
    text_copy(running->report.text, sizeof(running->report.text), text);
}

/* Of the plan that is confirmed; of an interrupted run the sentence was typed already. */
static enum fs_status make_permit(const struct running *running, struct permit **out,
                                  struct strbuf *sentence, struct err *err)
{
    const struct options *options = running->order.options;
    struct permit_grounds grounds = {.reason = options->reason};
    if (running->order.story != NULL) {
        strbuf_put(sentence, running->order.story->head.sentence);
        grounds.typed = sentence->text;
    } else {
        plan_sentence(running->plan, running->facts.waivers, running->facts.waiver_count, sentence);
        grounds.typed = options->confirm;
    }
    grounds.sentence = sentence->text;
    return sentence->has_failed ? err_set(err, ST_NO_MEMORY, "no memory")
                                : permit_make(out, &grounds, err);
}

static enum fs_status open_journal(const struct running *running, const char *sentence,
                                   struct journal **out, struct err *err)
{
    char folder[PLACE_BYTES];
    char path[PLACE_BYTES + JOURNAL_RUN_BYTES + 8];
    const struct options *options = running->order.options;
    const struct journal_head head = {
        .run = running->run,
        .verb = names_plan_verb.words[running->plan->verb],
        .from = running->plan->from,
        .to = running->plan->to,
        .hash = running->hash,
        .sentence = sentence,
        .reason = options->reason,
        .death = options->assert_death,
        .operator_ = running->user,
        .host = running->host,
        .cluster = running->here.cluster[0] != '\0' ? running->here.cluster : NULL};
    if (!state_folder("runs", folder, sizeof(folder))) {
        return err_set(err, ST_IO, "nothing names a home for the journal");
    }
    (void)snprintf(path, sizeof(path), "%s/%s.jsonl", folder, running->run);
    return running->order.story != NULL ? journal_resume(out, path, &head, err)
                                        : journal_begin(out, folder, &head, running->judged.steps,
                                                        running->judged.step_count, err);
}

static void leave_keeper(void *context, char *text, size_t text_bytes)
{
    struct running *running = context;
    running->keeper = keep_leave(running->order.config, running->run, text, text_bytes);
    running->lacks_keeper = running->keeper == 0;
}

/* The run goes on without one; whoever sees its end must know that the fence may be lost. */
static void say_keeper(struct running *running)
{
    char *text = running->report.text;
    size_t length = strlen(text);
    if (running->lacks_keeper) {
        (void)snprintf(text + length, sizeof(running->report.text) - length,
                       "; NO KEEPER: start `farshore keep %s`", running->run);
    }
}

/* REFUSED means that nothing was sent, and the step `setup` is the exception. */
static void say_created(struct running *running)
{
    char *text = running->report.text;
    size_t length = strlen(text);
    if (running->has_created && running->report.result == RESULT_REFUSED) {
        (void)snprintf(text + length, sizeof(running->report.text) - length,
                       " (farshore's own streams were created; the rest of the plan was refused)");
    }
}

/* What an interrupted run left open is read again: that needs no lock, and nobody else is told. */
static void reread(struct running *running, struct permit *permit, struct journal *journal)
{
    size_t provider_count = 0;
    const struct run_provider *providers = dns_records_providers(running->records, &provider_count);
    const struct run_options options = {
        .api = running->api,
        .journal = journal,
        .permit = permit,
        .steps = running->judged.steps,
        .step_count = running->judged.step_count,
        .story = running->story,
        .is_stopping = &running->is_stopping,
        .providers = providers,
        .provider_count = provider_count,
        .hooks = {.context = running, .told = running_tell_step, .served = running_served}};
    running_tell_begin(running);
    run_reread(&options, &running->report);
}

/* Behind the last question: from here on something may be sent. */
static void go(struct running *running, struct permit *permit, struct journal *journal)
{
    struct err err = {0};
    struct lock *lock = NULL;
    size_t provider_count = 0;
    const struct run_provider *providers = dns_records_providers(running->records, &provider_count);
    const struct lock_options locking = {.api = running->api,
                                         .region = running->lock_region,
                                         .operator_ = running->user,
                                         .host = running->host,
                                         .run = running->run,
                                         .permit = permit};
    if (running_setup(running, permit, journal, &err) != ST_OK ||
        lock_take(&lock, &locking, &err) != ST_OK) {
        if (running->order.story == NULL) {
            (void)journal_end(journal, false, err.text, NULL);
        }
        refuse(running, err.text);
        return;
    }
    running->had_lock = true;
    running_share_begin(running, permit, journal);
    running_tell_begin(running);
    const struct run_options options = {.api = running->api,
                                        .lock = lock,
                                        .journal = journal,
                                        .permit = permit,
                                        .steps = running->judged.steps,
                                        .step_count = running->judged.step_count,
                                        .story = running->story,
                                        .skips = running->order.options->skip.rows,
                                        .skip_count = running->order.options->skip.count,
                                        .is_aborting = running->order.options->abort,
                                        .is_stopping = &running->is_stopping,
                                        .patience_ns =
                                            running->order.config->verdict.hold_ns + GUARD_EXTRA_NS,
                                        .providers = providers,
                                        .provider_count = provider_count,
                                        .operator_ = running->user,
                                        .hooks = {.context = running,
                                                  .judge = running_judge,
                                                  .told = running_tell_step,
                                                  .served = running_served,
                                                  .keep = leave_keeper}};
    run_steps(&options, &running->report);
    say_keeper(running);
    running_share_end(running);
    lock_give(lock);
}

/* The steps that are run: the plan's, or those of the journal. */
static enum fs_status take_steps(struct running *running, struct plan_step **steps, struct err *err)
{
    const struct journal_story *story = running->order.story;
    if (story != NULL) {
        *steps = alloc_zeroed(alloc_heap(), story->step_count + 1, sizeof(**steps));
        if (*steps == NULL) {
            return err_set(err, ST_NO_MEMORY, "no memory");
        }
        for (size_t i = 0; i < story->step_count; i++) {
            (*steps)[i] = story->steps[i].plan;
        }
        plan_fill_account_keys(running->plan, *steps, story->step_count);
        plan_take_up(running->plan, *steps, story->step_count);
        running->judged = *running->plan;
        running->judged.steps = *steps;
        running->judged.step_count = (uint32_t)story->step_count;
    } else {
        running->judged = *running->plan;
    }
    return run_check_steps(running->judged.steps, running->judged.step_count, err);
}

/* Nobody gives up a provider's answer that is on its way: a step that was begun is made. */
static enum fs_status open_records(struct running *running, struct err *err)
{
    const struct plan_request *request = &running->order.asked->request;
    return verb_has(request->verb, VERB_CHANGES_DNS) && !request->is_without_dns
               ? dns_records_open(&running->records, running->order.config, NULL, err)
               : ST_OK;
}

static enum fs_status connect_operator(struct running *running, struct err *err)
{
    const struct operator_options options = {.config = running->order.config,
                                             .name = running->user,
                                             .run = running->run,
                                             .has_system = true,
                                             .cancel_fd = -1};
    const struct config_region *region = session_lock_region(running->order.config);
    running->lock_region = region != NULL ? region->name : NULL;
    enum fs_status status = operator_open(&running->link, &options, err);
    running->api = status == ST_OK ? operator_api(running->link) : NULL;
    return status == ST_OK ? open_records(running, err) : status;
}

static void ask_cluster(struct running *running, void *context)
{
    (void)context;
    plan_past_cluster(session_model(running->order.session), running->here.cluster);
}

static bool is_lock_missing(const struct running *running)
{
    struct lock_view lock;
    return lock_read(running->api, running->lock_region, NULL, &lock, NULL) == ST_OK &&
           lock.state == LOCK_MISSING;
}

/* Journals are per user, and regions have the same names in many places. */
static enum fs_status find_cluster(struct running *running, struct err *err)
{
    static const struct timespec pause = {0, CLUSTER_AGAIN_NS};
    const struct journal_story *story = running->order.story;
    int64_t until_ns = clock_mono_ns() + CLUSTER_NS;
    running_on_loop(running, ask_cluster, NULL);
    while (running->here.cluster[0] == '\0' && clock_mono_ns() < until_ns &&
           !is_lock_missing(running) && !atomic_load(&running->is_stopping)) {
        (void)nanosleep(&pause, NULL);
        running_on_loop(running, ask_cluster, NULL);
    }
    char own[PAST_CLUSTER_BYTES];
    if (story == NULL || !plan_past_cluster_of(story, own) ||
        strcmp(own, running->here.cluster) == 0) {
        return ST_OK;
    }
    return err_set(
        err, ST_REFUSED,
        running->here.cluster[0] == '\0'
            ? "nobody tells when the lock's bucket was made: are these the servers of %s?"
            : "%s was made on other servers than these: their lock's bucket is another one",
        running->run);
}

void running_work(struct running *running)
{
    struct err err = {0};
    struct strbuf sentence;
    struct permit *permit = NULL;
    struct journal *journal = NULL;
    struct plan_step *steps = NULL;
    strbuf_init(&sentence, alloc_heap());
    find_actor(running);
    name_run(running);
    enum fs_status status = connect_operator(running, &err);
    status = status == ST_OK ? find_cluster(running, &err) : status;
    status = status == ST_OK ? running_plan(running, &err) : status;
    status = status == ST_OK ? take_steps(running, &steps, &err) : status;
    status = status == ST_OK ? make_permit(running, &permit, &sentence, &err) : status;
    status = status == ST_OK ? open_journal(running, sentence.text, &journal, &err) : status;
    if (status == ST_OK) {
        running->story = journal_taken_up(journal);
        (running->order.options->reread ? reread : go)(running, permit, journal);
    } else {
        refuse(running, err.text);
    }
    say_created(running);
    running->story = NULL;
    journal_close(journal);
    permit_free(permit);
    plan_heard_end(&running->heard);
    dns_told_end(&running->told);
    dns_records_close(running->records);
    running->records = NULL;
    operator_close(running->link);
    strbuf_destroy(&sentence);
    if (steps != NULL) {
        alloc_release(alloc_heap(), steps, (running->order.story->step_count + 1) * sizeof(*steps));
    }
}

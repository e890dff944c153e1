/*
 * observer_jobs.c - let an observer mirror new streams and repair the copies, one job at a time.
 *
 * Rules: a job is a child process, whose own rules decide what is safe. The observer adds what only
 *        its long view knows: every region is OK, and no other run is open.
 * See:   observer_mirror.h; observer_erase.h; failover/repair_job.h; docs/reference/configuration.md "Copies"
 */
#include "observer_jobs.h"

#include <stdio.h>
#include <string.h>

#include "farshore/actions/orphan_snapshots.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wall_clock.h"
#include "farshore/config/config.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_orphans.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_run.h"
#include "farshore/feeds/state_store.h"
#include "farshore/session/session_state.h"

#define TICK_S 1.
#define LINK_NS (20 * NS_PER_S)        /* the next new stream waits for this */
#define EXPIRY_NS (10 * NS_PER_MINUTE) /* between two looks at the snapshots' ages */
#define NOTE_BYTES 120                 /* with its source, this fits a line of the model's log */

struct observer_job {
    const char *name;
    /* Called at each tick while this job is not running. True starts it, and requires may_start. */
    bool (*is_due)(struct observer_jobs *self, bool is_calm, bool may_start);
    void (*run)(struct observer_jobs *self); /* on the thread */
    void (*finish)(struct observer_jobs *self);
};

/* A remedy comes last, so a long text continues on further lines instead of being cut. */
static void note(struct session *session, enum severity severity, const char *source,
                 const char *text)
{
    for (const char *start = ""; *text != '\0'; start = "... ") {
        char part[NOTE_BYTES], line[NOTE_BYTES + 4];
        text_copy(part, sizeof(part), text);
        char *blank = strrchr(part, ' ');
        if (text[strlen(part)] != '\0' && blank != NULL && blank != part) {
            *blank = '\0';
        }
        (void)snprintf(line, sizeof(line), "%s%s", start, part);
        session_note(session, severity, source, line);
        text += part[0] != '\0' ? strlen(part) : 1;
        text += strspn(text, " ");
    }
}

/* ---- mirrors ---- */

static void note_mirror(void *context, enum severity severity, const char *text)
{
    note(context, severity, "auto_mirror", text);
}

static bool has_unfinished_move(const struct observer_jobs *self)
{
    struct alarms_view alarms;
    view_alarms(session_model(self->session), &alarms);
    return alarms.counts[ALARM_UNFINISHED] > 0;
}

static bool is_locked(const struct observer_jobs *self)
{
    struct holder_view holder;
    view_holder(session_model(self->session), &holder);
    return holder.state == LOCK_OTHERS;
}

static bool is_mirror_due(struct observer_jobs *self, bool is_calm, bool may_start)
{
    if (self->config->copies.auto_mirror.count == 0) {
        return false;
    }
    if (!is_calm || has_unfinished_move(self)) {
        observer_mirror_forget(&self->mirror);
        return false;
    }
    return observer_mirror_is_due(&self->mirror, session_model(self->session), clock_mono_ns(),
                                  may_start && !is_locked(self));
}

static void run_mirror(struct observer_jobs *self)
{
    observer_mirror_run(&self->mirror, self->config->path);
}

static void finish_mirror(struct observer_jobs *self)
{
    if (observer_mirror_finish(&self->mirror, clock_mono_ns())) {
        self->is_link_due = config_is_across_domains(self->config);
    }
    for (enum observer_warning kind = 0; kind < AUTO_MIRROR_WARNINGS; kind++) {
        state_store_warn(session_store(self->session), kind, self->mirror.warnings[kind]);
    }
}

/* ---- removed messages ---- */

static void note_erased(void *context, enum severity severity, const char *text)
{
    note(context, severity, "mirrors", text);
}

static bool may_erase(const struct observer_jobs *self)
{
    struct alarms_view alarms;
    view_alarms(session_model(self->session), &alarms);
    return alarms.counts[ALARM_UNFINISHED] == 0 && !is_locked(self);
}

/* ---- mirrors of deleted streams, and their snapshots ---- */

static void note_orphans(void *context, enum severity severity, const char *text)
{
    note(context, severity, "orphans", text);
}

static bool are_orphans_due(struct observer_jobs *self, bool is_calm, bool may_start)
{
    (void)is_calm;
    return may_start &&
           observer_orphans_is_due(
               &self->orphans,
               view_orphan_work(session_model(self->session), self->config->copies.keep_deleted_ns),
               clock_mono_ns());
}

static void run_orphans(struct observer_jobs *self)
{
    observer_orphans_run(&self->orphans, self->config->path, &self->is_stopping);
}

static void finish_orphans(struct observer_jobs *self)
{
    observer_orphans_finish(&self->orphans, clock_mono_ns());
}

static bool are_regions_ok(const struct model *model)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.is_configured && region.verdict != VERDICT_OK) {
            return false;
        }
    }
    return view_regions(model) > 0;
}

/* An observer that stands by still has the snapshots of the time when it was active. */
static bool is_expiry_due(struct observer_jobs *self, bool is_calm, bool may_start)
{
    (void)is_calm;
    (void)may_start;
    return self->running == NULL && clock_mono_ns() >= self->snapshots.due_mono_ns &&
           are_regions_ok(session_model(self->session));
}

static void run_expiry(struct observer_jobs *self)
{
    char folder[FILE_PATH_BYTES];
    self->snapshots.count = 0;
    err_reset(&self->snapshots.err);
    if (state_folder(ORPHAN_SNAPSHOTS_FOLDER, folder, sizeof(folder))) {
        int64_t now_ns = clock_wall_ns() - wall_clock_local_lag_ns();
        (void)orphan_snapshots_expire(folder, now_ns - self->config->copies.keep_deleted_ns,
                                      &self->snapshots.count, &self->snapshots.err);
    }
}

static void finish_expiry(struct observer_jobs *self)
{
    char text[NOTE_BYTES];
    int64_t keep_ns = self->config->copies.keep_deleted_ns;
    self->snapshots.due_mono_ns = clock_mono_ns() + (keep_ns < EXPIRY_NS ? keep_ns : EXPIRY_NS);
    if (self->snapshots.count > 0) {
        (void)snprintf(text, sizeof(text), "snapshots deleted after copies.keep_deleted: %zu",
                       self->snapshots.count);
        note_orphans(self->session, SEV_INFO, text);
    }
    note_orphans(self->session, SEV_WARN, self->snapshots.err.text);
}

/* ---- the link between domains, which a failover trusts only for the subjects that `check` has tested ---- */

static bool is_link_due(struct observer_jobs *self, bool is_calm, bool may_start)
{
    (void)is_calm;
    return may_start && self->is_link_due && clock_mono_ns() >= self->mirror.earliest_ns;
}

static void run_link(struct observer_jobs *self)
{
    char program[FILE_PATH_BYTES];
    struct subprocess_result result;
    struct err err = {0};
    (void)system_program_to_run(program);
    const char *const argv[] = {program, "check", "--config", self->config->path, NULL};
    const struct subprocess child = {.name = "farshore check",
                                     .argv = argv,
                                     .timeout_ns = LINK_NS,
                                     .max_output_bytes = NOTE_BYTES,
                                     .is_job = true,
                                     .is_stopping = &self->is_stopping};
    (void)subprocess_run(&child, &result, &err); /* guard G60 reports an open or untested link */
    subprocess_result_end(&result);
}

static void finish_link(struct observer_jobs *self)
{
    self->is_link_due = false;
}

/* ---- repairs ---- */

static void postpone_repair(struct observer_jobs *self)
{
    self->repair_due_mono_ns = clock_mono_ns() + self->config->copies.repair_interval_ns;
}

static bool is_repair_due(struct observer_jobs *self, bool is_calm, bool may_start)
{
    if (!is_calm) { /* a whole interval must be calm */
        postpone_repair(self);
    }
    return may_start && self->config->copies.repair_interval_ns > 0 &&
           clock_mono_ns() >= self->repair_due_mono_ns;
}

static void run_repair(struct observer_jobs *self)
{
    self->repair = (struct repair_job){.config_path = self->config->path,
                                       .reason = "the observer's copies.repair_interval",
                                       .max_erase = self->config->copies.repair_max_erase,
                                       .is_stopping = &self->is_stopping};
    repair_job_run(&self->repair);
}

static void finish_repair(struct observer_jobs *self)
{
    const struct repair_job *job = &self->repair;
    bool is_problem = job->result == REPAIR_INCOMPLETE;
    if (job->result == REPAIR_DONE || (is_problem && strcmp(job->text, self->repair_logged) != 0)) {
        session_note(self->session, is_problem ? SEV_WARN : SEV_INFO, "repair", job->text);
    }
    text_copy(self->repair_logged, sizeof(self->repair_logged), is_problem ? job->text : "");
    postpone_repair(self);
}

/* ---- the schedule ---- */

/* The most urgent first. */
static const struct observer_job jobs[] = {
    {.name = "orphans", .is_due = are_orphans_due, .run = run_orphans, .finish = finish_orphans},
    {.name = "auto_mirror", .is_due = is_mirror_due, .run = run_mirror, .finish = finish_mirror},
    {.name = "auto_mirror", .is_due = is_link_due, .run = run_link, .finish = finish_link},
    {.name = "repair", .is_due = is_repair_due, .run = run_repair, .finish = finish_repair},
    {.name = "orphans", .is_due = is_expiry_due, .run = run_expiry, .finish = finish_expiry},
};

/* No run is open, and this observer is the active one. */
static bool is_free_to_act(const struct observer_jobs *self)
{
    const struct model *model = session_model(self->session);
    const struct state_store *store = session_store(self->session);
    struct run_view runs[RUN_PLACES];
    view_runs(model, runs);
    const struct run_view *run = &runs[RUN_ELSEWHERE];
    /* However old a stopped run is, its resume needs the streams as it left them. */
    bool is_open = run_is_open(run) || (run->run != NULL && run->state != ACT_DONE &&
                                        run->state != ACT_GIVEN_UP && has_unfinished_move(self));
    return !is_open && (store == NULL || !state_store_role(store).is_standing_by);
}

static void *job_entry(void *context)
{
    struct observer_jobs *self = context;
    self->running->run(self);
    atomic_store(&self->has_ended, true);
    return NULL;
}

static void start(struct observer_jobs *self, const struct observer_job *job)
{
    struct err err = {0};
    atomic_store(&self->has_ended, false);
    self->running = job;
    if (thread_start(&self->thread, job_entry, self, &err) != ST_OK) {
        self->running = NULL;
        session_note(self->session, SEV_WARN, job->name, err.text);
        postpone_repair(self);
    }
}

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct observer_jobs *self = timer->data;
    (void)loop;
    (void)events;
    if (self->running != NULL && atomic_load(&self->has_ended)) {
        pthread_join(self->thread, NULL);
        self->running->finish(self);
        self->running = NULL;
    }
    bool is_free = is_free_to_act(self);
    if (self->erase != NULL) {
        observer_erase_tick(self->erase, session_model(self->session), is_free && may_erase(self));
        state_store_warn(session_store(self->session), WARNING_ERASED_EARLY,
                         observer_erase_early(self->erase));
    }
    if (!config_has_operator_login(self->config)) {
        return;
    }
    bool is_quiet = is_free && are_regions_ok(session_model(self->session));
    for (const struct observer_job *job = jobs; job < jobs + ARRAY_COUNT(jobs); job++) {
        if (job != self->running &&
            job->is_due(self, is_quiet, is_quiet && self->running == NULL)) {
            start(self, job);
        }
    }
}

void observer_jobs_open(struct observer_jobs *self, struct ev_loop *loop, struct session *session,
                        const struct config *config)
{
    const struct config_copies *copies = &config->copies;
    self->loop = loop;
    self->session = session;
    self->config = config;
    observer_mirror_begin(&self->mirror, &copies->auto_mirror, note_mirror, session);
    self->erase = observer_erase_open(config, note_erased, session);
    self->orphans = (struct observer_orphans){.note = note_orphans, .context = session};
    postpone_repair(self);
    ev_timer_init(&self->timer, on_timer, TICK_S, TICK_S);
    self->timer.data = self;
    ev_timer_start(loop, &self->timer);
}

void observer_jobs_close(struct observer_jobs *self)
{
    if (self->loop == NULL) {
        return;
    }
    ev_timer_stop(self->loop, &self->timer);
    if (self->running != NULL) {
        atomic_store(&self->is_stopping, true);
        pthread_join(self->thread, NULL);
        if (self->running->run == run_orphans) {
            strbuf_destroy(&self->orphans.output);
        }
        self->running = NULL;
    }
    observer_erase_close(self->erase);
    observer_mirror_end(&self->mirror);
}

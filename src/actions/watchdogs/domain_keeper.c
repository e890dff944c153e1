/*
 * domain_keeper.c - fence the old origins of a returned domain, and again whenever a fence is undone.
 *
 * How:   one STREAM.NAMES for each account lists the fenced streams. Any other origin is read, and so
 *        is its successor; only these fresh replies decide.
 * Rules: an origin is fenced only if its successor accepts writes or was deleted, and never while a run that may
 *        move the writes holds the lock. A pair is forgotten once its roles have changed.
 *        Every promotion needs its region's lock, so the pairs can change only when that lock does.
 * See:   include/farshore/actions/domain_keeper.h; tests/integration/domains/failover.py and watcher.py
 */
#include "farshore/actions/domain_keeper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/lock_impl.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/pair_store.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/model/strategy.h"
#include "farshore/core/util/small_json.h"

#define BACKOFF_DIVISOR 10 /* a fence waits for a tenth of the time that it has been failing */
#define ANSWER_NS NS_PER_S
#define LIST_NS (10 * NS_PER_S)
#define SKEW_NS (10 * NS_PER_S) /* between this machine's clock and that of a promotion's record */

struct pair {
    char account_key[STREAM_NAME_BYTES], origin[STREAM_NAME_BYTES], successor[STREAM_NAME_BYTES];
    int64_t replaced_ns; /* UTC */
    /* UTC: a stream that was created after this is not the origin. It advances while the origin is seen
     * fenced, because servers before 2.15 may report an earlier restart as the creation time. */
    int64_t known_ns;
    int64_t failing_ns, retry_ns; /* monotonic; 0 unless the last fence failed */
    bool is_forgotten, was_fenced;
    bool is_gone;                      /* forgotten for good: the origin no longer exists */
    char reported[ERR_TEXT_BYTES / 2]; /* the last obstacle, so that it is logged once */
};

struct watch {
    const struct domain_keeper_options *options;
    struct pair *pairs; /* those of an account are adjacent */
    size_t count;
    bool has_failed; /* out of memory */
};

/* ---- the pairs ---- */

static struct pair *add_pair(struct watch *watch, const char *account_key, int64_t replaced_ns)
{
    struct pair *pairs = reallocarray(watch->pairs, watch->count + 1, sizeof(*pairs));
    if (pairs == NULL) {
        watch->has_failed = true;
        return NULL;
    }
    watch->pairs = pairs;
    struct pair *pair = &pairs[watch->count++];
    *pair = (struct pair){.replaced_ns = replaced_ns, .known_ns = replaced_ns};
    text_copy(pair->account_key, sizeof(pair->account_key), account_key);
    return pair;
}

static void take_journaled(struct watch *watch, const struct journal_state *run)
{
    for (size_t i = 0; i < run->step_count; i++) {
        const struct plan_step *step = &run->steps[i].plan;
        const char *origin = plan_step_value(step, PLAN_PROMOTED_ORIGIN);
        const char *other = origin != NULL ? origin : plan_step_value(step, PLAN_WRITER);
        bool is_pair = other != NULL && step->kind != DO_UNMIRROR && step->stream != NULL &&
                       plan_step_key(step) != NULL;
        struct pair *pair = is_pair ? add_pair(watch, plan_step_key(step), run->begun_at_ns) : NULL;
        if (pair != NULL) {
            text_copy(origin != NULL ? pair->successor : pair->origin, STREAM_NAME_BYTES,
                      step->stream);
            (void)json_get_text(json_span_text(other), "",
                                origin != NULL ? pair->origin : pair->successor, STREAM_NAME_BYTES);
        }
    }
}

static bool query(struct api *api, const char *region, const char *subject, const char *body,
                  int64_t wait_ns, struct api_reply *reply)
{
    const struct api_request request = {
        .region = region, .subject = subject, .body = body, .wait_ns = wait_ns};
    return api_read(api, &request, reply, NULL) == ST_OK && reply->outcome == OUTCOME_OK;
}

static void take_promoted(struct watch *watch, const char *account_key, struct json_span notes,
                          struct json_span info)
{
    struct promoted record;
    if (!promoted_find(notes, info, &record) || strcmp(record.from, watch->options->from) != 0) {
        return;
    }
    const struct stream_info stream = stream_info_of(info);
    if (record.at_ns == 0) { /* a stream that was created empty */
        record.at_ns = stream.created_ns;
    }
    struct pair *pair = add_pair(watch, account_key, record.at_ns);
    if (pair != NULL) {
        pair->known_ns += SKEW_NS;
        text_copy(pair->origin, sizeof(pair->origin), record.origin);
        (void)json_get_text(stream.config.name, "", pair->successor, sizeof(pair->successor));
    }
}

static bool list_account(struct watch *watch, const char *account_key)
{
    struct api *api = api_in_account(watch->options->api, account_key);
    API_REPLY(reply);
    API_REPLY(own);
    struct json_span notes = {0};
    bool is_whole = pair_store_read(api, watch->options->to, &own, &notes, NULL) == ST_OK;
    for (uint64_t offset = 0, total = 1; is_whole && offset < total;) {
        const char *body = JSON_BODY(JSON_UINT("offset", offset));
        is_whole = query(api, watch->options->to, JS_STREAM_LIST, body, LIST_NS, &reply);
        struct json_span page = json_span_buf(&reply.body);
        for (struct json_list rows = json_list(page, "streams"); json_list_object(&rows);) {
            take_promoted(watch, account_key, notes, rows.item);
        }
        is_whole = is_whole && json_u64(page, "limit") > 0 && !json_has(page, "missing");
        total = json_u64(page, "total");
        offset += json_u64(page, "limit");
    }
    return is_whole;
}

/* False, with no pair taken, unless every account has listed all of its streams. */
static bool list_promoted(struct watch *watch)
{
    struct api_accounts accounts;
    api_accounts(watch->options->api, watch->options->to, &accounts);
    bool is_whole = accounts.count > 0 && accounts.unknown[0] == '\0';
    const char *key = accounts.keys.text;
    for (size_t i = 0; i < accounts.count && is_whole; i++, key += strlen(key) + 1) {
        is_whole = list_account(watch, key);
    }
    strbuf_destroy(&accounts.keys);
    watch->count = is_whole ? watch->count : 0;
    return is_whole;
}

/* ---- one pair ---- */

static void report(const struct watch *watch, const struct pair *pair, const char *what)
{
    char line[2 * ERR_TEXT_BYTES];
    (void)snprintf(line, sizeof(line), "%s in %.64s %.500s", pair->origin, watch->options->from,
                   what);
    watch->options->report(watch->options->context, line);
}

static void report_obstacle(const struct watch *watch, struct pair *pair, const char *why)
{
    char text[sizeof(pair->reported)];
    (void)snprintf(text, sizeof(text), "HAS ITS SUBJECTS, and is not fenced yet: %.200s", why);
    if (strcmp(text, pair->reported) != 0) {
        text_copy(pair->reported, sizeof(pair->reported), text);
        report(watch, pair, text);
    }
}

static void forget(const struct watch *watch, struct pair *pair, bool is_gone, const char *why)
{
    char text[ERR_TEXT_BYTES];
    (void)snprintf(text, sizeof(text), "is no longer watched: %s", why);
    pair->is_forgotten = true;
    pair->is_gone = is_gone;
    report(watch, pair, text);
}

static bool query_stream(const struct watch *watch, const struct pair *pair, bool is_origin,
                         struct api_reply *reply)
{
    const struct domain_keeper_options *options = watch->options;
    const char *subject = JS_SUBJECT(JS_STREAM_INFO, is_origin ? pair->origin : pair->successor);
    return query(api_in_account(options->api, pair->account_key),
                 is_origin ? options->from : options->to, subject, NULL, ANSWER_NS, reply);
}

/* ST_OK: this stream is the origin that was replaced. ST_END: it is a later one of its name. */
static enum fs_status check_identity(const struct watch *watch, const struct pair *pair,
                                     struct json_span info, int64_t asked_ns)
{
    struct promoted record;
    if (api_is_younger(info, asked_ns, pair->known_ns)) {
        return ST_END;
    }
    enum fs_status status =
        pair_store_find_promotion(api_in_account(watch->options->api, pair->account_key),
                                  watch->options->from, info, &record, NULL);
    if (status == ST_OK) {
        return record.at_ns > pair->replaced_ns ? ST_END : ST_OK;
    }
    return status == ST_END ? ST_OK : status;
}

static enum fs_status check_lock(struct lock *lock, struct err *err)
{
    enum fs_status status = lock_check(lock, err);
    return status == ST_REFUSED ? lock_follow_on(lock, err) : status;
}

static enum fs_status put_fenced(const struct pair *pair, struct json_span config,
                                 struct strbuf *out, struct err *err)
{
    char subject[NATS_SUBJECT_BYTES];
    (void)subject_parking_of(pair->origin, subject);
    TEXT_BUF(wanted);
    JSON_PUT(&wanted, JSON_LIST("subjects", JSON_TEXT(NULL, subject)));
    TRY(strbuf_check(&wanted, err));
    return plan_renew_subjects(config.text, config.length, wanted.text, wanted.length, out, err);
}

/* A first fence reserves nothing, because the other origins accept writes until they have theirs. */
static void reserve_if_undone(const struct watch *watch, struct pair *pair,
                              const struct api_right *right, const struct stream_config *config)
{
    struct pair_change change = {.stream = pair->origin,
                                 .subjects = config->subjects,
                                 .is_in_memory = config->is_in_memory,
                                 .reservation = PAIR_RESERVE};
    if (pair->was_fenced) {
        pair_store_change(api_in_account(watch->options->api, pair->account_key), right,
                          watch->options->from, &change, 1);
    }
    pair->was_fenced = true;
}

static void fence(const struct watch *watch, struct pair *pair, const struct stream_config *config)
{
    const struct domain_keeper_options *options = watch->options;
    struct api_right right = *options->right;
    API_REPLY(reply);
    struct err err = {0};
    right.step = DOMAIN_KEEPER_STEP;
    right.planned_ns = pair->known_ns;
    TEXT_BUF(body);
    enum fs_status status = put_fenced(pair, config->raw, &body, &err);
    const struct api_request request = {.region = options->from,
                                        .subject = JS_SUBJECT(JS_STREAM_UPDATE, pair->origin),
                                        .body = body.text};
    if (status == ST_OK && options->open_journal != NULL) {
        status = options->open_journal(options->context, &right.journal, &err);
    }
    if (status == ST_OK) {
        status = api_change(api_in_account(options->api, pair->account_key), &right, &request,
                            &reply, &err);
    }
    if (status == ST_OK && reply.outcome == OUTCOME_OK) {
        reserve_if_undone(watch, pair, &right, config);
        pair->reported[0] = '\0';
        pair->failing_ns = 0;
        report(watch, pair, "had its subjects, and is fenced now");
    } else { /* every attempt is journaled, so a lasting refusal must not fill the disk */
        int64_t now_ns = clock_mono_ns();
        pair->failing_ns = pair->failing_ns != 0 ? pair->failing_ns : now_ns;
        pair->retry_ns = now_ns + (now_ns - pair->failing_ns) / BACKOFF_DIVISOR;
        report_obstacle(watch, pair, status != ST_OK ? err.text : reply.text);
    }
}

/* The note of a promotion outlasts the promoted stream. */
static bool was_promoted(const struct watch *watch, const struct pair *pair)
{
    API_REPLY(reply);
    struct json_span notes = {0};
    struct promoted record;
    return pair_store_read(api_in_account(watch->options->api, pair->account_key),
                           watch->options->to, &reply, &notes, NULL) == ST_OK &&
           promoted_read_note(pair_note_find(notes, NOTE_PROMOTED, pair->successor), 0, &record) &&
           record.at_ns > pair->replaced_ns - SKEW_NS;
}

/* The lock is read first: a run that ends later makes the fence's own check of the lock fail. */
static void fence_if_replaced(const struct watch *watch, struct pair *pair,
                              const struct stream_config *config)
{
    API_REPLY(reply);
    struct err err = {0};
    if (check_lock(watch->options->right->lock, &err) != ST_OK) {
        report_obstacle(watch, pair, err.text[0] != '\0' ? err.text : "a run holds the lock");
        return;
    }
    bool is_read = query_stream(watch, pair, false, &reply);
    struct json_span other = json_get(json_span_buf(&reply.body), "config");
    enum stream_role role =
        is_read && other.length > 0 ? stream_role_of(&strategy_domains, other) : STREAM_IS_UNKNOWN;
    bool is_absent = reply.code == JS_ERR_NO_STREAM;
    const struct life_evidence evidence = {STREAM_IS_WRITER, is_absent ? STREAM_IS_ABSENT : role,
                                           is_absent && was_promoted(watch, pair) ? FACT_REPLACED
                                                                                  : 0};
    enum life_state state = life_state_of(&evidence);
    if (life_next(&strategy_domains, VERB_FENCE, state) != NULL) {
        /* The successor was read a moment ago, and the request is not sent if a run has taken the
         * lock since, so the writes cannot have moved back. A restarted watchdog reads both streams
         * again. */
        fence(watch, pair, config);
    } else if (state == LIFE_UNKNOWN) {
        report_obstacle(watch, pair, "the stream that replaced it does not respond");
    } else if (role == STREAM_IS_UNOPENED) {
        report_obstacle(watch, pair, "its failover is unfinished");
    } else {
        forget(watch, pair, false, "the other region accepts none of its writes");
    }
}

/* Returns true if the origin is known to be fenced. */
static bool watch_pair(const struct watch *watch, struct pair *pair)
{
    API_REPLY(reply);
    int64_t asked_ns = clock_wall_ns();
    bool is_read = query_stream(watch, pair, true, &reply);
    struct json_span info = json_span_buf(&reply.body);
    const struct stream_config config = stream_info_of(info).config;
    bool is_fenced = is_read && config.is_fenced;
    enum fs_status identity = is_read ? check_identity(watch, pair, info, asked_ns) : ST_TIMEOUT;
    if (is_read && config.is_mirror) {
        forget(watch, pair, true, "it is a mirror");
    } else if (identity == ST_END) {
        forget(watch, pair, true, "it was created or promoted after it had been replaced");
    } else if (identity == ST_OK && !is_fenced && config.raw.length > 0) {
        fence_if_replaced(watch, pair, &config);
    }
    /* A server that is starting may not know the stream yet, so a missing one stays watched. */
    return is_fenced || reply.code == JS_ERR_NO_STREAM;
}

/* ---- all pairs ---- */

/* Returns true if no origin needs attention now. */
static bool watch_all(const struct watch *watch)
{
    const struct domain_keeper_options *options = watch->options;
    API_REPLY(fenced);
    const char *account = NULL;
    bool is_quiet = true, has_leader = false;
    int64_t asked_ns = clock_wall_ns();
    for (size_t i = 0; i < watch->count && !options->is_over(options->context); i++) {
        struct pair *pair = &watch->pairs[i];
        if (pair->is_forgotten) {
            continue;
        }
        if (!text_equal(account, pair->account_key)) {
            account = pair->account_key;
            has_leader =
                query(api_in_account(options->api, account), options->from, JS_STREAM_NAMES,
                      JSON_BODY(JSON_TEXT("subject", SUBJECT_PARKING ">")), ANSWER_NS, &fenced);
        }
        bool is_listed =
            has_leader && json_lists_text(json_span_buf(&fenced.body), "streams", pair->origin);
        pair->known_ns = is_listed && asked_ns > pair->known_ns ? asked_ns : pair->known_ns;
        pair->was_fenced = pair->was_fenced || is_listed; /* perhaps by another process */
        pair->failing_ns = has_leader && !is_listed ? pair->failing_ns : 0;
        bool is_waiting = pair->failing_ns != 0 && clock_mono_ns() < pair->retry_ns;
        is_quiet = has_leader && (is_listed || is_waiting || watch_pair(watch, pair)) && is_quiet;
    }
    return is_quiet;
}

static void watch_and_pause(const struct watch *watch)
{
    wait_sleep(watch_all(watch) ? DELAY_FENCED_NS : DELAY_UNFENCED_NS);
}

static bool is_any_left(const struct watch *watch)
{
    size_t at = 0;
    while (at < watch->count && watch->pairs[at].is_forgotten) {
        at++;
    }
    return at < watch->count;
}

static void take_pairs(struct watch *watch)
{
    const struct domain_keeper_options *options = watch->options;
    if (options->run != NULL) {
        take_journaled(watch, options->run);
    }
    for (bool is_first = true;
         watch->count == 0 && !options->is_over(options->context) && !list_promoted(watch);
         is_first = false) {
        if (is_first) {
            options->report(options->context, "waiting for the list of the promoted streams");
        }
        wait_sleep(DELAY_FENCED_NS);
    }
}

enum keeper_end domain_keeper_work(const struct domain_keeper_options *options, char *text)
{
    struct watch watch = {.options = options};
    const char *error = NULL;
    take_pairs(&watch);
    while (!watch.has_failed && error == NULL && is_any_left(&watch) &&
           !options->is_over(options->context)) {
        watch_and_pause(&watch);
        error = journal_error(options->right->journal); /* nothing can be sent without a journal */
    }
    error = watch.has_failed                     ? "out of memory"
            : options->is_over(options->context) ? "the fence watchdog was stopped"
                                                 : error;
    (void)snprintf(text, ERR_TEXT_BYTES,
                   watch.count == 0 ? "no stream of %.64s has a promoted stream in %.64s"
                                    : "no stream of %.64s can accept writes beside one in %.64s",
                   options->from, options->to);
    if (error != NULL) {
        text_copy(text, ERR_TEXT_BYTES, error);
    }
    free(watch.pairs);
    return error != NULL ? KEEPER_ENDED : watch.count == 0 ? KEEPER_TAKEN : KEEPER_DONE;
}

/* ---- beside a server ---- */

/* What is known of the runs in `to`. Times are monotonic. */
struct runs {
    uint64_t revision; /* of the lock */
    int64_t changed_ns, read_ns, listed_ns;
    bool is_listed; /* the pairs are those of this revision */
};

/* Copy what the earlier list knew of the same promotion. Both are in the same order, so the search
 * begins at `at`, the last match. */
static void inherit(struct pair *pair, const struct watch *earlier, size_t *at)
{
    for (size_t i = 0; i < earlier->count; i++) {
        const struct pair *old = &earlier->pairs[(*at + i) % earlier->count];
        if (old->replaced_ns == pair->replaced_ns && text_equal(old->origin, pair->origin) &&
            text_equal(old->successor, pair->successor) &&
            text_equal(old->account_key, pair->account_key)) {
            *pair = *old;
            pair->is_forgotten = pair->is_gone;
            *at = (*at + i) % earlier->count;
            return;
        }
    }
}

static bool renew_pairs(struct watch *watch)
{
    struct watch fresh = {.options = watch->options};
    bool is_whole = list_promoted(&fresh) && !fresh.has_failed;
    for (size_t i = 0, at = 0; i < fresh.count; i++) {
        inherit(&fresh.pairs[i], watch, &at);
    }
    watch->has_failed = fresh.has_failed;
    free(is_whole ? watch->pairs : fresh.pairs);
    *watch = is_whole ? fresh : *watch;
    return is_whole;
}

/* Returns why the pairs may be out of date, or NULL. */
static const char *follow_runs(struct watch *watch, struct runs *runs, struct lock_view *view)
{
    const struct domain_keeper_options *options = watch->options;
    const struct lock_key key = lock_key_of(LOCK_STREAM);
    if (lock_read_key(options->api, &key, options->to, NULL, view, NULL) != ST_OK ||
        view->state == LOCK_SILENT || view->state == LOCK_MISSING) {
        runs->is_listed = false;
        return view->why;
    }
    int64_t now_ns = clock_mono_ns();
    if (view->revision != runs->revision) {
        *runs = (struct runs){view->revision, now_ns, runs->read_ns, runs->listed_ns, false};
    }
    /* A run that may move the writes allows no fence, so its streams are spared the listing. */
    if (runs->is_listed || (view->is_held && now_ns - runs->listed_ns < LOCK_BEAT_NS) ||
        (view->is_held && check_lock(options->right->lock, NULL) != ST_OK)) {
        return NULL;
    }
    runs->listed_ns = now_ns;
    if (!renew_pairs(watch)) {
        return "an account does not list all of its streams";
    }
    /* A run that dies may have promoted a stream after its last heartbeat. */
    runs->is_listed = !view->is_held || now_ns - runs->changed_ns > LOCK_SILENCE_NS;
    return NULL;
}

/* why: as from follow_runs(). */
static void report_following(const struct domain_keeper_options *options, const char *why)
{
    char line[2 * ERR_TEXT_BYTES];
    if (why == NULL) {
        (void)snprintf(line, sizeof(line), "watching for a failover to %.64s", options->to);
    } else {
        (void)snprintf(line, sizeof(line), "cannot check for a failover to %.64s: %.400s",
                       options->to, why);
    }
    options->report(options->context, line);
}

enum fs_status domain_keeper_stay(const struct domain_keeper_options *options, struct err *err)
{
    struct watch watch = {.options = options};
    struct runs runs = {0};
    int was_current = -1;
    while (!watch.has_failed && !options->is_over(options->context)) {
        if (clock_mono_ns() - runs.read_ns >= DELAY_NO_FAILOVER_NS) {
            struct lock_view view;
            const char *why = follow_runs(&watch, &runs, &view);
            runs.read_ns = clock_mono_ns();
            if (was_current != (why == NULL)) {
                was_current = why == NULL;
                report_following(options, why);
            }
        }
        if (is_any_left(&watch)) {
            watch_and_pause(&watch);
        } else {
            wait_sleep(DELAY_NO_FAILOVER_NS);
        }
    }
    free(watch.pairs);
    return watch.has_failed ? err_no_memory(err) : ST_OK;
}

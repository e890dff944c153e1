/*
 * provider.c - the table of drivers, and what they all have in common.
 *
 * Changes are validated and normalized here, before a driver is called.
 *
 * See:   provider_impl.h; docs/reference/dns-providers.md; tests/unit/providers/test_provider.c
 */
#include "farshore/providers/provider.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/alias.h"
#include "provider_impl.h"
#include "set_draft.h"

#define STOP_POLL_NS (50 * NS_PER_MS) /* between checks of is_stopping */
#define BACKOFF_FIRST_NS (250 * NS_PER_MS)
#define BACKOFF_DOUBLINGS 4
#define THROTTLED_READ_NS (60 * NS_PER_S)
#define THROTTLED_ACCESS_NS (10 * NS_PER_S)
#define ATTEMPTS_MOST 5 /* as in botocore's _retry.json */
#define RETRY_FIRST_NS (100 * NS_PER_MS)
#define RETRY_MOST_NS (5 * NS_PER_S)
#define ATTEMPT_LEAST_NS (250 * NS_PER_MS) /* with less time, a timeout would only hide the error */
#define TTL_MOST_S INT32_MAX               /* RFC 2181, 8 */

#define DRIVER(number, name, separator) [number] = &provider_##name,
static const struct provider_driver *const drivers[] = {PROVIDER_LIST(DRIVER)};

const struct provider_traits *provider_traits_at(size_t number)
{
    return number < ARRAY_COUNT(drivers) ? &drivers[number]->traits : NULL;
}

/* ---- open and close ---- */

static bool copy_text(const char **text)
{
    char *copy = *text != NULL ? strdup(*text) : NULL;
    bool is_fine = *text == NULL || copy != NULL;
    *text = copy;
    return is_fine;
}

static bool copy_list(const char *const **list, size_t *count)
{
    const char **copies = calloc(*count + 1, sizeof(*copies));
    bool is_fine = copies != NULL;
    *count = is_fine ? *count : 0;
    for (size_t i = 0; i < *count; i++) {
        copies[i] = (*list)[i];
        is_fine = copy_text(&copies[i]) && is_fine;
    }
    *list = copies;
    return is_fine;
}

static bool copy_options(struct provider_options *copy)
{
    const char **texts[] = {&copy->name, &copy->type,     &copy->url,
                            &copy->zone, &copy->key_name, &copy->ca_file};
    bool is_fine = copy_list(&copy->peers, &copy->peer_count);
    is_fine = copy_list(&copy->switches, &copy->switch_count) && is_fine;
    is_fine = copy_list(&copy->command, &copy->command_count) && is_fine;
    is_fine = copy_text(&copy->directory) && is_fine;
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        is_fine = copy_text(texts[i]) && is_fine;
    }
    is_fine = copy_text(&copy->aws_profile) && is_fine;
    is_fine = copy_text(&copy->aws_region) && is_fine;
    return is_fine;
}

static void free_text(const char *text)
{
    free((void *)(uintptr_t)text);
}

static void free_list(const char *const *list, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free_text(list[i]);
    }
    free((void *)(uintptr_t)list);
}

enum fs_status provider_open(struct provider **out, const struct provider_options *options,
                             struct err *err)
{
    for (size_t i = 0; i < ARRAY_COUNT(drivers); i++) {
        if (strcmp(drivers[i]->traits.type, options->type) == 0) {
            return provider_open_driver(out, drivers[i], options, err);
        }
    }
    return err_set(err, ST_INVALID, "provider %s: unknown type \"%s\"", options->name,
                   options->type);
}

enum fs_status provider_open_driver(struct provider **out, const struct provider_driver *driver,
                                    const struct provider_options *options, struct err *err)
{
    enum fs_status status =
        driver->check_options != NULL ? driver->check_options(options, err) : ST_OK;
    if (options->arc != NULL && !driver->traits.has_routing_controls) {
        status = err_set(err, ST_INVALID,
                         "provider %s: type %s does not support `endpoints` or `routing_controls`",
                         options->name, driver->traits.type);
    }
    TRY(status);
    if (options->switch_count > 0 && !driver->traits.has_switches) {
        return err_set(err, ST_INVALID, "provider %s: type %s does not support `switches`",
                       options->name, driver->traits.type);
    }
    struct provider_options filled = *options;
    if (driver->set_defaults != NULL) {
        TRY(driver->set_defaults(&filled, err));
    }
    struct provider *provider = calloc(1, sizeof(*provider));
    if (provider == NULL) {
        return err_no_memory(err);
    }
    provider->driver = driver;
    provider->mono_end_ns = INT64_MAX;
    pthread_mutex_init(&provider->mutex, NULL);
    provider->options = filled;
    if (!copy_options(&provider->options)) {
        provider_close(provider);
        return err_no_memory(err);
    }
    *out = provider;
    return ST_OK;
}

void provider_close(struct provider *provider)
{
    if (provider != NULL) {
        struct provider_options *options = &provider->options;
        const char *texts[] = {options->name, options->type,     options->url,
                               options->zone, options->key_name, options->ca_file};
        for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
            free_text(texts[i]);
        }
        free_text(options->aws_profile);
        free_text(options->aws_region);
        provider_credentials_wipe(&provider->credentials);
        free_list(options->peers, options->peer_count);
        free_list(options->switches, options->switch_count);
        free_list(options->command, options->command_count);
        free_text(options->directory);
        pthread_mutex_destroy(&provider->mutex);
        free(provider);
    }
}

const struct provider_traits *provider_traits(const struct provider *provider)
{
    return &provider->driver->traits;
}

/* ---- what drivers need ---- */

int64_t provider_left_ns(const struct provider *provider, int64_t most_ns)
{
    int64_t left_ns = provider->mono_end_ns - clock_mono_ns();
    left_ns = left_ns < most_ns ? left_ns : most_ns;
    return left_ns > NS_PER_MS ? left_ns : NS_PER_MS;
}

/* Returns false as soon as the provider is stopping. */
static bool sleep_until(const struct provider *provider, int64_t until_ns)
{
    const atomic_bool *is_stopping = provider->options.is_stopping;
    while (is_stopping == NULL || !atomic_load(is_stopping)) {
        int64_t left_ns = until_ns - clock_mono_ns();
        if (left_ns <= 0) {
            return true;
        }
        clock_sleep_ns(left_ns < STOP_POLL_NS ? left_ns : STOP_POLL_NS);
    }
    return false;
}

static enum fs_status fail_cancelled(const struct provider *provider, struct err *err)
{
    return err_set(err, ST_AGAIN, "provider %s: the request was cancelled", provider->options.name);
}

enum fs_status provider_pause(struct provider *provider, struct err *err)
{
    bool is_in_time = provider->mono_next_ns < provider->mono_end_ns;
    if (!sleep_until(provider, is_in_time ? provider->mono_next_ns : 0)) {
        return fail_cancelled(provider, err);
    }
    int64_t now_ns = clock_mono_ns();
    if (!is_in_time || now_ns >= provider->mono_end_ns) {
        return err_set(err, ST_TIMEOUT, "provider %s: the request timed out",
                       provider->options.name);
    }
    provider->mono_next_ns = now_ns + provider->driver->traits.pause_ns;
    return ST_OK;
}

bool provider_await_retry(const struct provider *provider, unsigned attempts, int64_t least_ns)
{
    if (attempts >= ATTEMPTS_MOST || least_ns > RETRY_MOST_NS) {
        return false;
    }
    int64_t now_ns = clock_mono_ns();
    int64_t half_ns = (RETRY_FIRST_NS << attempts) / 4;
    int64_t wait_ns = half_ns + now_ns % half_ns;
    int64_t until_ns = now_ns + (wait_ns > least_ns ? wait_ns : least_ns);
    return until_ns + ATTEMPT_LEAST_NS < provider->mono_end_ns && sleep_until(provider, until_ns);
}

void provider_note_progress(struct provider *provider)
{
    const struct provider_deadline *deadline = provider->deadline;
    if (deadline != NULL && deadline->on_progress != NULL) {
        provider->mono_end_ns = deadline->on_progress(deadline->context);
    }
}

enum fs_status provider_fetch(const struct provider *provider, const struct provider_secret *secret,
                              const char *what, struct strbuf *out, struct err *err)
{
    strbuf_init(out, alloc_wiped());
    if (secret->fetch == NULL) {
        return err_set(err, ST_NOT_FOUND, "provider %s: no %s is configured",
                       provider->options.name, what);
    }
    TRY(secret->fetch(secret->context, out, err));
    return strbuf_check(out, err);
}

void provider_credentials_wipe(struct provider_credentials *credentials)
{
    struct strbuf *parts[] = {&credentials->key_id, &credentials->secret, &credentials->token};
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        strbuf_destroy(parts[i]);
        strbuf_init(parts[i], alloc_wiped());
    }
    credentials->expires_ns = 0;
}

/* begin_call() and end_call() enclose each driver call that sends requests. */
static void begin_call(struct provider *provider, int64_t mono_end_ns)
{
    pthread_mutex_lock(&provider->mutex);
    provider->mono_end_ns = mono_end_ns;
    provider->taken_bytes = 0;
    provider->retry_ns = 0;
}

static void end_call(struct provider *provider)
{
    provider->deadline = NULL;
    pthread_mutex_unlock(&provider->mutex);
}

/* ---- rate limits ---- */

int64_t provider_throttled_until(const struct provider *provider)
{
    return atomic_load(&provider->throttled_until_ns);
}

/*
 * Before end_call(), after a failure: if the call was throttled, start a back-off and return true.
 */
static bool start_backoff(struct provider *provider, unsigned attempt)
{
    if (provider->retry_ns <= 0) {
        return false;
    }
    int64_t now_ns = clock_mono_ns();
    int64_t wait_ns = BACKOFF_FIRST_NS
                      << (attempt < BACKOFF_DOUBLINGS ? attempt : BACKOFF_DOUBLINGS);
    int64_t jitter_ns =
        now_ns % (wait_ns / 2); /* so that clients of one account do not retry together */
    wait_ns = provider->retry_ns > wait_ns ? provider->retry_ns : wait_ns;
    atomic_store(&provider->throttled_until_ns, now_ns + wait_ns + jitter_ns);
    return true;
}

/* Wait for the end of the back-off, without the mutex. ST_TIMEOUT at once if it lasts beyond end_ns. */
static enum fs_status await_backoff(const struct provider *provider, int64_t end_ns,
                                    struct err *err)
{
    for (;;) {
        int64_t until_ns = provider_throttled_until(provider);
        int64_t left_ns = until_ns - clock_mono_ns();
        if (left_ns <= 0) {
            return ST_OK;
        }
        if (until_ns >= end_ns) {
            return err_set(err, ST_TIMEOUT,
                           "provider %s: the API's rate limit is exceeded; try again in %lld s",
                           provider->options.name, (long long)(left_ns / NS_PER_S) + 1);
        }
        if (!sleep_until(provider, until_ns)) {
            return fail_cancelled(provider, err);
        }
    }
}

/* ---- reading ---- */

static enum fs_status check_type(const struct record_set *set, struct err *err)
{
    static const char *const types[] = {"A", "AAAA", "CNAME"};
    for (size_t i = 0; i < ARRAY_COUNT(types); i++) {
        if (strcmp(set->type, types[i]) == 0) {
            return ST_OK;
        }
    }
    return err_set(err, ST_UNSUPPORTED, "%s: farshore does not change records of type %s",
                   set->name, set->type);
}

static enum fs_status read_with_backoff(struct provider *provider,
                                        const struct provider_deadline *deadline,
                                        const struct provider_sets *wanted,
                                        struct provider_sets *out, struct err *err)
{
    int64_t mono_end_ns = deadline->mono_end_ns;
    int64_t last_ns = clock_mono_ns() + THROTTLED_READ_NS;
    last_ns = last_ns < mono_end_ns ? last_ns : mono_end_ns;
    for (unsigned attempt = 0;; attempt++) {
        struct err why = {0};
        TRY(await_backoff(provider, last_ns, err));
        begin_call(provider, mono_end_ns);
        provider->deadline = deadline;
        enum fs_status status =
            provider->driver->read(provider, wanted->sets, wanted->count, out, &why);
        bool is_throttled = status != ST_OK && start_backoff(provider, attempt);
        end_call(provider);
        if (!is_throttled) {
            return status == ST_OK ? ST_OK : err_set(err, status, "%s", why.text);
        }
    }
}

enum fs_status provider_read(struct provider *provider, const struct record_set *wanted,
                             size_t count, struct provider_sets *out, struct err *err)
{
    return provider_read_until(provider, INT64_MAX, wanted, count, out, err);
}

enum fs_status provider_read_until(struct provider *provider, int64_t mono_end_ns,
                                   const struct record_set *wanted, size_t count,
                                   struct provider_sets *out, struct err *err)
{
    const struct provider_deadline deadline = {.mono_end_ns = mono_end_ns};
    return provider_read_within(provider, &deadline, wanted, count, out, err);
}

enum fs_status provider_read_within(struct provider *provider,
                                    const struct provider_deadline *deadline,
                                    const struct record_set *wanted, size_t count,
                                    struct provider_sets *out, struct err *err)
{
    struct set_draft draft;
    struct provider_sets clean;
    *out = (struct provider_sets){0};
    for (size_t i = 0; i < count; i++) {
        TRY(check_type(&wanted[i], err));
    }
    draft_begin(&draft, wanted, count);
    TRY(draft_end(&draft, &clean, err));
    enum fs_status status = read_with_backoff(provider, deadline, &clean, out, err);
    provider_sets_free(&clean);
    return status;
}

enum fs_status provider_snapshot(struct provider *provider, struct strbuf *out, struct err *err)
{
    begin_call(provider, clock_mono_ns() + PROVIDER_SNAPSHOT_NS);
    enum fs_status status = provider->driver->snapshot(provider, out, err);
    end_call(provider);
    return status;
}

/* ---- changing ---- */

/* Normalized changes, and the storage of their strings. */
struct clean_changes {
    struct record_change *changes;
    struct provider_sets sets; /* before and after of each */
};

static enum fs_status check_values(const struct record_set *set, bool has_aliases, struct err *err)
{
    bool is_fine = true;
    TEXT_BUF(value);
    for (size_t i = 0; i < set->value_count && is_fine; i++) {
        is_fine = (provider_put_value(&value, set->type, set->values[i], strlen(set->values[i])) ||
                   (has_aliases && alias_is(set->values[i]))) &&
                  text_is_clean(set->values[i], strlen(set->values[i]));
    }
    return is_fine ? ST_OK
                   : err_set(err, ST_INVALID, "%s: the value is not valid for type %s", set->name,
                             set->type);
}

/* An unchanged TTL is always valid, because the provider has accepted it before. */
static enum fs_status check_change(const struct provider_traits *traits,
                                   const struct record_change *change, struct err *err)
{
    const struct record_set *after = &change->after;
    TRY(check_type(after, err));
    if (strcasecmp(change->before.type, after->type) != 0) {
        return err_set(err, ST_INVALID, "%s: the change would alter the record's type",
                       after->name);
    }
    if (after->value_count == 0) {
        return err_set(err, ST_INVALID, "%s: the change would leave the record without a value",
                       after->name);
    }
    if (strcmp(after->type, "CNAME") == 0 && after->value_count > 1) {
        return err_set(err, ST_INVALID, "%s: a CNAME must have exactly one value", after->name);
    }
    bool is_kept = change->before.value_count > 0 && change->before.ttl_s == after->ttl_s;
    bool is_restored = after->detail != NULL && !text_equal(after->detail, change->before.detail);
    bool has_no_ttl = traits->has_aliases && is_restored && after->ttl_s == 0; /* it was an alias */
    int64_t least_s = traits->least_ttl_s > 0 ? traits->least_ttl_s : 1;
    if (!is_kept && !has_no_ttl && (after->ttl_s < least_s || after->ttl_s > TTL_MOST_S)) {
        return err_set(err, ST_INVALID, "%s: a TTL of %lld s is too low; the minimum is %lld s",
                       after->name, (long long)after->ttl_s, (long long)least_s);
    }
    return check_values(after, traits->has_aliases, err);
}

static void copy_set(struct set_draft *draft, size_t index, const struct record_set *set,
                     const char *detail)
{
    struct record_set about = *set;
    about.detail = detail;
    draft_describe(draft, index, &about);
    for (size_t i = 0; i < set->value_count; i++) {
        draft_put(draft, index, set->values[i], strlen(set->values[i]));
    }
}

static void free_changes(struct clean_changes *clean)
{
    free(clean->changes);
    provider_sets_free(&clean->sets);
}

/* A change must keep its record's name, and no record may be changed twice. */
static enum fs_status check_names(const struct clean_changes *clean, size_t count, struct err *err)
{
    for (size_t i = 0; i < count; i++) {
        const struct record_set *after = &clean->changes[i].after;
        if (strcmp(clean->changes[i].before.name, after->name) != 0) {
            return err_set(err, ST_INVALID, "%s: the change would alter the record's name",
                           after->name);
        }
        for (size_t k = 0; k < i; k++) {
            const struct record_set *other = &clean->changes[k].after;
            if (strcmp(other->name, after->name) == 0 && strcmp(other->type, after->type) == 0) {
                return err_set(err, ST_INVALID, "%s: the record is listed twice in one change",
                               after->name);
            }
        }
    }
    return ST_OK;
}

/* Normalize before and after of each change. `names` has space for 2 * count sets. */
static enum fs_status clean_sets(const struct record_change *changes, size_t count,
                                 struct record_set *names, struct provider_sets *out,
                                 struct err *err)
{
    struct set_draft draft;
    for (size_t i = 0; i < count; i++) {
        names[2 * i] = changes[i].before;
        names[2 * i + 1] = changes[i].after;
    }
    draft_begin(&draft, names, 2 * count);
    for (size_t i = 0; i < count; i++) {
        const struct record_change *change = &changes[i];
        const char *detail = change->after.detail;
        copy_set(&draft, 2 * i, &change->before, change->before.detail);
        copy_set(&draft, 2 * i + 1, &change->after,
                 detail != NULL ? detail : change->before.detail);
    }
    return draft_end(&draft, out, err);
}

static enum fs_status clean_changes(const struct provider *provider,
                                    const struct record_change *changes, size_t count,
                                    struct clean_changes *clean, struct err *err)
{
    *clean = (struct clean_changes){0};
    if (count == 0) {
        return err_set(err, ST_INVALID, "no record needs a change");
    }
    for (size_t i = 0; i < count; i++) {
        TRY(check_change(provider_traits(provider), &changes[i], err));
    }
    AUTO_FREE struct record_set *names = calloc(2 * count, sizeof(*names));
    struct record_change *rows = calloc(count, sizeof(*rows));
    clean->changes = rows;
    if (names == NULL || rows == NULL) {
        free_changes(clean);
        return err_no_memory(err);
    }
    enum fs_status status = clean_sets(changes, count, names, &clean->sets, err);
    for (size_t i = 0; status == ST_OK && i < count; i++) {
        rows[i].before = clean->sets.sets[2 * i];
        rows[i].after = clean->sets.sets[2 * i + 1];
    }
    if (status == ST_OK) {
        status = check_names(clean, count, err);
    }
    if (status != ST_OK) {
        free_changes(clean);
    }
    return status;
}

enum fs_status provider_print(const struct provider *provider, const struct record_change *changes,
                              size_t count, const char *note, struct strbuf *out, struct err *err)
{
    struct clean_changes clean;
    TRY(clean_changes(provider, changes, count, &clean, err));
    enum fs_status status = provider->driver->print(provider, clean.changes, count, note, out, err);
    free_changes(&clean);
    return status;
}

static void clean_text(char *text, size_t bytes)
{
    char raw[ERR_TEXT_BYTES];
    if (!text_is_clean(text, strlen(text))) {
        text_copy(raw, sizeof(raw), text);
        (void)text_clean(text, bytes, raw, strlen(raw));
    }
}

enum fs_status provider_write(struct provider *provider, const struct record_change *changes,
                              size_t count, const char *note, struct provider_reply *reply,
                              struct err *err)
{
    struct clean_changes clean;
    *reply = (struct provider_reply){.outcome = PROVIDER_REFUSED, .is_unsent = true};
    TRY(clean_changes(provider, changes, count, &clean, err));
    struct err why = {0};
    begin_call(provider, INT64_MAX);
    provider->keeps_key = provider->driver->traits.cas == CAS_READ;
    strbuf_init(&provider->key, alloc_wiped());
    enum fs_status status =
        provider->driver->write(provider, clean.changes, count, note, reply, &why);
    strbuf_destroy(&provider->key);
    provider->keeps_key = false;
    end_call(provider);
    free_changes(&clean);
    if (status == ST_INVALID || status == ST_NO_MEMORY) {
        return err_set(err, status, "%s", why.text);
    }
    if (status != ST_OK) {
        *reply = (struct provider_reply){.outcome = PROVIDER_REFUSED, .is_unsent = true};
        text_copy(reply->text, sizeof(reply->text), why.text);
    }
    clean_text(reply->change, sizeof(reply->change));
    clean_text(reply->request, sizeof(reply->request));
    clean_text(reply->text, sizeof(reply->text));
    return ST_OK;
}

void provider_warning(struct provider *provider, const struct record_change *changes, size_t count,
                      struct record_warning *out)
{
    for (size_t i = 0; i < count; i++) {
        out[i] = (struct record_warning){.text = ""};
    }
    if (provider->driver->warning != NULL) {
        begin_call(provider, INT64_MAX);
        provider->driver->warning(provider, changes, count, out);
        end_call(provider);
    }
    if (provider->driver->offline_warning != NULL) {
        provider->driver->offline_warning(provider, changes, count, out);
    }
}

bool provider_offline_warning(struct provider *provider, const struct record_change *changes,
                              size_t count, struct record_warning *out)
{
    for (size_t i = 0; i < count; i++) {
        out[i] = (struct record_warning){.text = ""};
    }
    if (provider->driver->offline_warning != NULL) {
        provider->driver->offline_warning(provider, changes, count, out);
    }
    return provider->driver->offline_warning != NULL;
}

enum provider_access provider_check_access(struct provider *provider,
                                           const struct record_change *changes, size_t count,
                                           char text[ERR_TEXT_BYTES])
{
    if (provider->driver->check_access == NULL) {
        (void)snprintf(text, ERR_TEXT_BYTES, "the provider has no harmless way to test a write");
        return ACCESS_NOT_CHECKED;
    }
    struct clean_changes clean;
    struct err err = {0};
    enum provider_access access = ACCESS_NOT_CHECKED;
    int64_t last_ns = clock_mono_ns() + THROTTLED_ACCESS_NS;
    if (clean_changes(provider, changes, count, &clean, &err) != ST_OK) {
        text_copy(text, ERR_TEXT_BYTES, err.text);
        return access;
    }
    bool is_throttled = true;
    for (unsigned attempt = 0; is_throttled; attempt++) {
        if (await_backoff(provider, last_ns, &err) != ST_OK) {
            text_copy(text, ERR_TEXT_BYTES, err.text);
            break;
        }
        begin_call(provider, INT64_MAX);
        access = provider->driver->check_access(provider, clean.changes, count, text);
        is_throttled = access == ACCESS_NOT_CHECKED && start_backoff(provider, attempt);
        end_call(provider);
    }
    free_changes(&clean);
    clean_text(text, ERR_TEXT_BYTES);
    return access;
}

enum fs_status provider_settle(struct provider *provider, const char *change, struct err *err)
{
    if (provider->driver->settle == NULL) {
        return err_set(err, ST_UNSUPPORTED,
                       "only the name servers' answers can confirm the change");
    }
    begin_call(provider, INT64_MAX);
    enum fs_status status = provider->driver->settle(provider, change, err);
    end_call(provider);
    return status;
}

/*
 * test_dns_records.c - configured records, as their providers tell them, become a plan's facts.
 *
 * The linker gives us the driver (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "farshore/config/config.h"
#include "farshore/connect/dns_records.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"

static const char text[] =
    "version: 1\nregions:\n"
    "  - {name: rg1, role: primary, nats: {urls: [\"nats://127.0.0.1:4222\"]}}\n"
    "  - {name: rg2, role: standby, nats: {urls: [\"nats://127.0.0.1:4223\"]}}\n"
    "dns:\n"
    "  providers:\n"
    "    - {name: main, type: powerdns, url: \"http://127.0.0.1:8081\",\n"
    "       zone: example.org., key_env: TEST_DNS_KEY}\n"
    "    - {name: other, type: route53, key_env: TEST_DNS_KEY}\n"
    "  records:\n"
    "    - {name: a.example.org., type: A, provider: main,\n"
    "       targets: {rg1: [192.0.2.10], rg2: [198.51.100.11, 198.51.100.10]}}\n"
    "    - {name: b.example.org., type: A, provider: other,\n"
    "       targets: {rg1: [192.0.2.10], rg2: [198.51.100.10]}}\n"
    "    - {name: c.example.org., type: AAAA, provider: main,\n"
    "       targets: {rg1: [\"2001:DB8:0:0::1\"], rg2: [\"2001:db8::2\"]}}\n"
    "    - {name: d.example.org., type: CNAME, provider: other,\n"
    "       targets: {rg1: [Rg1.example.org.], rg2: [rg2.example.org.]}}\n"
    "    - {name: e.example.org., type: A, provider: other,\n"
    "       targets: {rg1: [alias:Z1/LB.example.org], rg2: [alias:Z2/lb.example.org.]}}\n";

static char key[32]; /* as fetched last; providers are asked side by side */
static pthread_mutex_t key_mutex = PTHREAD_MUTEX_INITIALIZER;
static const char *how = "simple";
static int doubted;
static sem_t release;               /* of the silent provider */
static const char *silent;          /* one that answers only then; NULL: there is none */
static unsigned silent_count;       /* questions to it */
static pthread_barrier_t *meeting;  /* each waits for the other ones; NULL */
static const char *strange;         /* a name that is never changed; NULL: there is none */
static _Atomic int64_t throttle_ns; /* the next read of "main" is asked to wait this long; 0 none */

static enum fs_status read_sets(struct provider *provider, const struct record_set *wanted,
                                size_t count, struct provider_sets *out, struct err *err)
{
    struct set_draft draft;
    struct strbuf fetched;
    if (throttle_ns > 0 && strcmp(provider->options.name, "main") == 0) {
        provider->retry_ns = atomic_exchange(&throttle_ns, 0);
        return err_set(err, ST_TIMEOUT, "HTTP 429");
    }
    if (meeting != NULL) {
        (void)pthread_barrier_wait(meeting);
    }
    if (silent != NULL && strcmp(provider->options.name, silent) == 0) {
        silent_count++;
        (void)sem_wait(&release);
    }
    assert_int_equal(provider_fetch(provider, &provider->options.key, "key", &fetched, err), ST_OK);
    pthread_mutex_lock(&key_mutex);
    (void)snprintf(key, sizeof(key), "%s", fetched.text);
    pthread_mutex_unlock(&key_mutex);
    strbuf_destroy(&fetched);
    for (size_t i = 0; strange != NULL && i < count; i++) {
        if (strcmp(wanted[i].name, strange) == 0) {
            return err_set(err, ST_UNSUPPORTED, "its routing is another one");
        }
    }
    assert_int_equal(count, strange == NULL ? 2 : 1); /* one question for both of its records */
    (void)nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
    draft_begin(&draft, wanted, count);
    draft_put(&draft, 0, "192.0.2.10", 10);
    draft_put(&draft, 1, "2001:db8::1", 11); /* there is none when it is alone */
    draft_describe(&draft, 0, &(struct record_set){.ttl_s = 30, .how = how, .status = "{}"});
    return draft_end(&draft, out, err);
}

static enum fs_status print(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err)
{
    (void)provider;
    (void)note;
    (void)out;
    assert_int_equal(count, 1);
    return strcmp(changes[0].after.values[0], "2001:db8::2") == 0
               ? err_set(err, ST_INVALID, "no pool has it")
               : ST_OK;
}

static void doubt(struct provider *provider, const struct record_change *changes, size_t count,
                  struct record_warning *out)
{
    (void)provider;
    assert_int_equal(count, 2); /* the routed record's other target, and its own values */
    assert_string_equal(changes[1].after.values[0], "192.0.2.10");
    out[1] = (struct record_warning){.answering = DNS_PAIR_PRIMARY, .text = "healthy"};
    assert_string_equal(changes->before.values[0], "192.0.2.10");
    assert_string_equal(changes->after.values[0], "198.51.100.10");
    *out = (struct record_warning){.is_unwell = true, .text = "unwell"};
    doubted++;
}

static const struct provider_driver driver = {.traits = {.type = "powerdns", .is_atomic = true},
                                              .read = read_sets,
                                              .print = print,
                                              .warning = doubt};

static void offline_doubt(struct provider *provider, const struct record_change *changes,
                          size_t count, struct record_warning *out)
{
    (void)provider;
    assert_true(count >= 1);
    if (out->text[0] == '\0') {
        out->is_unwell = changes->before.status != NULL;
        (void)snprintf(out->text, sizeof(out->text), "%s", changes->after.values[0]);
    }
}

static const struct provider_driver offline_driver = {
    .traits = {.type = "powerdns", .is_atomic = true},
    .read = read_sets,
    .print = print,
    .warning = doubt,
    .offline_warning = offline_doubt};
static bool is_offline;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_provider_open(struct provider **out, const struct provider_options *options,
                                    struct err *err);

enum fs_status __wrap_provider_open(struct provider **out, const struct provider_options *options,
                                    struct err *err)
{
    return strcmp(options->type, "powerdns") == 0
               ? provider_open_driver(out, is_offline ? &offline_driver : &driver, options, err)
               : err_set(err, ST_INVALID, "provider %s: no such type here", options->name);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void what_providers_tell_stands_beside_the_configured_targets(void **state)
{
    (void)state;
    static struct config_problems problems;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    struct plan_facts facts = {0};
    size_t count = 0;
    assert_int_equal(setenv("TEST_DNS_KEY", "s3cret", 1), 0);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    assert_string_equal(key, ""); /* fetched by the first request */
    dns_records_read(records, INT64_MAX, &told);
    dns_take_readings(&told, &facts);
    assert_string_equal(key, "s3cret");
    assert_int_equal(facts.record_count, 5);
    assert_true(told.took_ns >= 5000000);
    const struct plan_record *row = &facts.records[0];
    assert_null(row->why);
    assert_true(row->is_atomic && row->age_ns >= 0);
    assert_string_equal(row->values[0], "192.0.2.10");
    assert_int_equal(row->ttl_s, 30);
    assert_string_equal(row->targets[1].region, "rg2");
    assert_string_equal(row->targets[1].values[0], "198.51.100.10"); /* in the order of a set */
    assert_string_equal(facts.records[1].why, "provider other: no such type here");
    assert_int_equal(facts.records[1].age_ns, -1);
    row = &facts.records[2]; /* two spellings of one address */
    assert_string_equal(row->values[0], row->targets[0].values[0]);
    assert_null(row->lacks[0]);
    assert_string_equal(row->lacks[1], "no pool has it");
    assert_string_equal(facts.records[3].targets[0].values[0], "rg1.example.org.");
    assert_string_equal(facts.records[4].targets[0].values[0], "alias:Z1/lb.example.org.");
    assert_non_null(dns_records_providers(records, &count));
    assert_int_equal(count, 2);
    dns_readings_end(&told);
    dns_records_close(records);
    config_destroy(&config);
}

/* What is read back, and what the zone's servers answer, is compared with these as texts. */
static void names_and_targets_are_written_as_they_are_read(void **state)
{
    (void)state;
    static const char other[] =
        "version: 1\nregions:\n"
        "  - {name: rg1, role: primary, nats: {urls: [\"nats://127.0.0.1:4222\"]}}\n"
        "  - {name: rg2, role: standby, nats: {urls: [\"nats://127.0.0.1:4223\"]}}\n"
        "dns:\n"
        "  providers: [{name: other, type: route53, key_env: TEST_DNS_KEY}]\n"
        "  records:\n"
        "    - {name: API.Example.org., type: AAAA, provider: other,\n"
        "       targets: {rg1: [\"2001:db8::1\", \"2001:DB8:0::1\"], rg2: [\"2001:db8::2\"]}}\n";
    static struct config_problems problems;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    assert_int_equal(config_parse(other, strlen(other), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    dns_records_read(records, INT64_MAX, &told);
    assert_int_equal(told.count, 1);
    assert_string_equal(told.rows[0].name, "api.example.org.");
    assert_int_equal(told.rows[0].targets[0].value_count, 1);
    dns_readings_end(&told);
    dns_records_close(records);
    config_destroy(&config);
}

static void a_record_that_is_never_changed_hides_no_other(void **state)
{
    (void)state;
    static struct config_problems problems;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    strange = "c.example.org.";
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    dns_records_read(records, INT64_MAX, &told);
    strange = NULL;
    assert_null(told.rows[0].why);
    assert_string_equal(told.rows[0].values[0], "192.0.2.10");
    assert_string_equal(told.rows[2].why, "its routing is another one");
    dns_readings_end(&told);
    dns_records_close(records);
    config_destroy(&config);
}

static const char two_providers[] =
    "version: 1\nregions:\n"
    "  - {name: rg1, role: primary, nats: {urls: [\"nats://127.0.0.1:4222\"]}}\n"
    "  - {name: rg2, role: standby, nats: {urls: [\"nats://127.0.0.1:4223\"]}}\n"
    "dns:\n"
    "  providers:\n"
    "    - {name: main, type: powerdns, url: \"http://127.0.0.1:8081\",\n"
    "       zone: example.org., key_env: TEST_DNS_KEY}\n"
    "    - {name: other, type: powerdns, url: \"http://127.0.0.1:8082\",\n"
    "       zone: example.net., key_env: TEST_DNS_KEY}\n"
    "  records:\n"
    "    - {name: a.example.org., type: A, provider: main, targets: {rg1: [192.0.2.10]}}\n"
    "    - {name: a.example.org., type: AAAA, provider: main, targets: {rg1: [\"2001:db8::1\"]}}\n"
    "    - {name: b.example.net., type: A, provider: other, targets: {rg1: [192.0.2.10]}}\n"
    "    - {name: b.example.net., type: AAAA, provider: other, targets: {rg1: "
    "[\"2001:db8::1\"]}}\n";

static void all_providers_are_asked_at_once(void **state)
{
    (void)state;
    static struct config_problems problems;
    pthread_barrier_t both;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    assert_int_equal(config_parse(two_providers, strlen(two_providers), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    pthread_barrier_init(&both, NULL, 2);
    meeting = &both;
    alarm(60); /* one after the other would wait for ever */
    dns_records_read(records, INT64_MAX, &told);
    alarm(0);
    meeting = NULL;
    assert_null(told.rows[0].why);
    assert_null(told.rows[3].why);
    dns_readings_end(&told);
    dns_records_close(records);
    pthread_barrier_destroy(&both);
    config_destroy(&config);
}

static void nobody_waits_for_a_silent_provider(void **state)
{
    (void)state;
    static struct config_problems problems;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    silent = "main";
    sem_init(&release, 0, 0);
    assert_int_equal(config_parse(two_providers, strlen(two_providers), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    alarm(60);
    for (int i = 0; i < 2; i++) { /* the second time it still owes the first answer */
        dns_records_read(records, 1, &told);
        assert_string_equal(told.rows[0].why, "the provider did not respond in time");
    }
    (void)sem_post(&release);
    (void)sem_post(&release);
    dns_records_read(records, INT64_MAX, &told);
    alarm(0);
    silent = NULL;
    for (size_t i = 0; i < told.count; i++) {
        assert_null(told.rows[i].why);
    }
    assert_in_range(silent_count, 1, 2);
    dns_readings_end(&told);
    dns_records_close(records);
    sem_destroy(&release);
    config_destroy(&config);
}

/* With a failover's deadline, of a provider that first asks to wait for retry_s. */
static struct dns_read_result read_throttled(int64_t retry_s)
{
    static struct config_problems problems;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    assert_int_equal(config_parse(two_providers, strlen(two_providers), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    throttle_ns = retry_s * INT64_C(1000000000);
    dns_records_read(records, dns_wait_ns(VERB_FAILOVER), &told);
    struct dns_read_result result = told.results[0];
    assert_int_equal(told.rows[0].why == NULL, result.status == ST_OK);
    assert_null(told.rows[2].why); /* of the other provider */
    dns_readings_end(&told);
    dns_records_close(records);
    config_destroy(&config);
    return result;
}

static void a_failover_waits_longer_for_a_provider_that_throttles(void **state)
{
    (void)state;
    assert_int_equal(read_throttled(dns_wait_ns(VERB_FAILOVER) / 1000000000).status, ST_OK);
}

static void a_failover_does_not_wait_out_a_long_block(void **state)
{
    (void)state;
    struct dns_read_result result = read_throttled(50);
    assert_int_equal(result.status, ST_TIMEOUT);
    assert_true(result.is_throttled);
}

static void streams_alone_do_not_wait_for_dns(void **state)
{
    (void)state;
    assert_true(dns_wait_ns(VERB_FAILOVER) < 10 * INT64_C(1000000000));
    assert_true(dns_wait_ns(VERB_FLIP) == INT64_MAX);
}

static void health_checks_are_asked_for_other_targets_and_not_too_often(void **state)
{
    (void)state;
    static struct config_problems problems;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    how = "failover";
    assert_int_equal(setenv("TEST_DNS_KEY", "s3cret", 1), 0);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    for (int i = 0; i < 2; i++) {
        dns_records_read(records, INT64_MAX, &told);
        assert_null(told.rows[0].doubts);
        dns_records_warning(records, &told);
        assert_int_equal(doubted, 1);
        assert_string_equal(told.rows[0].doubts[0].text, "");
        assert_string_equal(told.rows[0].doubts[1].text, "unwell");
        assert_true(told.rows[0].doubts[1].is_unwell);
        assert_string_equal(told.rows[4].doubts[1].text, "");
        assert_int_equal(told.rows[0].current->answering, DNS_PAIR_PRIMARY);
        assert_null(told.rows[4].current);
    }
    dns_readings_end(&told);
    dns_records_close(records);
    config_destroy(&config);
    how = "simple";
}

/* A failover only reads; a flip also queries health checks. */
static void doubts_that_need_no_request_come_with_every_read(void **state)
{
    (void)state;
    static struct config_problems problems;
    struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    is_offline = true;
    assert_int_equal(setenv("TEST_DNS_KEY", "s3cret", 1), 0);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    is_offline = false;
    dns_records_read(records, INT64_MAX, &told);
    assert_null(told.rows[1].doubts); /* its provider could not be opened */
    for (int i = 0; i < 2; i++) {
        assert_non_null(told.rows[0].doubts);
        assert_true(told.rows[0].doubts[1].is_unwell);
        assert_string_equal(told.rows[0].doubts[1].text, "198.51.100.10");
        assert_string_equal(told.rows[2].doubts[1].text, "2001:db8::2");
        dns_records_warning(records, &told);
    }
    how = "weighted"; /* what its health check reported outlasts the next read */
    for (int i = 0; i < 2; i++) {
        dns_records_read(records, INT64_MAX, &told);
        dns_records_warning(records, &told);
        assert_string_equal(told.rows[0].doubts[1].text, "unwell");
    }
    how = "simple";
    dns_readings_end(&told);
    dns_records_close(records);
    config_destroy(&config);
}

static void without_records_there_is_nothing_to_ask(void **state)
{
    (void)state;
    const struct config config = {0};
    struct dns_records *records = NULL;
    struct dns_readings told = {0};
    size_t count = 1;
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    assert_null(records);
    dns_records_read(records, INT64_MAX, &told);
    dns_records_warning(records, &told);
    assert_int_equal(told.count, 0);
    assert_null(dns_records_providers(records, &count));
    assert_int_equal(count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_providers_tell_stands_beside_the_configured_targets),
        cmocka_unit_test(names_and_targets_are_written_as_they_are_read),
        cmocka_unit_test(a_record_that_is_never_changed_hides_no_other),
        cmocka_unit_test(health_checks_are_asked_for_other_targets_and_not_too_often),
        cmocka_unit_test(doubts_that_need_no_request_come_with_every_read),
        cmocka_unit_test(all_providers_are_asked_at_once),
        cmocka_unit_test(nobody_waits_for_a_silent_provider),
        cmocka_unit_test(a_failover_waits_longer_for_a_provider_that_throttles),
        cmocka_unit_test(a_failover_does_not_wait_out_a_long_block),
        cmocka_unit_test(streams_alone_do_not_wait_for_dns),
        cmocka_unit_test(without_records_there_is_nothing_to_ask),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/*
 * test_wall_config.c - the wallboard's configuration holds no credential but `view`.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/config/config_schema.h"
#include "farshore/connect/wall_config.h"
#include "support/net/sample_login.h"

static struct config_problems problems;

/* Two regions; the text stands in the first one's nats. */
static void parse(const char *nats, struct config *config)
{
    char text[2048];

    (void)snprintf(text, sizeof(text),
                   "version: 1\n"
                   "on_call: \"ana, ext. 4711\"\n"
                   "regions:\n"
                   "  - name: rg1\n    role: primary\n    nats:\n"
                   "      urls: [\"nats://192.0.2.1:4222\"]\n%s"
                   "  - {name: rg2, role: standby, nats: {urls: [\"nats://192.0.2.2:4222\"],\n"
                   "     observe: {user: watcher, password: hunter5}}}\n"
                   "dns:\n  providers: [{name: main, type: route53, key_env: KEY},\n"
                   "              {name: own, type: exec, command: [PROGRAM]}]\n",
                   nats);
    assert_int_equal(config_parse(text, strlen(text), config, &problems), ST_OK);
}

static void is_refused(const char *nats, const char *why)
{
    struct config config;

    parse(nats, &config);
    assert_false(wall_config_check(&config, &problems));
    assert_int_equal(problems.count, 1);
    assert_non_null(strstr(problems.rows[0].text, why));
    assert_null(strstr(problems.rows[0].text, "hunter"));
    assert_true(problems.rows[0].place.line > 0);
    config_destroy(&config);
}

static void is_taken(const char *nats)
{
    struct config config;

    parse(nats, &config);
    assert_true(wall_config_check(&config, &problems));
    config_destroy(&config);
}

static void a_view_of_its_own_is_taken(void **state)
{
    (void)state;
    is_taken("      view: {user: view, password: hunter1}\n"
             "      observe: {user: observe, password: hunter1}\n"
             "      operator: {sys: {creds_file: sys.creds}, app: {nkey_env: APP}}\n");
    is_taken(""); /* no login at all */
    is_taken("      view: {creds_file: a.creds}\n      observe: {creds_env: a.creds}\n");
}

static void a_view_that_is_a_stronger_login_is_refused(void **state)
{
    (void)state;
    is_refused("      view: {user: op, password: hunter1}\n"
               "      observe: {user: op, password_env: OTHER}\n",
               "region rg1: view is the same login as observe of rg1");
    is_refused("      view: {creds_file: sys.creds}\n"
               "      operator: {sys: {creds_file: sys.creds}}\n",
               "view is the same login as operator.sys of rg1");
    is_refused("      view: {nkey_command: vault}\n"
               "      operator: {app: {nkey_command: vault}}\n",
               "view is the same login as operator.app of rg1");
    is_refused("      view: {token_env: T}\n      observe: {token_env: T}\n",
               "view is the same login as observe of rg1");
    is_refused("      view: {user: watcher, password: hunter1}\n",
               "region rg1: view is the same login as observe of rg2");
}

static void a_link_to_the_same_file_deceives_nobody(void **state)
{
    char folder[] = "/tmp/farshore-test-XXXXXX";
    char real[64];
    char alias[64];
    char nats[512];

    (void)state;
    assert_non_null(mkdtemp(folder));
    (void)snprintf(real, sizeof(real), "%s/sys.creds", folder);
    (void)snprintf(alias, sizeof(alias), "%s/view.creds", folder);
    fclose(fopen(real, "w"));
    assert_int_equal(symlink(real, alias), 0);
    (void)snprintf(nats, sizeof(nats),
                   "      view: {creds_file: %s}\n      operator: {sys: {creds_file: %s}}\n", alias,
                   real);
    is_refused(nats, "operator.sys");
    unlink(alias);
    unlink(real);
    rmdir(folder);
}

/* members: of a context's file; app: the operator's login. */
static void is_refused_as_context(const char *members, const char *app)
{
    char path[] = "/tmp/farshore-test-XXXXXX.json";
    char text[512];
    struct config config;
    int fd = mkstemps(path, 5);
    FILE *file = fdopen(fd, "w");

    fprintf(file, "{\"url\": \"nats://192.0.2.1:4222\", %s}", members);
    fclose(file);
    (void)snprintf(text, sizeof(text),
                   "version: 1\nregions:\n  - {name: rg1, role: primary, nats: {context: x,\n"
                   "     operator: {app: {%s}}}}\n",
                   app);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    struct config_region *regions = config.regions.rows;
    regions[0].nats.context = path;
    assert_false(wall_config_check(&config, &problems));
    assert_non_null(strstr(problems.rows[0].text, "context is the same login as operator.app"));
    config_destroy(&config);
    unlink(path);
}

static void a_context_that_is_the_operator_is_refused(void **state)
{
    (void)state;
    is_refused_as_context("\"user\": \"op\", \"password\": \"hunter6\"",
                          "user: op, password: hunter6");
    is_refused_as_context("\"token\": \"hunter7\"", "token: hunter7");
}

static void nothing_but_view_is_left(void **state)
{
    struct config config;
    struct strbuf shown;

    (void)state;
    parse("      view: {user: view, password: hunter1}\n"
          "      observe: {user: observe, password: hunter2}\n"
          "      operator: {sys: {token: hunter3}, app: {creds_command: hunter4}}\n",
          &config);
    const struct config_region *regions = config.regions.rows;
    const char *inline_text = config_first_login(&regions[0].nats.observe)->password.text;
    const char *command = config_first_login(&regions[0].nats.operator_login.app)->creds.text;
    wall_config_strip(&config);
    assert_int_equal(inline_text[0], '\0'); /* its memory lives as long as the configuration */
    assert_int_equal(command[0], '\0');
    assert_int_equal(regions[0].nats.observe.count, 0);
    assert_int_equal(regions[0].nats.operator_login.place.line, 0);
    assert_int_equal(regions[1].nats.observe.count, 0);
    strbuf_init(&shown, alloc_heap());
    config_show(&config, &shown);
    assert_non_null(strstr(shown.text, "view:"));
    assert_non_null(strstr(shown.text, "on_call: \"ana, ext. 4711\""));
    assert_null(strstr(shown.text, "observe"));
    assert_null(strstr(shown.text, "operator"));
    assert_null(strstr(shown.text, "KEY"));
    assert_null(strstr(shown.text, "PROGRAM"));
    strbuf_destroy(&shown);
    config_destroy(&config);
}

static void every_login_of_a_list_and_every_context_is_compared(void **state)
{
    (void)state;
    sample_write("sys.creds", CREDS(JWT, "\n"));
    sample_write("nats/context/embedded.json", "{\"nkey\": \"data:;base64," SEED_BASE64 "\"}");
    sample_write("nats/context/url.json", "{\"url\": \"nats://op:hunter8@h\"}");
    is_taken("      view: {context: url}\n      observe: [{context: embedded}, {token_env: T}]\n");
    is_refused(
        "      view: {token_env: T}\n      operator: {app: [{token_env: U}, {token_env: T}]}\n",
        "\"farshore setup users\" prints one");
    is_refused("      view: {context: gone}\n      observe: {context: gone}\n", "observe");
    is_refused("      view: {user: op, password_env: P}\n      observe: {context: url}\n",
               "observe");
    is_refused("      view: {context: embedded}\n      operator: {sys: {creds_file: sys.creds}}\n",
               "operator.sys");
    is_refused("      view: {token_env: T}\n      operator: {sys: {anonymous: true}}\n",
               "region rg2: view is the same login as operator.sys of rg1");
}

static void users_of_an_auth_callout_may_share_its_sentinel(void **state)
{
    (void)state;
    is_taken("      view: {creds_file: s.creds, user: wall, password_env: P}\n"
             "      observe: {creds_file: s.creds, token_env: T}\n");
    is_refused("      view: {creds_file: s.creds, token_env: T}\n"
               "      observe: {creds_file: s.creds, token_env: T}\n",
               "observe");
    is_refused("      view: {creds_file: s.creds, token_env: T}\n"
               "      observe: {creds_file: s.creds}\n",
               "observe");
}

static void the_shared_section_is_stripped_but_for_its_view(void **state)
{
    static const char text[] =
        "version: 1\n"
        "nats: {view: {token: looks}, observe: [{token: one}, {context: two}],\n"
        "       operator: {sys: {token: three}}}\n"
        "regions: [{name: a, role: primary, nats: {urls: [nats://a], observe: {token: own}}}]\n";
    struct config config;
    struct strbuf shown;

    (void)state;
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    const struct config_region *regions = config.regions.rows;
    const struct config_login *shared = config.nats.observe.rows;
    const char *texts[] = {shared[0].token.text, shared[1].context,
                           config.nats.operator_login.sys.token.text};
    wall_config_strip(&config);
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_string_equal(texts[i], "");
    }
    assert_string_equal(regions[0].nats.view.token.text, "looks");
    strbuf_init(&shown, alloc_heap());
    config_show(&config, &shown);
    assert_null(strstr(shown.text, "observe"));
    assert_null(strstr(shown.text, "operator"));
    strbuf_destroy(&shown);
    config_destroy(&config);
}

static void the_kubernetes_operator_is_refused_as_view_and_stripped(void **state)
{
    static const char text[] =
        "version: 1\n"
        "regions: [{name: a, role: primary, nats: {urls: [nats://a]}}]\n"
        "kubernetes: {clusters: [{region: a, context: x, operate_context: x}]}\n";
    struct config config;
    (void)state;
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    struct config_kube_cluster *cluster = config.kubernetes.clusters.rows;
    assert_false(wall_config_check(&config, &problems));
    assert_non_null(strstr(problems.rows[0].text, "also its operate_context"));
    cluster->operate_context = "y";
    assert_true(wall_config_check(&config, &problems));
    wall_config_strip(&config);
    assert_null(cluster->operate_context);
    assert_string_equal(cluster->context, "x");
    config_destroy(&config);
}

static void the_secrets_of_webhooks_are_wiped(void **state)
{
    static const char text[] =
        "version: 1\n"
        "regions: [{name: a, role: primary, nats: {urls: [nats://a]}}]\n"
        "notifications: {webhooks: [{name: a, type: pagerduty, url: 'http://127.0.0.1:1/a',\n"
        "  routing_key_command: b, headers: [{name: X, value: c}]}]}\n";
    struct config config;
    (void)state;
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    const struct config_webhook *webhook = config.notifications.webhooks.rows;
    const struct config_webhook_header *header = webhook->headers.rows;
    const char *texts[] = {webhook->url.text, webhook->routing_key.text, header->value.text};
    wall_config_strip(&config);
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_string_equal(texts[i], "");
    }
    assert_int_equal(config.notifications.webhooks.count, 0);
    config_destroy(&config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_view_of_its_own_is_taken),
        cmocka_unit_test(a_view_that_is_a_stronger_login_is_refused),
        cmocka_unit_test(a_link_to_the_same_file_deceives_nobody),
        cmocka_unit_test(a_context_that_is_the_operator_is_refused),
        cmocka_unit_test(nothing_but_view_is_left),
        cmocka_unit_test(every_login_of_a_list_and_every_context_is_compared),
        cmocka_unit_test(users_of_an_auth_callout_may_share_its_sentinel),
        cmocka_unit_test(the_shared_section_is_stripped_but_for_its_view),
        cmocka_unit_test(the_kubernetes_operator_is_refused_as_view_and_stripped),
        cmocka_unit_test(the_secrets_of_webhooks_are_wiped),
    };

    return cmocka_run_group_tests_name("app_wall_config", tests, sample_begin, sample_end);
}

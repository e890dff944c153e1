/*
 * test_nats_context.c - the fields of a nats CLI context, and that its secrets stay hidden.
 */
#include "farshore/net/nats_context.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cjson/cJSON.h>

#include "support/cmocka_all.h"
#include "support/net/sample_login.h"

#define SECRET "hunter2"

static size_t frees, secrets_freed;

static void free_looked_at(void *block)
{
    if (block != NULL) {
        frees++;
        if (memmem(block, malloc_usable_size(block), SECRET, strlen(SECRET)) != NULL) {
            secrets_freed++;
        }
        free(block);
    }
}

static void write_context(char *path, size_t path_bytes, const char *text)
{
    (void)snprintf(path, path_bytes, "%s/context-XXXXXX.json", P_tmpdir);
    int fd = mkstemps(path, 5);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
}

static void the_parsed_file_is_overwritten_before_it_is_freed(void **state)
{
    char path[256];
    struct nats_context context;
    cJSON_Hooks hooks = {.malloc_fn = malloc, .free_fn = free_looked_at};
    (void)state;
    write_context(path, sizeof(path),
                  "{\"url\": \"nats://a:" SECRET "@h:1, nats://b:" SECRET "@h:2\", \"user\": \"u\","
                  " \"password\": \"" SECRET "\", \"token\": \"" SECRET "\","
                  " \"more\": {\"deep\": [\"" SECRET "\"]}}");
    cJSON_InitHooks(&hooks);
    assert_int_equal(nats_context_read(&context, path, NULL), ST_OK);
    cJSON_InitHooks(NULL);
    (void)unlink(path);
    assert_true(frees > 0);
    assert_int_equal(secrets_freed, 0);
    assert_string_equal(context.login.password, SECRET);
    assert_string_equal(context.urls[1], "nats://b:" SECRET "@h:2");
    nats_context_destroy(&context);
}

/* nats.c takes a URL's login before the one that it is given. */
static void a_login_in_a_url_goes_with_the_contexts(void **state)
{
    char path[256];
    struct nats_context context;
    (void)state;
    write_context(path, sizeof(path),
                  "{\"url\": \"nats://a:p@ss/" SECRET "@h:1, tls://h:2, b@h:3\"}");
    assert_int_equal(nats_context_read(&context, path, NULL), ST_OK);
    (void)unlink(path);
    assert_string_equal(context.login.password, "p@ss/" SECRET);
    assert_true(nats_context_has_url_login(&context));
    nats_context_drop_url_logins(&context);
    assert_false(nats_context_has_url_login(&context));
    assert_string_equal(context.urls[0], "nats://h:1");
    assert_null(
        memmem(context.urls[0], malloc_usable_size(context.urls[0]), SECRET, strlen(SECRET)));
    assert_string_equal(context.urls[1], "tls://h:2");
    assert_string_equal(context.urls[2], "h:3");
    nats_context_destroy(&context);
}

static enum fs_status read_fields(struct nats_context *out, const char *fields, struct err *err)
{
    char text[2048];
    (void)snprintf(text, sizeof(text), "{%s}", fields);
    sample_write("nats/context/c.json", text);
    return nats_context_read(out, "c", err);
}

static void has_password(const char *fields, const char *password)
{
    struct nats_context context;
    assert_int_equal(read_fields(&context, fields, NULL), ST_OK);
    assert_string_equal(context.login.password, password);
    assert_null(strchr(context.urls[context.url_count - 1], '@'));
    nats_context_destroy(&context);
}

static void passwords_are_resolved_as_by_the_cli(void **state)
{
    (void)state;
    setenv("PW", "from env", 1);
    sample_write("pw", "\xef\xbb\xbf"
                       "from file\r\n");
    has_password("\"password\": \"env://PW\"", "from env");
    has_password("\"password\": \"file://~/pw\"", "from file");
    has_password("\"password\": \"data:;base64,cHcK\"", "pw");
    has_password("\"password\": \"x://$PW~\"", "x://$PW~");
    has_password("\"url\": \"nats://u:a$PW%24%zz@h:1,u:a$PW%24%zz@h:2\"", "a$PW$%zz");
    setenv("PW", "braces", 1);
    has_password("\"url\": \"nats://u:${PW}@h\", \"user\": \"x\", \"password\": \"y\"", "braces");
}

static void has_key(const char *fields)
{
    struct nats_context context;
    char key[NATS_USER_KEY_BYTES];
    assert_int_equal(read_fields(&context, fields, NULL), ST_OK);
    assert_int_equal(nats_login_check_keys(&context.login, 0, key, NULL), ST_OK);
    assert_string_equal(key, PUBLIC);
    nats_context_destroy(&context);
}

static void keys_come_from_every_supported_source(void **state)
{
    (void)state;
    setenv("CREDS", CREDS(JWT, "\n"), 1);
    sample_write("user.creds", CREDS(JWT, "\n"));
    has_key("\"nkey\": \"data:;base64," SEED_BASE64 "\"");
    has_key("\"creds\": \"env://CREDS\"");
    has_key("\"creds\": \"file://$HOME/user.creds\"");
    has_key("\"creds\": \"~/user.creds\"");
    has_key("\"user_jwt\": \"" JWT "\", \"user_seed\": \"data:;base64," SEED_BASE64 "\"");
    has_key("\"user_jwt\": \"~/user.creds\", \"user_seed\": \"" SEED "\"");
}

static void is_refused(const char *fields, enum fs_status status, const char *part)
{
    struct nats_context context;
    struct err err = {0};
    assert_int_equal(read_fields(&context, fields, &err), status);
    if (strstr(err.text, part) == NULL || strstr(err.text, SECRET) != NULL ||
        strstr(err.text, SEED) != NULL) {
        fail_msg("%s", err.text);
    }
}

static void an_unusable_field_is_named_but_not_quoted(void **state)
{
    (void)state;
    is_refused("\"creds\": \"nsc://" SECRET "\"", ST_UNSUPPORTED, "\"creds\": nsc://");
    is_refused("\"password\": \"op://" SECRET "\"", ST_UNSUPPORTED, "\"password\": op://");
    is_refused("\"nkey\": \"vault://" SECRET "\"", ST_UNSUPPORTED, "\"nkey\"");
    is_refused("\"creds\": \"data:," SECRET "\"", ST_UNSUPPORTED, "\"creds\"");
    is_refused("\"key\": \"data:;base64," SECRET "\"", ST_UNSUPPORTED, "\"key\"");
    is_refused("\"creds\": \"data:;base64,!" SECRET "\"", ST_INVALID, "base64");
    is_refused("\"socks_proxy\": \"u:" SECRET "@h\"", ST_UNSUPPORTED, "socks_proxy");
    is_refused("\"url\": \"nats://u:" SECRET ",x@h:1\"", ST_INVALID, "%2C");
    is_refused("\"url\": \"wss://u:" SECRET "@h\"", ST_INVALID, "WebSocket");
    is_refused("\"token\": \"env://" SEED "\"", ST_AGAIN, "is not set");
    is_refused("\"token\": \"file://none\"", ST_IO, "none: No such file");
    is_refused("\"token\": [\"" SECRET "\"]", ST_INVALID, "must be a string");
    is_refused("\"tls_first\": \"true\"", ST_INVALID, "true or false");
    is_refused("\n\"token\": \"" SECRET "\"\n\"user\": 1", ST_INVALID, "JSON object (line 3)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_parsed_file_is_overwritten_before_it_is_freed),
        cmocka_unit_test(a_login_in_a_url_goes_with_the_contexts),
        cmocka_unit_test(passwords_are_resolved_as_by_the_cli),
        cmocka_unit_test(keys_come_from_every_supported_source),
        cmocka_unit_test(an_unusable_field_is_named_but_not_quoted),
    };
    return cmocka_run_group_tests_name("nats_context", tests, sample_begin, sample_end);
}

/*
 * test_provider.c - one provider by words from standard input, for provider.py: a JSON object a line, and one back.
 *
 *   {"do":"types"}                         what each provider of the table can do
 *   {"do":"open","type","url","zone","key_name","key","secret","ca_file","peers":[],"switches":[]}
 *   {"do":"read","wanted":[["api.example.org.","A"]]}
 *   {"do":"swap","changes":[{"before":SET,"after":SET}],"note":""}     "print", "doubt" and "access" the same
 *   {"do":"settle","change":""} | {"do":"snapshot"}
 *
 * SET is as "read" tells it, so that what a provider needs passes through text as it does in a journal.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cjson/cJSON.h>

#include "farshore/base/assert.h"
#include "farshore/providers/arc_setup.h"
#include "farshore/providers/provider.h"
#include "providers/provider_impl.h"

#define MOST 64 /* changes of a swap, and values of a set */

struct test {
    struct provider *provider;
    cJSON *arc; /* has the texts of its arc_setup */
    char *key, *secret;
};

static const char *text_of(const cJSON *object, const char *name)
{
    return cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, name));
}

static enum fs_status fetch(void *context, struct strbuf *out, struct err *err)
{
    (void)err;
    strbuf_put(out, context);
    return ST_OK;
}

static struct provider_secret secret_of(char **kept, const char *text)
{
    free(*kept);
    *kept = text == NULL ? NULL : strdup(text);
    return (struct provider_secret){text == NULL ? NULL : fetch, *kept};
}

static cJSON *do_types(void)
{
    cJSON *out = cJSON_CreateObject();
    cJSON *types = cJSON_AddArrayToObject(out, "types");
    for (size_t i = 0; provider_traits_at(i) != NULL; i++) {
        const struct provider_traits *traits = provider_traits_at(i);
        cJSON *type = cJSON_CreateObject();
        (void)cJSON_AddStringToObject(type, "type", traits->type);
        (void)cJSON_AddBoolToObject(type, "is_compared", traits->cas == CAS_ATOMIC);
        (void)cJSON_AddBoolToObject(type, "is_told", traits->settling != SETTLE_OBSERVE);
        (void)cJSON_AddBoolToObject(type, "is_atomic", traits->is_atomic);
        (void)cJSON_AddNumberToObject(type, "pause_s", (double)traits->pause_ns / 1e9);
        (void)cJSON_AddNumberToObject(type, "least_ttl_s", (double)traits->least_ttl_s);
        (void)cJSON_AddItemToArray(types, type);
    }
    return out;
}

static size_t texts_of(const cJSON *words, const char *name, const char *out[MOST])
{
    size_t count = 0;
    const cJSON *each = NULL;
    cJSON_ArrayForEach(each, cJSON_GetObjectItem(words, name))
    {
        FS_ASSERT(count < MOST);
        out[count++] = cJSON_GetStringValue(each);
    }
    return count;
}

/* "endpoints":[{"url","aws_region"}],"controls":[{"region","arn"}],"targets":[{"name","type","region","values"}] */
static const struct arc_setup *arc_of(struct test *test, const cJSON *words)
{
    static struct arc_endpoint endpoints[MOST];
    static struct arc_control controls[MOST];
    static struct arc_target targets[MOST];
    static const char *values[MOST][MOST];
    static struct arc_setup setup;
    const cJSON *each = NULL;
    setup = (struct arc_setup){.endpoints = endpoints, .controls = controls, .targets = targets};
    cJSON_Delete(test->arc);
    test->arc = cJSON_Duplicate(words, true);
    cJSON_ArrayForEach(each, cJSON_GetObjectItem(test->arc, "endpoints"))
    {
        endpoints[setup.endpoint_count++] =
            (struct arc_endpoint){text_of(each, "url"), text_of(each, "aws_region")};
    }
    cJSON_ArrayForEach(each, cJSON_GetObjectItem(test->arc, "controls"))
    {
        controls[setup.control_count++] =
            (struct arc_control){text_of(each, "region"), text_of(each, "arn")};
    }
    cJSON_ArrayForEach(each, cJSON_GetObjectItem(test->arc, "targets"))
    {
        size_t at = setup.target_count++;
        targets[at] = (struct arc_target){text_of(each, "name"), text_of(each, "type"),
                                          text_of(each, "region"), values[at],
                                          texts_of(each, "values", values[at])};
    }
    return setup.endpoint_count > 0 ? &setup : NULL;
}

static enum fs_status do_open(struct test *test, const cJSON *words, struct err *err)
{
    const char *command[MOST];
    const cJSON *timeout_ms = cJSON_GetObjectItem(words, "timeout_ms");
    const char *peers[MOST];
    const char *switches[MOST];
    const struct provider_options options = {
        .name = "main",
        .type = text_of(words, "type"),
        .url = text_of(words, "url"),
        .zone = text_of(words, "zone"),
        .key_name = text_of(words, "key_name"),
        .ca_file = text_of(words, "ca_file"),
        .command = command,
        .command_count = texts_of(words, "command", command),
        .timeout_ns = timeout_ms != NULL ? (int64_t)timeout_ms->valueint * 1000000 : 0,
        .arc = arc_of(test, words),
        .peers = peers,
        .peer_count = texts_of(words, "peers", peers),
        .switches = switches,
        .switch_count = texts_of(words, "switches", switches),
        .key = secret_of(&test->key, text_of(words, "key")),
        .secret = secret_of(&test->secret, text_of(words, "secret"))};
    provider_close(test->provider);
    test->provider = NULL;
    return provider_open(&test->provider, &options, err);
}

static void add_text(cJSON *out, const char *name, const char *text)
{
    if (text != NULL) {
        (void)cJSON_AddStringToObject(out, name, text);
    }
}

static cJSON *tell_set(const struct record_set *set)
{
    cJSON *out = cJSON_CreateObject();
    add_text(out, "name", set->name);
    add_text(out, "type", set->type);
    (void)cJSON_AddNumberToObject(out, "ttl_s", (double)set->ttl_s);
    cJSON *values = cJSON_AddArrayToObject(out, "values");
    for (size_t i = 0; i < set->value_count; i++) {
        (void)cJSON_AddItemToArray(values, cJSON_CreateString(set->values[i]));
    }
    add_text(out, "note", set->note);
    add_text(out, "how", set->how);
    (void)cJSON_AddBoolToObject(out, "is_flattened", set->is_flattened);
    add_text(out, "detail", set->detail);
    add_text(out, "status", set->status);
    (void)cJSON_AddBoolToObject(out, "is_proxied", set->is_proxied);
    (void)cJSON_AddBoolToObject(out, "is_private", set->is_private);
    return out;
}

static enum fs_status do_read(struct test *test, const cJSON *words, cJSON *out, struct err *err)
{
    struct record_set wanted[MOST] = {0};
    struct provider_sets sets = {0};
    size_t count = 0;
    const cJSON *each = NULL;
    cJSON_ArrayForEach(each, cJSON_GetObjectItem(words, "wanted"))
    {
        FS_ASSERT(count < MOST);
        wanted[count].name = cJSON_GetStringValue(cJSON_GetArrayItem(each, 0));
        wanted[count++].type = cJSON_GetStringValue(cJSON_GetArrayItem(each, 1));
    }
    enum fs_status status = provider_read(test->provider, wanted, count, &sets, err);
    if (status == ST_OK) {
        cJSON *told = cJSON_AddArrayToObject(out, "sets");
        for (size_t i = 0; i < sets.count; i++) {
            (void)cJSON_AddItemToArray(told, tell_set(&sets.sets[i]));
        }
        provider_sets_free(&sets);
    }
    return status;
}

static struct record_set hear_set(const cJSON *words, const char **values)
{
    struct record_set set = {.name = text_of(words, "name"),
                             .type = text_of(words, "type"),
                             .ttl_s =
                                 (int64_t)cJSON_GetNumberValue(cJSON_GetObjectItem(words, "ttl_s")),
                             .values = values,
                             .note = text_of(words, "note"),
                             .how = text_of(words, "how"),
                             .detail = text_of(words, "detail"),
                             .status = text_of(words, "status"),
                             .is_proxied = cJSON_IsTrue(cJSON_GetObjectItem(words, "is_proxied"))};
    const cJSON *each = NULL;
    cJSON_ArrayForEach(each, cJSON_GetObjectItem(words, "values"))
    {
        FS_ASSERT(set.value_count < MOST);
        values[set.value_count++] = cJSON_GetStringValue(each);
    }
    return set;
}

static enum fs_status do_doubt(struct test *test, const struct record_change *changes, size_t count,
                               cJSON *out)
{
    struct record_warning doubts[MOST];
    provider_warning(test->provider, changes, count, doubts);
    cJSON *told = cJSON_AddArrayToObject(out, "doubts");
    for (size_t i = 0; i < count; i++) {
        cJSON *doubt = cJSON_CreateObject();
        (void)cJSON_AddBoolToObject(doubt, "is_unwell", doubts[i].is_unwell);
        add_text(doubt, "text", doubts[i].text);
        if (doubts[i].answering != DNS_PAIR_NONE) {
            add_text(doubt, "answering", name_of(&names_dns_answering, doubts[i].answering));
        }
        (void)cJSON_AddItemToArray(told, doubt);
    }
    return ST_OK;
}

static enum fs_status do_swap(struct test *test, const cJSON *words, cJSON *out, struct err *err)
{
    static const char *const outcomes[] = {"OK", "STALE", "REFUSED", "UNKNOWN"};
    static const char *values[2 * MOST][MOST];
    struct record_change changes[MOST];
    struct provider_reply reply = {0};
    const char *note = text_of(words, "note");
    size_t count = 0;
    const cJSON *each = NULL;
    cJSON_ArrayForEach(each, cJSON_GetObjectItem(words, "changes"))
    {
        FS_ASSERT(count < MOST);
        changes[count].before = hear_set(cJSON_GetObjectItem(each, "before"), values[2 * count]);
        changes[count].after = hear_set(cJSON_GetObjectItem(each, "after"), values[2 * count + 1]);
        count++;
    }
    if (strcmp(text_of(words, "do"), "doubt") == 0) {
        return do_doubt(test, changes, count, out);
    }
    if (strcmp(text_of(words, "do"), "access") == 0) {
        static const char *const results[] = {"NOT_CHECKED", "GRANTED", "DENIED"};
        char text[ERR_TEXT_BYTES] = "";
        add_text(out, "access",
                 results[provider_check_access(test->provider, changes, count, text)]);
        add_text(out, "text", text);
        return ST_OK;
    }
    if (strcmp(text_of(words, "do"), "print") == 0) {
        struct strbuf text;
        strbuf_init(&text, alloc_heap());
        enum fs_status status = provider_print(test->provider, changes, count, note, &text, err);
        add_text(out, "text", text.text);
        strbuf_destroy(&text);
        return status;
    }
    enum fs_status status = provider_write(test->provider, changes, count, note, &reply, err);
    if (status == ST_OK) {
        add_text(out, "outcome", outcomes[reply.outcome]);
        add_text(out, "change", reply.change);
        add_text(out, "request", reply.request);
        add_text(out, "text", reply.text);
        (void)cJSON_AddBoolToObject(out, "is_unsent", reply.is_unsent);
        (void)cJSON_AddNumberToObject(out, "retry_s", (double)reply.retry_ns / 1e9);
    }
    return status;
}

static enum fs_status do_snapshot(struct test *test, cJSON *out, struct err *err)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    enum fs_status status = provider_snapshot(test->provider, &text, err);
    add_text(out, "text", text.text);
    strbuf_destroy(&text);
    return status;
}

static cJSON *obey(struct test *test, const cJSON *words)
{
    struct err err = {0};
    enum fs_status status = ST_INVALID;
    const char *word = text_of(words, "do");
    if (strcmp(word, "types") == 0) {
        return do_types();
    }
    cJSON *out = cJSON_CreateObject();
    if (strcmp(word, "open") == 0) {
        status = do_open(test, words, &err);
    } else if (strcmp(word, "read") == 0) {
        status = do_read(test, words, out, &err);
    } else if (strcmp(word, "snapshot") == 0) {
        status = do_snapshot(test, out, &err);
    } else if (strcmp(word, "settle") == 0) {
        status = provider_settle(test->provider, text_of(words, "change"), &err);
    } else {
        status = do_swap(test, words, out, &err);
    }
    (void)cJSON_AddNumberToObject(out, "status", (double)status);
    add_text(out, "err", err.text);
    return out;
}

int main(void)
{
    static char line[1 << 20];
    struct test test = {0};
    while (fgets(line, sizeof(line), stdin) != NULL) {
        cJSON *words = cJSON_Parse(line);
        FS_ASSERT(words != NULL);
        cJSON *answer = obey(&test, words);
        char *text = cJSON_PrintUnformatted(answer);
        (void)printf("%s\n", text);
        (void)fflush(stdout);
        cJSON_free(text);
        cJSON_Delete(answer);
        cJSON_Delete(words);
    }
    provider_close(test.provider);
    cJSON_Delete(test.arc);
    free(test.key);
    free(test.secret);
    return 0;
}

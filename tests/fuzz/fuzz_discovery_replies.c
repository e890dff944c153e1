/*
 * fuzz_discovery_replies.c - any lines as the servers' replies to discovery: no crash, no leak, and the
 * configuration that is written from them is valid and has the regions that were found.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "discovery/discovery_decode.h"
#include "discovery/discovery_domains.h"
#include "farshore/base/assert.h"
#include "farshore/config/config.h"
#include "farshore/discovery/discovery.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_written(struct discovery *found)
{
    struct config config;
    struct strbuf text;
    found->login_count = 2;
    found->logins[0].source.context = "sys";
    found->logins[0].can_monitor = true;
    found->logins[1].source.context = "app";
    if (found->account_count > 0) {
        found->logins[1].account = found->accounts[0].id;
    }
    for (size_t i = 0; i < (found->is_by_domain ? found->region_count : 1); i++) {
        (void)discovery_add_url(&found->regions[i].urls, "nats://192.0.2.1:4222");
    }
    for (size_t i = 0; found->is_by_domain && i < found->region_count; i++) {
        found->logins[i] = (struct discovery_login){
            .source.context = "sys", .can_monitor = true, .server_id = "id", .jetstream = i + 1};
        found->login_count = i + 1;
    }
    discovery_assign_roles(found);
    discovery_assign_logins(found);
    strbuf_init(&text, alloc_heap());
    discovery_put_yaml(found, &text);
    FS_ASSERT(discovery_parse(&text, &config) == ST_OK);
    FS_ASSERT(config.regions.count ==
              (found->is_by_domain && found->region_count > 2 ? 2 : found->region_count));
    discovery_put_summary(found, &text);
    discovery_put_region_warnings(found, &text);
    discovery_put_account_warnings(found, &text);
    config_destroy(&config);
    strbuf_destroy(&text);
}

static void choose_topology(struct discovery *found, const char *text, size_t size)
{
    for (size_t at = 0, length; at < size; at += length + 1) {
        struct jsz_reply reply;
        const char *end = memchr(text + at, '\n', size - at);
        length = end != NULL ? (size_t)(end - text) - at : size - at;
        (void)jsz_decode_reply(json_span(text + at, length), &reply);
        discovery_take_own_varz(found, &reply);
    }
    discovery_choose_topology(found);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct discovery *found = calloc(1, sizeof(*found));
    FS_ASSERT(found != NULL);
    choose_topology(found, (const char *)data, size);
    for (size_t at = 0; at < size;) {
        const char *line = (const char *)data + at;
        const char *end = memchr(line, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - line) : size - at;
        (void)config_ask_is_varz(line, length, found->system_account);
        config_ask_take_varz(found, line, length);
        config_ask_take_jsz(found, line, length);
        at += length + 1;
    }
    if (found->region_count > 0) {
        check_written(found);
    }
    discovery_free(found);
    return 0;
}

/*
 * fuzz_config.c - any bytes as a configuration: no crash, no leak, bounded messages; and what is
 * accepted is shown as a text that is accepted again and shows the same.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text_file.h"
#include "farshore/config/config.h"
#include "farshore/config/config_edit.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *lookup(const char *name)
{
    static const char *const values[] = {"rg1", "2s", "h:1, tls://i", "", "true", "a${B}\n"};
    size_t index = (size_t)(name[0] - 'A');
    return index < sizeof(values) / sizeof(values[0]) ? values[index] : NULL;
}

static void edit(const uint8_t *data, size_t size)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put_bytes(&text, (const char *)data, size);
    if (text_file_decode(&text, NULL) == ST_OK) {
        (void)config_edit_set(&text, "/nats", "view", "{\n  anonymous: true}", NULL);
        (void)config_edit_set(&text, "/regions/0", "nats", "{}", NULL);
    }
    strbuf_destroy(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct config_problems problems;
    struct config config;
    struct strbuf shown;
    strbuf_init(&shown, alloc_heap());
    enum fs_status status = config_parse_env((const char *)data, size, lookup, &config, &problems);
    FS_ASSERT((status == ST_OK) == (problems.errors == 0));
    if (status == ST_OK) {
        config_show(&config, &shown);
        struct config again;
        FS_ASSERT(config_parse_env(shown.text, shown.length, lookup, &again, &problems) == ST_OK);
        struct strbuf shown_again;
        strbuf_init(&shown_again, alloc_heap());
        config_show(&again, &shown_again);
        FS_ASSERT(strcmp(shown.text, shown_again.text) == 0);
        strbuf_destroy(&shown_again);
        config_destroy(&again);
    }
    config_destroy(&config);
    strbuf_destroy(&shown);
    edit(data, size);
    return 0;
}

/*
 * fuzz_providers_aws.c - AWS profile files, credential replies in JSON and XML, and a helper's stderr.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/redact.h"
#include "farshore/base/text.h"
#include "providers/route53/aws_credentials.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void parse_reply(const struct strbuf *text, bool is_xml)
{
    struct provider_credentials out = {0};
    struct err err = {0};
    provider_credentials_wipe(&out);
    enum fs_status status = is_xml ? aws_parse_sts(text->text, text->length, "token", &out, &err)
                                   : aws_parse_json(text->text, text->length, false, &out, &err);
    if (status == ST_OK) {
        FS_ASSERT(out.key_id.length > 0 && out.secret.length > 0 && out.expires_ns >= 0);
        FS_ASSERT(strcspn(out.token.text, "\r\n") == out.token.length);
        FS_ASSERT(aws_refresh_time(1, out.expires_ns) > 0);
    }
    provider_credentials_wipe(&out);
}

static void parse_profile(const char *text, bool is_config)
{
    struct aws_section section;
    struct strbuf words;
    strbuf_init(&words, alloc_heap());
    if (aws_section_parse(&section, text, "dr", is_config, NULL) == ST_OK) {
        int count = aws_split_words(&words, section.values[SETTING_PROCESS].text);
        size_t at = 0;
        for (int i = 0; i < count; i++) {
            at += strlen(words.text + at) + 1;
        }
        FS_ASSERT(count < 0 || at == words.length);
    }
    aws_section_end(&section);
    strbuf_destroy(&words);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char quote[REDACT_BYTES];
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put_bytes(&text, (const char *)data, size);
    parse_reply(&text, false);
    parse_reply(&text, true);
    parse_profile(text.text, false);
    parse_profile(text.text, true);
    redact_text(quote, text.text, text.length, (const char *const[]){"hunter2", NULL});
    FS_ASSERT(text_is_clean(quote, strlen(quote)));
    strbuf_destroy(&text);
    return 0;
}

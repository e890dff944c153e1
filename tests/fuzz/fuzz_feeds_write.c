/*
 * fuzz_feeds_write.c - answers to a write probe and to its queries, and complaints about permissions.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_routes.h"
#include "farshore/net/nats_client.h"
#include "feeds/probe/write_decode.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_answer(const struct write_answer *answer)
{
    FS_ASSERT(text_is_clean(answer->stream, strlen(answer->stream)));
    FS_ASSERT(text_is_clean(answer->text, strlen(answer->text)));
    FS_ASSERT(answer->result != WRITE_STORED || (answer->stream[0] != '\0' && answer->code == 0));
    FS_ASSERT(answer->result != WRITE_TAKEN || answer->code != 0);
    FS_ASSERT(answer->result != WRITE_TIMEOUT && answer->result != WRITE_DENIED);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct write_answer answer;
    struct nats_error error = {0};
    write_decode((const char *)data, size, 0, &answer);
    check_answer(&answer);
    FS_ASSERT(answer.result != WRITE_NO_RESPONDERS);
    write_decode((const char *)data, size, size > 0 ? data[0] + 400 : 503, &answer);
    check_answer(&answer);
    FS_ASSERT(answer.result != WRITE_STORED && answer.result != WRITE_TAKEN);
    write_decode_info((const char *)data, size, 0, &answer);
    FS_ASSERT(answer.result != WRITE_TAKEN || text_is_clean(answer.stream, strlen(answer.stream)));
    struct write_listing listing;
    write_decode_listing((const char *)data, size, &listing);
    FS_ASSERT(!listing.is_empty || listing.first[0] == '\0');
    struct write_usage usage;
    write_decode_usage((const char *)data, size, &usage);
    /* Only a stated limit or a missing tier makes an account full. */
    FS_ASSERT(!usage.is_full[0][0] || json_has(json_span((const char *)data, size), "limits") ||
              json_has(json_span((const char *)data, size), "tiers"));
    struct account_routes routes;
    account_routes_read(json_span((const char *)data, size), &routes);
    FS_ASSERT(!account_routes_take(&routes, "orders.new") || routes.patterns[0] != '\0');
    if (size > 0) {
        memcpy(error.text, data, size < sizeof(error.text) ? size : sizeof(error.text) - 1);
    }
    nats_error_parse(&error, "_INBOX.x");
    FS_ASSERT(strstr(error.text, error.denied_subject) != NULL);
    return 0;
}

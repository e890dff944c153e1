/*
 * fuzz_gate_replies.c - any bytes as the JSZ replies that the gate reads, one on each line.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/gate/gate_replies.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct gate_replies replies;
    gate_replies_begin(&replies, "east", "east-1");
    for (size_t at = 0; at < size;) {
        const char *line = (const char *)data + at;
        const char *end = memchr(line, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - line) : size - at;
        gate_replies_take(&replies, line, length);
        at += length + 1;
    }
    gate_replies_settle(&replies);
    (void)gate_records_list(&replies.records, gate_record_account(NULL, &replies.records, NULL),
                            replaced_entry_of("SHOP", "ORDERS", "east"));
    bool has_news = gate_replies_count_others(&replies) > 0;
    FS_ASSERT(has_news || !gate_replies_are_complete(&replies, true));
    FS_ASSERT(has_news || !gate_replies_have_majority(&replies));
    gate_replies_end(&replies);
    return 0;
}

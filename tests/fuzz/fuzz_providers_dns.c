/*
 * fuzz_providers_dns.c - whatever comes in place of a signed answer: it is not believed, and its records are clean lines.
 */
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "providers/rfc2136/tsig.h"
#include "providers/zone_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tsig tsig;
    struct wire_reader in;
    struct wire_record record;
    struct strbuf line;
    uint16_t error = 0;
    FS_ASSERT(tsig_begin(&tsig, &(struct tsig_settings){"farshore-test", NULL},
                         "bm9ib2R5IGhhcyBpdA==", NULL) == ST_OK);
    FS_ASSERT(tsig_verify(&tsig, data, size, 1798056811, &error) != TSIG_FINE);
    FS_ASSERT(tsig_verify(&tsig, data, size, 1798056811, &error) != TSIG_FINE);
    tsig_end(&tsig);
    strbuf_init(&line, alloc_heap());
    if (wire_begin(&in, data, size)) {
        while (wire_next(&in, &record)) {
            strbuf_reset(&line);
            zone_text_put(&line, &in, &record);
            FS_ASSERT(line.length > 0 && line.text[line.length - 1] == '\n');
            FS_ASSERT(text_is_clean(line.text, line.length - 1));
        }
    }
    strbuf_destroy(&line);
    return 0;
}

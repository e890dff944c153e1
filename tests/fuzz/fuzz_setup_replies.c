/*
 * fuzz_setup_replies.c - any bytes as the replies that `farshore setup` reads.
 *
 * How:   each line is taken as JSZ, ACCOUNTZ, VARZ, $JS.API.INFO and STREAM.LIST. The report and the advice must
 *        have no control character but the line feed.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/setup/setup_advice.h"
#include "farshore/setup/setup_extra.h"
#include "farshore/setup/setup_fit.h"
#include "farshore/setup/setup_nack.h"
#include "farshore/setup/setup_tail.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct setup_state state = {
        .facts = {.primary = "east", .standby = "west", .lock_region = "west"},
        .wants_mirrors = true,
        .wants_tails = true};
    struct setup_account *first = setup_account_of(&state.facts, "APP");
    struct strbuf out;
    FS_ASSERT(first != NULL);
    first->has_login = first->is_first = true;
    ready_facts_begin(&state.facts.inventory, alloc_heap());
    setup_take_jsz(&state.facts, (const char *)data, size);
    for (size_t at = 0; at < size;) {
        const char *line = (const char *)data + at;
        const char *end = memchr(line, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - line) : size - at;
        setup_take_accountz(&state.facts, line, length);
        if (json_has(json_span(line, length), "limits")) {
            setup_take_info(&state.facts, &state.facts.accounts[0], json_span(line, length));
        }
        (void)setup_take_page(&state.facts, &state.facts.accounts[0], json_span(line, length));
        at += length + 1;
    }
    setup_facts_settle(&state.facts);
    strbuf_init(&out, alloc_heap());
    FS_ASSERT(setup_mirrors_find(&state.facts, &(struct config_list){0}, &state.mirrors));
    FS_ASSERT(setup_tails_find(&state.facts, &state.mirrors, &state.tails));
    state.own[OWN_STATE].state = OWN_MISSING;
    (void)setup_fit(&state, NULL);
    setup_report(&state, &out);
    setup_report_next(&state, NULL, &out);
    setup_advise_users(&(struct config){0}, &state.facts, &out);
    setup_nack_put(&(struct setup_nack){.state = &state, .has_existing = true}, &out);
    (void)setup_extra_put("west", json_span((const char *)data, size), &out, NULL);
    for (size_t i = 0; i < out.length; i++) {
        FS_ASSERT((unsigned char)out.text[i] >= ' ' || out.text[i] == '\n');
    }
    strbuf_destroy(&out);
    setup_mirrors_end(&state.tails);
    setup_mirrors_end(&state.mirrors);
    setup_facts_end(&state.facts);
    return 0;
}

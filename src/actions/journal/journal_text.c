/*
 * journal_text.c - strings of a journal: requests exactly as sent, all others cleaned.
 *
 * Why:   json_token_text() cleans what it reads for display, but a request that is compared or
 *        resent must keep its bytes.
 */
#include "journal_text.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"

struct block {
    struct block *next;
    char text[];
};

static char *block_new(size_t bytes, void **blocks)
{
    struct block *block = malloc(sizeof(*block) + bytes);
    if (block == NULL) {
        return NULL;
    }
    block->next = *blocks;
    *blocks = block;
    return block->text;
}

void journal_texts_free(void *blocks)
{
    for (struct block *block = blocks; block != NULL;) {
        struct block *next = block->next;
        free(block);
        block = next;
    }
}

const char *journal_keep(const char *text, size_t length, void **blocks)
{
    char *copy = block_new(length + 1, blocks);
    if (copy != NULL) {
        memcpy(copy, text, length);
        copy[length] = '\0';
    }
    return copy;
}

const char *journal_token(struct json_reader *in, bool is_raw, void **blocks)
{
    char *text = block_new(in->token_length + 1, blocks);
    if (text == NULL) {
        in->has_failed = true;
        return NULL;
    }
    size_t length = json_token_exact(in, text);
    if (is_raw || text_is_clean(text, length)) {
        return text;
    }
    size_t room = 4 * length + 1; /* a byte may become \xNN */
    char *clean = block_new(room, blocks);
    if (clean == NULL) {
        in->has_failed = true;
        return NULL;
    }
    (void)text_clean(clean, room, text, length);
    return clean;
}

const char *journal_text(struct json_reader *in, bool is_raw, void **blocks)
{
    enum json_token token = json_next(in);
    if (token != JSON_STRING) {
        (void)json_skip_rest(in, token);
        return NULL;
    }
    return journal_token(in, is_raw, blocks);
}

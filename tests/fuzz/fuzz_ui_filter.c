/*
 * fuzz_ui_filter.c - a filter and a row's texts, one a line. A filter matches if each of its words
 * does, and a word and its negation never agree.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "ui/view/filter.h"

#define TEXTS 5
#define WORD_BYTES 512

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(char *filter, const struct filter_row *row)
{
    bool is_match = filter_matches(filter, row);
    bool do_words_match = true;

    for (char *word; (word = strsep(&filter, " ")) != NULL;) {
        char negated[WORD_BYTES + 2] = "!";
        size_t length = strlen(word);
        bool does_word_match = filter_matches(word, row);
        do_words_match = do_words_match && does_word_match;
        if (length > 0 && length <= WORD_BYTES && word[0] != '!') {
            memcpy(negated + 1, word, length + 1);
            if (filter_matches(negated, row) == does_word_match) {
                abort();
            }
        }
    }
    if (is_match != do_words_match) {
        abort();
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *all = strndup(size > 0 ? (const char *)data : "", size);
    char *rest = all;
    char *texts[TEXTS] = {NULL};

    /* Each text has a block of its own, so that ASan finds a read beyond its end. */
    for (size_t i = 0; i < TEXTS && rest != NULL; i++) {
        texts[i] = strdup(strsep(&rest, "\n"));
    }
    if (texts[0] != NULL) {
        check(texts[0], &(struct filter_row){texts[1], texts[2], texts[3], {texts[4]}});
    }
    for (size_t i = 0; i < TEXTS; i++) {
        free(texts[i]);
    }
    free(all);
    return 0;
}

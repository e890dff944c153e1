/*
 * sentence_fit.c - fit a sentence into a line by shortening its long names.
 *
 * How:   any word that is wider than NAME_COLS_LEAST counts as a name.
 * See:   tests/unit/ui/advice/test_incident_line.c
 */
#include "sentence_fit.h"

#include <string.h>

#include "farshore/base/text.h"

#define NAME_COLS_LEAST 20

/* Returns the longest word's offset, and writes it without its punctuation. */
static size_t find_longest_word(const char *text, char word[SEGMENT_BYTES])
{
    size_t found = 0, longest = 0;

    for (size_t at = 0; text[at] != '\0'; at += strspn(text + at, " ")) {
        size_t length = strcspn(text + at, " ");
        size_t bare = length > 0 && strchr(":,;", text[at + length - 1]) ? length - 1 : length;
        if (bare > longest) {
            found = at;
            longest = bare;
        }
        at += length;
    }
    text_copy(word, longest + 1, text + found);
    return found;
}

void sentence_fit(const struct area *area, char text[SEGMENT_BYTES], int cols)
{
    bool is_ascii = area->grid->is_ascii;
    char fitted[SEGMENT_BYTES], word[SEGMENT_BYTES], name[NAME_FIT_BYTES];
    char next[SEGMENT_BYTES + NAME_FIT_BYTES];
    int width = grid_text_cols(text, is_ascii);

    text_copy(fitted, sizeof(fitted), text);
    while (width > cols) {
        size_t at = find_longest_word(fitted, word);
        int wanted = grid_text_cols(word, is_ascii) - (width - cols);
        (void)name_in_cols(area, word, NULL, wanted > NAME_COLS_LEAST ? wanted : NAME_COLS_LEAST,
                           name);
        text_copy(next, at + 1, fitted);
        size_t used = strlen(next);
        text_copy(next + used, sizeof(next) - used, name);
        used = strlen(next);
        text_copy(next + used, sizeof(next) - used, fitted + at + strlen(word));
        int narrower = grid_text_cols(next, is_ascii);
        if (narrower >= width) {
            return;
        }
        text_copy(fitted, sizeof(fitted), next);
        width = narrower;
    }
    text_copy(text, SEGMENT_BYTES, fitted);
}

/*
 * advice_words.h - advice as the console shows it: with its keys and commands in place of the shell's.
 */
#ifndef FARSHORE_UI_PRIVATE_ADVICE_WORDS_H
#define FARSHORE_UI_PRIVATE_ADVICE_WORDS_H

#include <stddef.h>

/*
 * Copy a text, and turn each "`farshore plan nudge`" into ":nudge". A command that the console lacks stays.
 *
 * verb, key  the commands of this verb become this key instead, such as "[n]"; both may be NULL.
 * Returns    whether the key was put in.
 */
bool advice_for_console(const char *text, const char *verb, const char *key, char *out,
                        size_t out_bytes);

#endif

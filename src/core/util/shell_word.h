/*
 * shell_word.h - for printed commands in which strbuf_put_shell()'s quotes would not be enough: a
 * line that may be cut off, or a list that the shell splits again.
 */
#ifndef FARSHORE_CORE_SHELL_WORD_H
#define FARSHORE_CORE_SHELL_WORD_H

#include <string.h>

/* Does a shell leave the word alone, and does no command take it for an option? */
static inline bool shell_word_is_plain(const char *word)
{
    for (const char *at = word; *at != '\0'; at++) {
        if ((*at < 'a' || *at > 'z') && (*at < 'A' || *at > 'Z') && (*at < '0' || *at > '9') &&
            strchr("-_.:", *at) == NULL) {
            return false;
        }
    }
    return word[0] != '\0' && word[0] != '-';
}

#endif

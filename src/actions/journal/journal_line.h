/*
 * journal_line.h - the line format, hash chain and member tables that journal writer and reader
 * share.
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_LINE_H
#define FARSHORE_ACTIONS_JOURNAL_LINE_H

#include <stddef.h>

#include "farshore/actions/journal_state.h"

#define JOURNAL_FORMAT 1
#define JOURNAL_CHAIN_START "0000000000000000000000000000000000000000000000000000000000000000"

/* Each line ends with the seal `,"chain":"HASH"}`. */
#define JOURNAL_SEAL ",\"chain\":\""
#define JOURNAL_SEAL_BYTES (sizeof(JOURNAL_SEAL) - 1 + JOURNAL_HASH_BYTES - 1 + 2)

/* SHA-256 over the chain so far (its 64 digits) and a line's bytes up to its seal. */
bool journal_hash(const char *before, const char *line, size_t length,
                  char out[JOURNAL_HASH_BYTES]);

/* Does the line end in the chain's next hash? Then chain becomes that hash. */
bool journal_check_seal(char chain[JOURNAL_HASH_BYTES], const char *line, size_t length);

/* A string member of a struct: its JSON key and its offset. */
struct journal_member {
    const char *name;
    size_t offset;
    bool is_raw; /* read back byte for byte; otherwise cleaned for display */
};
extern const struct journal_member journal_head_members[];
extern const size_t journal_head_member_count;
extern const struct journal_member journal_step_members[];
extern const size_t journal_step_member_count;

#endif

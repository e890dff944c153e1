/*
 * journal_line.c - lines of a journal: their chain, and which texts of a run and its steps they hold.
 *
 * See:   docs/develop/stored-formats.md "Journal"
 */
#include "journal_line.h"

#include <string.h>

#include <openssl/evp.h>

#include "farshore/base/array.h"
#include "farshore/base/hex.h"

static const char *const outcomes[] = {"OK", "REFUSED", "UNKNOWN"};
const struct name_table names_outcome = {outcomes, 3};
static const char *const step_states[] = {"NOT STARTED", "UNSURE", "DONE"};
const struct name_table names_step_state = {step_states, 3};

#define HEAD(name, member) {name, offsetof(struct journal_head, member), false}
#define STEP(member, is_raw) {#member, offsetof(struct plan_step, member), is_raw}

const struct journal_member journal_head_members[] = {
    HEAD("run", run),
    HEAD("verb", verb),
    HEAD("from", from),
    HEAD("to", to),
    HEAD("hash", hash),
    HEAD("sentence", sentence),
    HEAD("reason", reason),
    HEAD("death", death),
    HEAD("operator", operator_),
    HEAD("host", host),
    HEAD("cluster", cluster),
    HEAD("copy", copy),
    HEAD("planned_outcome", outcome),
    HEAD("planned_counts", outcome_counts),
    {"accepted", offsetof(struct journal_head, accepted), true},
    {"risks", offsetof(struct journal_head, risks), true},
};
const size_t journal_head_member_count = ARRAY_COUNT(journal_head_members);

const struct journal_member journal_step_members[] = {
    STEP(id, false),          STEP(title, false),         STEP(account, false),
    STEP(stream, false),      STEP(consumer, false),      STEP(region, false),
    STEP(subject, true),      STEP(body, true),           STEP(expect, false),
    STEP(undo, false),        STEP(undo_subject, true),   STEP(undo_body, true),
    STEP(account_key, false), STEP(expect_region, false), STEP(link_to, false),
};
const size_t journal_step_member_count = ARRAY_COUNT(journal_step_members);

bool journal_hash(const char *before, const char *line, size_t length, char out[JOURNAL_HASH_BYTES])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int count = 0;
    EVP_MD_CTX *hash = EVP_MD_CTX_new();
    bool is_good = hash != NULL && EVP_DigestInit_ex(hash, EVP_sha256(), NULL) == 1 &&
                   EVP_DigestUpdate(hash, before, strlen(before)) == 1 &&
                   EVP_DigestUpdate(hash, line, length) == 1 &&
                   EVP_DigestFinal_ex(hash, digest, &count) == 1;
    EVP_MD_CTX_free(hash);
    hex_print(out, digest, is_good ? count : 0);
    return is_good;
}

bool journal_check_seal(char chain[JOURNAL_HASH_BYTES], const char *line, size_t length)
{
    char hash[JOURNAL_HASH_BYTES];
    if (length < JOURNAL_SEAL_BYTES) {
        return false;
    }
    const char *seal = line + length - JOURNAL_SEAL_BYTES;
    const char *digits = seal + sizeof(JOURNAL_SEAL) - 1;
    if (memcmp(seal, JOURNAL_SEAL, sizeof(JOURNAL_SEAL) - 1) != 0 ||
        !journal_hash(chain, line, length - JOURNAL_SEAL_BYTES, hash) ||
        memcmp(digits, hash, JOURNAL_HASH_BYTES - 1) != 0 || line[length - 1] != '}') {
        return false;
    }
    memcpy(chain, hash, sizeof(hash));
    return true;
}

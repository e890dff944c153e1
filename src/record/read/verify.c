/*
 * verify.c - is a recording what its recorder wrote?
 *
 * How:   each frame's hash must match its index entry and the next frame's head. Its lines must be
 *        valid and agree with the entry.
 * Rules: a torn tail, and losses that the recorder itself noted, are not damage.
 * See:   docs/develop/stored-formats.md "Recording"; tests/unit/record/read/test_damage.c
 */
#include "farshore/record/verify.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/file.h"
#include "farshore/base/hex.h"
#include "recording_impl.h"

#define CHUNK_BYTES ENTRY_MOST_BYTES
#define ZERO_SHA256 "0000000000000000000000000000000000000000000000000000000000000000"

struct check {
    struct recording *recording;
    struct recording_report *report;
    char prev_sha256[SHA256_TEXT_BYTES]; /* of the frame before; "" unknown */
    uint64_t prev_number;
    char named_sha256[SHA256_TEXT_BYTES]; /* prev_sha256 in the current head */
    uint64_t named_number;
    bool has_head;
    bool is_quick; /* hashes and heads alone */
};

static enum fs_status hash_frame(const struct recording *recording,
                                 const struct recording_frame *frame, EVP_MD_CTX *hash,
                                 char out[SHA256_TEXT_BYTES])
{
    char *chunk = recording->entry_text;
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int length = 0;
    EVP_DigestInit_ex(hash, EVP_sha256(), NULL);
    for (int64_t at = 0; at < frame->bytes;) {
        int64_t left = frame->bytes - at;
        size_t count = left < CHUNK_BYTES ? (size_t)left : CHUNK_BYTES;
        if (!file_read_at(recording->file.fd, frame->offset + at, chunk, count)) {
            return ST_IO;
        }
        EVP_DigestUpdate(hash, chunk, count);
        at += (int64_t)count;
    }
    if (EVP_DigestFinal_ex(hash, digest, &length) != 1) {
        return ST_UNSUPPORTED;
    }
    hex_print(out, digest, length);
    return ST_OK;
}

static bool take_head(void *context, const struct recording_head *head)
{
    struct check *check = context;
    check->has_head = true;
    check->named_number = head->number;
    (void)snprintf(check->named_sha256, sizeof(check->named_sha256), "%.64s", head->prev_sha256);
    return true;
}

static bool take_lost(void *context, uint64_t events)
{
    struct check *check = context;
    check->report->lost_events += events;
    return true;
}

/* Does the frame name the hash of the one before? */
static void check_chain(struct check *check, uint64_t number)
{
    const char *expected = number == 0                        ? ZERO_SHA256
                           : number == check->prev_number + 1 ? check->prev_sha256
                                                              : "";
    if (expected[0] != '\0' && strcmp(expected, check->named_sha256) != 0) {
        check->report->chain_breaks++;
        problems_add(&check->recording->problems, "the hash chain is broken before frame %llu",
                     (unsigned long long)number);
    }
}

/* Are the frame's bytes those that its entry was written for? */
static void check_hash(struct check *check, const struct slot *slot, const char *sha256)
{
    if (strcmp(slot->sha256, sha256) != 0) {
        check->report->chain_breaks++;
        problems_add(&check->recording->problems,
                     "frame %llu does not match the hash in its index entry",
                     (unsigned long long)slot->frame.number);
    }
}

/* Does the entry say what the frame's lines say? */
static void check_entry(struct check *check, const struct slot *slot)
{
    const struct frame_reader *reader = &check->recording->cursor.reader;
    const struct recording_frame *frame = &slot->frame;
    const struct recording_head *head = &reader->head;
    bool is_same = check->named_number == frame->number &&
                   frame->has_snapshot == head->has_snapshot &&
                   frame->first_seq == head->first_seq && frame->first_mono_ns == head->mono_ns &&
                   frame->first_at_ns == head->at_ns && frame->last_seq == reader->last_seq;
    bool is_same_end = frame->events == reader->events &&
                       frame->last_mono_ns == reader->last_mono_ns &&
                       frame->last_at_ns == reader->last_at_ns;
    if (!is_same || (!is_same_end && reader->unknown_lines == 0)) {
        check->report->chain_breaks++;
        problems_add(&check->recording->problems,
                     "the index entry of frame %llu does not match its content",
                     (unsigned long long)frame->number);
    }
}

/* Read the whole frame, or in quick mode only its head. */
static enum fs_status read_frame(struct check *check, size_t index)
{
    const struct recording_handler handler = {
        .context = check, .on_head = take_head, .on_lost = take_lost};
    struct recording *recording = check->recording;
    struct slot copy = recording->slots[index];
    if (!check->is_quick) {
        enum fs_status status = recording_read(recording, index, &handler, NULL);
        check->report->events += check->has_head ? recording->cursor.reader.events : 0;
        return status;
    }
    if (!slot_peek(recording, &copy)) {
        return ST_CORRUPT;
    }
    check->report->events += recording->slots[index].frame.events;
    (void)take_head(check, &recording->measurer.reader.head);
    return ST_OK;
}

static enum fs_status check_frame(struct check *check, size_t index, EVP_MD_CTX *hash,
                                  struct err *err)
{
    const struct slot *slot = &check->recording->slots[index];
    struct recording_report *report = check->report;
    char sha256[SHA256_TEXT_BYTES] = "";
    check->has_head = false;
    enum fs_status status = hash_frame(check->recording, &slot->frame, hash, sha256);
    if (status != ST_OK) {
        return err_set(err, status, "frame %llu cannot be read",
                       (unsigned long long)slot->frame.number);
    }
    status = read_frame(check, index);
    report->frames++;
    report->bad_frames += status == ST_CORRUPT ? 1 : 0;
    if (slot->has_entry) {
        check_hash(check, slot, sha256);
    }
    if (check->has_head) {
        check_chain(check, slot->frame.number);
    }
    if (slot->has_entry && status == ST_OK && !check->is_quick) {
        check_entry(check, slot);
    }
    if (!slot->frame.is_open && status == ST_OK) {
        memcpy(report->last_sha256, sha256, sizeof(report->last_sha256));
    }
    memcpy(check->prev_sha256, sha256, sizeof(check->prev_sha256));
    check->prev_number = slot->frame.number;
    return status == ST_CORRUPT ? ST_OK : status;
}

static uint64_t count_missing(const struct recording *recording)
{
    uint64_t missing = recording->slots[0].frame.number;
    for (size_t i = 1; i < recording->count; i++) {
        uint64_t before = recording->slots[i - 1].frame.number;
        uint64_t number = recording->slots[i].frame.number;
        missing += number > before ? number - before - 1 : 0;
    }
    return missing;
}

static void conclude(const struct recording *recording, struct recording_report *report)
{
    const struct slot *last = &recording->slots[recording->count - 1];
    bool is_open = last->frame.is_open;
    int64_t whole = is_open ? last->frame.offset + last->frame.bytes : recording->tail;
    report->bytes = (uint64_t)recording->size;
    report->torn_bytes = whole < recording->size ? (uint64_t)(recording->size - whole) : 0;
    report->missing_frames = count_missing(recording);
    report->first_at_ns = recording_first_at_ns(recording);
    report->last_at_ns = last->frame.last_at_ns;
    bool is_broken = report->bad_frames > 0 || report->missing_frames > 0 ||
                     report->chain_breaks > 0 || recording->damaged_bytes > 0;
    report->verdict = is_broken                           ? RECORDING_BROKEN
                      : is_open || report->torn_bytes > 0 ? RECORDING_TORN
                                                          : RECORDING_INTACT;
    size_t kept = recording->problems.count < RECORDING_PROBLEMS ? recording->problems.count
                                                                 : RECORDING_PROBLEMS;
    report->problems = recording->problems.count;
    memcpy(report->problem, recording->problems.text, kept * sizeof(report->problem[0]));
}

static enum fs_status verify(const char *path, bool is_quick, struct recording_report *report,
                             struct err *err)
{
    struct err reason = {.status = ST_OK};
    struct check check = {.report = report, .is_quick = is_quick};
    memset(report, 0, sizeof(*report));
    enum fs_status status = recording_open(path, &check.recording, &reason);
    if (status == ST_INVALID) {
        report->verdict = RECORDING_NONE;
        report->problems = 1;
        (void)snprintf(report->problem[0], sizeof(report->problem[0]), "%.150s", reason.text);
        return ST_OK;
    }
    if (status != ST_OK) {
        return err_set(err, status, "%s", reason.text);
    }
    EVP_MD_CTX *hash = EVP_MD_CTX_new();
    status = hash != NULL ? ST_OK : err_set(err, ST_NO_MEMORY, "no memory");
    for (size_t i = 0; i < check.recording->count && status == ST_OK; i++) {
        status = check_frame(&check, i, hash, err);
    }
    conclude(check.recording, report);
    EVP_MD_CTX_free(hash);
    recording_close(check.recording);
    return status;
}

enum fs_status recording_verify(const char *path, struct recording_report *report, struct err *err)
{
    return verify(path, false, report, err);
}

enum fs_status recording_verify_hashes(const char *path, struct recording_report *report,
                                       struct err *err)
{
    return verify(path, true, report, err);
}

/* The hash from the frame's index entry, else from the next frame's head; "" if neither has it. */
static const char *expected_hash(struct recording *recording, size_t index)
{
    const struct slot *slot = &recording->slots[index];
    if (slot->has_entry || index + 1 >= recording->count) {
        return slot->sha256;
    }
    struct slot next = recording->slots[index + 1];
    return slot_peek(recording, &next) && next.frame.number == slot->frame.number + 1
               ? recording->measurer.reader.head.prev_sha256
               : "";
}

bool recording_is_untouched(struct recording *recording, size_t index)
{
    char sha256[SHA256_TEXT_BYTES] = "";
    const char *expected = expected_hash(recording, index);
    EVP_MD_CTX *hash = expected[0] != '\0' ? EVP_MD_CTX_new() : NULL;
    bool is_known = hash != NULL &&
                    hash_frame(recording, &recording->slots[index].frame, hash, sha256) == ST_OK;
    EVP_MD_CTX_free(hash);
    return !is_known || strcmp(expected, sha256) == 0;
}

/*
 * step_ops.h - how each kind of step looks, is filled in and made: what the table in step.c holds.
 *
 * See: step.h
 */
#ifndef FARSHORE_ACTIONS_STEP_OPS_H
#define FARSHORE_ACTIONS_STEP_OPS_H

#include "step.h"

enum fs_status step_take_snapshot(struct stepping *stepping, struct api_reply *reply,
                                  struct err *err);
/* Make a stream of a mirror, give one its subjects, or another region: with the config that it has by now. */
enum fs_status step_promote(struct stepping *stepping, struct api_reply *reply, struct err *err);
/* The same for an origin's subjects. One that does not answer is taken to have what it had. */
enum fs_status step_move(struct stepping *stepping, struct api_reply *reply, struct err *err);
/* Right before a mirror is deleted: what its restore is to have; then that restore's request. */
enum fs_status step_keep_config(struct stepping *stepping, struct err *err);
enum fs_status step_fill_restore(struct stepping *stepping, struct strbuf *out, struct err *err);
enum fs_status step_delete(struct stepping *stepping, struct api_reply *reply, struct err *err);
enum fs_status step_restore(struct stepping *stepping, struct api_reply *reply, struct err *err);
enum fs_status step_fill_consumer(struct stepping *stepping, struct strbuf *out, struct err *err);
/* The same for one whose origin lives: behind what that has acknowledged by now. */
enum fs_status step_fill_moved(struct stepping *stepping, struct strbuf *out, struct err *err);
enum fs_status step_make_consumer(struct stepping *stepping, struct api_reply *reply,
                                  struct err *err);
/* One that read a mirror which was made again: where that step found it. */
enum fs_status step_fill_reader(struct stepping *stepping, struct strbuf *out, struct err *err);
#define STEP_STARTS "starts" /* the value that REMOVE leaves: each reader's next message */
/* The last message that a consumer is done with, by what CONSUMER.INFO or LIST tells of it. */
bool step_read_done(const char *info, size_t length, uint64_t *out);
/* Delete an origin that nothing misses, and make a mirror of it. */
enum fs_status step_remove(struct stepping *stepping, struct api_reply *reply, struct err *err);
/* Refuses where the successor has less than what its origin had when it was taken over. */
enum fs_status step_check_history(struct stepping *stepping, struct err *err);
/* Is what this STREAM.INFO tells of the mirror of heir? */
bool step_is_mirror_of(const char *info, size_t length, const char *heir);
/* Did nobody but its server write to the step's stream behind this message? count: how many that one wrote. */
enum step_truth step_is_untouched(struct stepping *stepping, uint64_t behind, uint64_t last,
                                  uint64_t *count);
enum fs_status step_mirror(struct stepping *stepping, struct api_reply *reply, struct err *err);
enum fs_status step_fill_mirror(struct stepping *stepping, struct strbuf *out, struct err *err);

/* The number that a copied message had, by its headers in base64; 0: they do not say. */
uint64_t step_source_of(const char *headers, size_t length);

/* Does the step's request restore with a subject that nobody writes to? */
bool step_is_restored_apart(const struct stepping *stepping);
/* Is what this STREAM.INFO tells of no mirror, with the subjects of the step's request and no others? */
bool step_has_subjects(const struct stepping *stepping, const char *info, size_t length);
/* Has the stream that this STREAM.INFO tells of a leader, and the subjects of the step's request? */
enum step_truth step_judge_info(struct stepping *stepping, const char *info, size_t length);
enum step_truth step_look_snapshot(struct stepping *stepping);
enum step_truth step_look_deleted(struct stepping *stepping);
enum step_truth step_look_copied(struct stepping *stepping);
enum step_truth step_look_subjects(struct stepping *stepping);
/* The same by the meta group's word alone. */
enum step_truth step_look_assigned(struct stepping *stepping);
enum step_truth step_look_promoted(struct stepping *stepping);
enum step_truth step_look_consumer(struct stepping *stepping);
enum step_truth step_look_owner(struct stepping *stepping);
enum step_truth step_look_drained(struct stepping *stepping);
enum step_truth step_look_removed(struct stepping *stepping);
enum step_truth step_look_mirrored(struct stepping *stepping);
enum step_truth step_look_followed(struct stepping *stepping);
/* Records of a DNS provider: have they their new values, at all of its servers? */
enum step_truth step_look_flipped(struct stepping *stepping);
enum fs_status step_flip(struct stepping *stepping, struct api_reply *reply, struct err *err);
enum step_truth step_look_quorum(struct stepping *stepping); /* of the meta group */

/* The `make` of RESCUE: asked for until servers take it. */
enum fs_status step_make_rescue(struct stepping *stepping, struct api_reply *reply,
                                struct err *err);

#endif

/*
 * upgrade_step.h - the next step in a mirror's replacement, from what the servers report now.
 *
 *   mirror     move copy   step
 *   outdated   none        create the copy
 *   outdated   complete    delete the mirror
 *   none       any         create the mirror
 *   current    any         delete the copy, once the mirror is complete
 *
 * The mirror of a queue that gets a copy has only the first two rows.
 *
 * Nothing else is stored, so any process can continue. Each state has a complete mirror, which a
 * failover promotes.
 */
#ifndef FARSHORE_SETUP_UPGRADE_STEP_H
#define FARSHORE_SETUP_UPGRADE_STEP_H

#include "farshore/core/formats/stream_info.h"
#include "farshore/setup/setup_upgrade.h"

enum upgrade_action {
    UPGRADE_DONE,
    UPGRADE_STOP, /* the streams must stay as they are */
    UPGRADE_WAIT,
    UPGRADE_CREATE,
    UPGRADE_ADD_REPLICAS, /* a kill has left the new stream with one */
    UPGRADE_DELETE,
};

/* The three streams; one that does not exist is zero. The origin was read last. */
struct upgrade_streams {
    struct stream_info mirror, copy, origin;
};

struct upgrade_step {
    enum upgrade_action action;
    bool is_of_copy; /* the action is for the move copy, and not for the mirror */
    const char *why; /* of STOP and WAIT; static */
};

/* Is a mirror with this config of the kind that the row wants? */
bool upgrade_is_current(const struct setup_upgrade *row, const struct stream_config *mirror);

struct upgrade_step upgrade_next_step(const struct setup_upgrade *row,
                                      const struct upgrade_streams *now);

/* Append the config of the new copy or mirror: that of the other one, with today's kind and the mark. */
enum fs_status upgrade_put_config(const struct setup_upgrade *row,
                                  const struct upgrade_streams *now, bool is_copy,
                                  struct strbuf *out, struct err *err);

/* The replies from which `now` borrows. Zero it before its first use. */
struct upgrade_reads {
    struct api_reply mirror, copy, origin;
    struct upgrade_streams now;
};

/* Read the three streams, and decide. A stream that does not respond makes the step WAIT. */
struct upgrade_step upgrade_query(struct api *api, const struct setup_upgrade *row,
                                  struct upgrade_reads *reads);
void upgrade_reads_end(struct upgrade_reads *reads);

#endif

/*
 * setup_origin.c - recognise the streams that a failover or a move has left.
 *
 * Why:   a failback or a demote gives these streams their mirrors back. A second mirror would take its
 *        name or its space, and the mirror of an old origin would look like protection.
 * Facts: within a super-cluster a promoted mirror has no record of its origin, so only the names link
 *        the two. Where they do not, every stream that may be the promoted mirror is left out.
 * See:   setup_origin.h; tests/unit/setup/test_setup.c
 */
#include "farshore/setup/setup_origin.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/plan/mirror_config.h"
#include "farshore/core/plan/plan_step.h"

#define REMEDY "\"farshore plan failback\" or \"demote\" protects it again"

static bool is_fenced(const struct ready_stream *stream)
{
    return stream->config != NULL && config_is_fenced(stream->config, strlen(stream->config));
}

/* The same accounts and regions, for the origins of the other region. */
static struct setup_direction reverse(const struct setup_direction *direction)
{
    return (struct setup_direction){.from_facts = direction->to_facts,
                                    .to_facts = direction->from_facts,
                                    .account = direction->twin,
                                    .twin = direction->account,
                                    .from = direction->to,
                                    .to = direction->from};
}

/* The stream of this name in `to`, unless it is a mirror. */
static const struct ready_stream *find_across(const struct setup_direction *direction,
                                              const char *name)
{
    const struct ready_stream *found =
        ready_find_stream(&direction->to_facts->inventory, direction->twin->key, name);
    return found != NULL && found->origin == NULL && text_equal(found->region, direction->to)
               ? found
               : NULL;
}

static const struct ready_stream *find_without_suffix(const struct setup_direction *direction,
                                                      const char *name)
{
    char shorter[SETUP_NAME_BYTES];
    size_t length = strlen(name), suffix = strlen(MIRROR_SUFFIX);
    if (length <= suffix || strcmp(name + length - suffix, MIRROR_SUFFIX) != 0) {
        return NULL;
    }
    (void)snprintf(shorter, sizeof(shorter), "%.*s", (int)(length - suffix), name);
    return find_across(direction, shorter);
}

/* The stream in `to` that has the name of this one's mirror or origin, but is no mirror. */
static const struct ready_stream *find_by_name(const struct setup_direction *direction,
                                               const char *name)
{
    char longer[SETUP_NAME_BYTES + sizeof(MIRROR_SUFFIX)];
    (void)snprintf(longer, sizeof(longer), "%s" MIRROR_SUFFIX, name);
    const struct ready_stream *found = find_across(direction, name);
    found = found != NULL ? found : find_without_suffix(direction, name);
    return found != NULL ? found : find_across(direction, longer);
}

/* ---- notes of promotions, across domains ---- */

static struct json_span notes_of(const struct setup_facts *facts,
                                 const struct setup_account *account)
{
    const struct ready_stream *notes =
        ready_find_stream(&facts->inventory, account->key, PAIR_NOTES);
    return json_span_text(notes != NULL ? notes->config : NULL);
}

/* The old origin in `to` that this stream was promoted in place of; NULL none. */
static const struct ready_stream *find_noted_origin(const struct setup_direction *direction,
                                                    const struct ready_stream *stream)
{
    struct promoted record;
    struct json_span note = pair_note_find(notes_of(direction->from_facts, direction->account),
                                           NOTE_PROMOTED, stream->name);
    return promoted_read_note(note, stream->created_ns, &record) ||
                   promoted_read(json_span_text(stream->config), &record)
               ? find_across(direction, record.origin)
               : NULL;
}

struct successor_search {
    const struct setup_direction *direction;
    const struct ready_stream *origin, *found;
};

static void take_note(void *context, const char *name, struct json_span note)
{
    struct successor_search *search = context;
    const struct ready_stream *stream = find_across(search->direction, name);
    struct promoted record;
    if (stream != NULL && promoted_read_note(note, stream->created_ns, &record) &&
        text_equal(record.origin, search->origin->name) &&
        search->origin->created_ns <= record.at_ns) {
        search->found = stream;
    }
}

/* The stream in `to` that was promoted in place of this one; NULL none. */
static const struct ready_stream *find_noted_successor(const struct setup_direction *direction,
                                                       const struct ready_stream *origin)
{
    struct successor_search search = {.direction = direction, .origin = origin};
    pair_notes_each(notes_of(direction->to_facts, direction->twin), NOTE_PROMOTED, take_note,
                    &search);
    return search.found;
}

/* ---- the evidence of runs ---- */

static bool has_mirror(const struct setup_direction *direction, const struct ready_stream *origin)
{
    for (size_t i = 0; i < direction->twin->stream_count; i++) {
        if (setup_is_mirror_in(&direction->twin->streams[i], origin->name,
                               direction->from_facts->domain)) {
            return true;
        }
    }
    return false;
}

void setup_direction_settle(struct setup_direction *direction)
{
    const struct setup_direction back = reverse(direction);
    direction->fenced = NULL;
    for (size_t i = 0; direction->twin != NULL && i < direction->twin->stream_count; i++) {
        const struct ready_stream *old = &direction->twin->streams[i];
        if (text_equal(old->region, direction->to) && old->origin == NULL && is_fenced(old) &&
            !has_mirror(&back, old) && find_by_name(&back, old->name) == NULL &&
            find_noted_successor(&back, old) == NULL) {
            direction->fenced = old;
        }
    }
}

bool setup_is_in_move(const struct setup_facts *facts, const struct ready_stream *stream)
{
    for (struct json_list moves = json_list(json_span_text(facts->moves), "");
         json_list_object(&moves);) {
        struct json_span move = json_get(moves.item, "move");
        if ((json_is_text(move, "account_key", stream->account) ||
             json_is_text(move, "account", stream->account)) &&
            (json_is_text(move, "stream", stream->name) ||
             json_is_text(move, "mirror", stream->name))) {
            return true;
        }
    }
    return false;
}

/* A failover that keeps names leaves the stream's former place in its mirror, or in a marker. */
static bool is_away_from_home(const struct setup_account *account,
                              const struct ready_stream *stream)
{
    for (size_t i = 0; i < account->stream_count; i++) {
        const struct ready_stream *other = &account->streams[i];
        if (text_equal(home_marker_origin(other->name), stream->name) ||
            (setup_is_mirror_of(other, stream->name) &&
             json_member(json_get(json_span_text(other->config), "metadata"), PLAN_HOME).text !=
                 NULL)) {
            return true;
        }
    }
    return false;
}

/* Two open streams with one name are an error that the caller reports: the mirror's name is taken. */
static const struct ready_stream *find_old_origin(const struct setup_direction *direction,
                                                  const struct ready_stream *stream)
{
    const struct ready_stream *old = find_by_name(direction, stream->name);
    if (old != NULL && is_fenced(old)) {
        return old;
    }
    old = find_noted_origin(direction, stream);
    old = old != NULL ? old : find_without_suffix(direction, stream->name);
    return old != NULL && strcmp(old->name, stream->name) != 0 ? old : NULL;
}

bool setup_is_in_failover(const struct setup_direction *direction,
                          const struct ready_stream *stream, char why[ERR_TEXT_BYTES])
{
    const struct ready_stream *old = find_old_origin(direction, stream);
    const struct ready_stream *successor = find_noted_successor(direction, stream);
    if (setup_is_in_move(direction->from_facts, stream) ||
        setup_is_in_move(direction->to_facts, stream)) {
        text_copy(why, ERR_TEXT_BYTES,
                  "in an unfinished move; \"farshore status\" names the verb that finishes it");
    } else if (is_away_from_home(direction->account, stream)) {
        (void)snprintf(why, ERR_TEXT_BYTES, "failed over, and has no copy in %.64s; " REMEDY,
                       direction->to);
    } else if (old != NULL) {
        (void)snprintf(why, ERR_TEXT_BYTES, "the promoted mirror of %.255s in %.64s; " REMEDY,
                       old->name, direction->to);
    } else if (successor != NULL && strcmp(successor->name, stream->name) != 0) {
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "the old origin of %.255s in %.64s; \"farshore plan demote\" makes it a "
                       "mirror",
                       successor->name, direction->to);
    } else if (direction->fenced != NULL) {
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "possibly the promoted mirror of %.255s, which is fenced in %.64s; demote "
                       "or delete that stream first",
                       direction->fenced->name, direction->to);
    } else {
        return false;
    }
    return true;
}

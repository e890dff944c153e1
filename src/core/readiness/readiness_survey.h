/*
 * readiness_survey.h - how much of a region the survey knows, for the files that hold the checks.
 */
#ifndef FARSHORE_CORE_READINESS_SURVEY_H
#define FARSHORE_CORE_READINESS_SURVEY_H

#include "readiness_impl.h"

/*
 * The survey of a region: false (raised to UNKNOWN and said) when nothing is known of it; true, but
 * raised and said, when only some of its servers listed their streams.
 */
bool ready_need_region(struct judge *judge, const char *region);
/* Servers of it that the model knows and the survey did not hear; first: one's name or NULL. */
uint32_t ready_silent_servers(const struct judge *judge, const char *region, const char **first);

/*
 * Peers of the meta group that nobody has heard with JetStream and no name places: they may be of
 * any region. 0 when there is a configured region of which no server is known: they are taken to be
 * that one's.
 */
int64_t ready_unheard_peers(const struct judge *judge);

/* Does the survey know this region wholly? Says nothing. */
bool ready_has_region(const struct judge *judge, const char *region);
/* Did any of its servers list its streams? Says nothing. */
bool ready_tells_anything(const struct judge *judge, const char *region);
/* A configured region of which not all streams are known; NULL: all are. */
const char *ready_unknown_region(const struct judge *judge);

#endif

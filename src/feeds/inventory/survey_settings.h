/*
 * survey_settings.h - decode the replies about settings and login services into facts. Private to feeds.
 */
#ifndef FARSHORE_SRC_FEEDS_SURVEY_SETTINGS_H
#define FARSHORE_SRC_FEEDS_SURVEY_SETTINGS_H

#include "farshore/core/guards/readiness_facts.h"
#include "farshore/core/util/json_decode.h"

#define SURVEY_ACCOUNTS_MOST 1024

/* What a request is about. Those up to TOPIC_CALLOUT need no earlier reply. */
enum survey_topic {
    TOPIC_VARZ,
    TOPIC_JSZ,
    TOPIC_ACCOUNTZ,
    TOPIC_CALLOUT,
    TOPIC_LOOKUP,
    TOPIC_RESOLVER,
};
#define SURVEY_TOPICS (TOPIC_RESOLVER + 1)

/* What the replies have shown so far. Zero it, and set facts, which owns the texts. */
struct survey_settings {
    struct ready_facts *facts;
    bool has_operator;
    size_t account_count;
    const char *accounts[SURVEY_ACCOUNTS_MOST]; /* the keys of all but the system account */
};

/* Take one reply, which may be any bytes. Returns whether a server of the region has answered. */
bool survey_decode_settings(struct survey_settings *found, enum survey_topic topic,
                            const char *region, struct json_span reply);

#endif

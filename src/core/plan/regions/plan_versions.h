/*
 * plan_versions.h - the features of each version of nats-server, and plans for servers that differ.
 */
#ifndef FARSHORE_CORE_PLAN_VERSIONS_H
#define FARSHORE_CORE_PLAN_VERSIONS_H

#include "core/plan/plan_impl.h"
#include "core/util/versions.h"

struct feature {
    const char *kind;   /* stored in journals: never change one */
    const char *member; /* a path in the config */
    const char *value;  /* NULL: any that is not a default */
    int64_t minor;      /* the first version that has it is 2.minor */
    bool is_of_consumer;
    const char *text;
};

/* The n-th feature of setting_rules.h, a stream's first. Two without a member follow, for what the API
 * level asks for beyond those. False after the last. */
bool plan_feature_at(size_t n, struct feature *out);

bool feature_is_used(const struct feature *feature, const char *config);

/* The surviving server with the lowest version. */
struct oldest_survivor {
    const struct server_row *server; /* NULL if no version is known */
    struct version version;
    bool has_unknown;
};

struct oldest_survivor plan_find_oldest(const struct model *model, uint32_t dead_region);

/* A dead origin's configs without the features that a surviving server would refuse. G57 names them. */
struct plan_raws plan_drop_features(const struct plan_ctx *ctx, struct plan_raws raws);

/* Give PLAN_STARTS_WHOLE to the steps that create a mirror where it could not be scaled up. */
void plan_avoid_scaling(struct plan_ctx *ctx);

#endif

/*
 * arc_check.c - validates the endpoints, routing controls and targets of a provider of type arc.
 *
 * Rules: the driver derives the controls' states from a record's values. So every record has a target for every control and for
 *        no other region, and no value belongs to two regions.
 * See:   include/farshore/providers/arc_setup.h; tests/unit/connect/test_dns_arc.c
 */
#include "arc.h"

#include <string.h>

#define LOWER_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"

static bool is_made_of(const char *text, const char *characters)
{
    return text[0] != '\0' && text[strspn(text, characters)] == '\0';
}

static bool is_endpoint(const char *url)
{
    size_t scheme = strncmp(url, "https://", 8) == 0 ? 8 : strncmp(url, "http://", 7) == 0 ? 7 : 0;
    return scheme > 0 && strcspn(url + scheme, "/") > 0 && strpbrk(url, "?#@% ") == NULL;
}

static bool is_control(const char *arn)
{
    return strlen(arn) < ARC_ARN_BYTES && strncmp(arn, "arn:", 4) == 0 &&
           strstr(arn, "/routingcontrol/") != NULL &&
           is_made_of(arn, LOWER_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ:./_-");
}

static enum fs_status check_endpoints(const char *provider, const struct arc_setup *setup,
                                      struct err *err)
{
    for (size_t i = 0; i < setup->endpoint_count; i++) {
        const struct arc_endpoint *endpoint = &setup->endpoints[i];
        if (!is_endpoint(endpoint->url)) {
            return err_set(err, ST_INVALID,
                           "provider %s: the `url` of endpoint %zu is not of the form "
                           "https://HOST/v1",
                           provider, i + 1);
        }
        if (!is_made_of(endpoint->aws_region, LOWER_DIGITS "-")) {
            return err_set(err, ST_INVALID,
                           "provider %s: the `aws_region` of endpoint %zu is not a name such as "
                           "us-west-2",
                           provider, i + 1);
        }
    }
    return ST_OK;
}

static enum fs_status check_controls(const char *provider, const struct arc_setup *setup,
                                     struct err *err)
{
    for (size_t i = 0; i < setup->control_count; i++) {
        const struct arc_control *control = &setup->controls[i];
        if (!is_control(control->arn)) {
            return err_set(err, ST_INVALID,
                           "provider %s: the `arn` for %s is not that of a routing control, "
                           "arn:…:controlpanel/ID/routingcontrol/ID",
                           provider, control->region);
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(setup->controls[k].region, control->region) == 0 ||
                strcmp(setup->controls[k].arn, control->arn) == 0) {
                return err_set(err, ST_INVALID,
                               "provider %s: routing controls %zu and %zu have the same `region` "
                               "or `arn`; each region needs one control of its own",
                               provider, k + 1, i + 1);
            }
        }
    }
    return ST_OK;
}

bool arc_has_value(const char *const *values, size_t count, const char *value)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(values[i], value) == 0) {
            return true;
        }
    }
    return false;
}

const struct arc_target *arc_find_target(const struct arc_setup *setup, const char *name,
                                         const char *type, const char *region)
{
    for (size_t i = 0; i < setup->target_count; i++) {
        const struct arc_target *target = &setup->targets[i];
        if (strcmp(target->name, name) == 0 && strcmp(target->type, type) == 0 &&
            strcmp(target->region, region) == 0) {
            return target;
        }
    }
    return NULL;
}

static enum fs_status check_target(const char *provider, const struct arc_setup *setup,
                                   const struct arc_target *target, struct err *err)
{
    bool has_control = false;
    for (size_t i = 0; i < setup->control_count; i++) {
        const char *region = setup->controls[i].region;
        const struct arc_target *other = arc_find_target(setup, target->name, target->type, region);
        if (other == NULL || other->value_count == 0) {
            return err_set(err, ST_INVALID,
                           "provider %s: %s has no target in %s, which has a routing control",
                           provider, target->name, region);
        }
        has_control = has_control || other == target;
        for (size_t k = 0; other != target && k < target->value_count; k++) {
            if (arc_has_value(other->values, other->value_count, target->values[k])) {
                return err_set(err, ST_INVALID,
                               "provider %s: %s has the target %s in both %s and %s; a value "
                               "must belong to one routing control",
                               provider, target->name, target->values[k], target->region, region);
            }
        }
    }
    return has_control ? ST_OK
                       : err_set(err, ST_INVALID,
                                 "provider %s: %s has a target in %s, which has no routing control",
                                 provider, target->name, target->region);
}

enum fs_status arc_check_setup(const char *provider, const struct arc_setup *setup, struct err *err)
{
    if (setup == NULL || setup->endpoint_count == 0) {
        return err_set(err, ST_INVALID,
                       "provider %s: arc needs `endpoints`: those of the cluster, each with `url` "
                       "and `aws_region`",
                       provider);
    }
    if (setup->control_count < 2 || setup->control_count > ARC_CONTROLS_MOST) {
        return err_set(err, ST_INVALID,
                       "provider %s: arc needs `routing_controls` for 2 to %d regions, each with "
                       "`region` and `arn`",
                       provider, ARC_CONTROLS_MOST);
    }
    TRY(check_endpoints(provider, setup, err));
    TRY(check_controls(provider, setup, err));
    for (size_t i = 0; i < setup->target_count; i++) {
        TRY(check_target(provider, setup, &setup->targets[i], err));
    }
    return ST_OK;
}

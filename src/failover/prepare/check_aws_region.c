/*
 * check_aws_region.c - see check_aws_region.h.
 *
 * How: the primary's `aws_region` decides. Without it, the name of an AWS region counts when it is in the primary's name, its tag
 *      or its DNS targets, such as a load balancer's host name.
 * See: tests/unit/failover/prepare/test_check_aws_region.c
 */
#include "check_aws_region.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/model/model.h"
#include "farshore/providers/provider.h"

/* If text starts with one of the words and a hyphen, returns their combined length; else 0. */
static size_t match_word(const char *text, const char *const *words, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        size_t length = strlen(words[i]);
        if (strncmp(text, words[i], length) == 0 && text[length] == '-') {
            return length + 1;
        }
    }
    return 0;
}

/* If text starts with an AWS region's name, returns that name's length; else 0. */
static size_t match_region(const char *text)
{
    static const char *const areas[] = {"us-gov", "us", "eu", "ap", "ca", "sa",
                                        "me",     "af", "il", "mx", "cn", "eusc-de"};
    static const char *const sides[] = {"east",      "west",      "north",
                                        "south",     "central",   "northeast",
                                        "northwest", "southeast", "southwest"};
    size_t area = match_word(text, areas, ARRAY_COUNT(areas));
    size_t side = area > 0 ? match_word(text + area, sides, ARRAY_COUNT(sides)) : 0;
    size_t digits = side > 0 ? strspn(text + area + side, "0123456789") : 0;
    return digits > 0 && digits <= 2 ? area + side + digits : 0;
}

static void take_hint(const char *text, const char *source, struct ready_control_plane *out)
{
    for (size_t i = 0; text != NULL && text[i] != '\0' && out->primary[0] == '\0'; i++) {
        size_t length = i == 0 || !isalnum((unsigned char)text[i - 1]) ? match_region(text + i) : 0;
        if (length > 0) {
            (void)snprintf(out->primary, sizeof(out->primary), "%.*s", (int)length, text + i);
            out->source = source;
        }
    }
}

static void take_target_hints(const struct config_record *record, const char *region,
                              struct ready_control_plane *out)
{
    const struct config_target *targets = record->targets.rows;
    for (size_t i = 0; i < record->targets.count; i++) {
        const char *const *values = targets[i].values.rows;
        for (size_t k = 0; text_equal(targets[i].region, region) && k < targets[i].values.count;
             k++) {
            take_hint(values[k], "its DNS targets", out);
        }
    }
}

static void locate(const struct config *config, const struct config_region *primary,
                   struct ready_control_plane *out)
{
    const struct config_record *records = config->dns.records.rows;
    if (text_equal(primary->aws_region, "none")) {
        text_copy(out->primary, sizeof(out->primary), "none");
    }
    if (primary->aws_region != NULL) {
        take_hint(primary->aws_region, "its `aws_region`", out);
        return; /* a value that is no AWS region stays unknown */
    }
    take_hint(primary->name, "its name", out);
    take_hint(primary->tag, "its tag", out);
    for (size_t i = 0; i < config->dns.records.count; i++) {
        take_target_hints(&records[i], primary->name, out);
    }
}

static bool has_records(const struct config *config, const struct config_provider *provider)
{
    const struct config_record *records = config->dns.records.rows;
    for (size_t i = 0; i < config->dns.records.count; i++) {
        if (text_equal(records[i].provider, provider->name)) {
            return true;
        }
    }
    return false;
}

void check_find_control_plane(const struct config *config, struct ready_control_plane *out)
{
    const struct config_region *regions = config->regions.rows;
    const struct config_provider *providers = config->dns.providers.rows;
    *out = (struct ready_control_plane){.provider = NULL};
    for (size_t i = 0; i < config->regions.count; i++) {
        if (regions[i].role == ROLE_PRIMARY) {
            locate(config, &regions[i], out);
        }
    }
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        const struct config_provider *provider = &providers[i];
        const struct provider_traits *traits = provider_traits_at(provider->type);
        if (traits->control_plane_region == NULL || !has_records(config, provider)) {
            continue;
        }
        const char *aws_region = traits->control_plane_region(provider->url, provider->aws_region);
        if (out->provider == NULL || strcmp(aws_region, out->primary) == 0) {
            out->provider = provider->name;
            out->aws_region = aws_region;
        }
    }
}

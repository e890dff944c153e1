/*
 * json_limit.c - distinguish JSON that is nested too deeply from JSON that is malformed.
 *
 * How:   the text is read a second time, so only call this after it was refused.
 * See:   tests/unit/core/plan/test_plan_config_file.c
 */
#include "farshore/core/util/json_limit.h"

static_assert(JSON_DEPTH == 64, "JSON_TOO_DEEP names the limit");

bool json_is_too_deep(struct json_span value)
{
    struct json_reader in = json_reader(value);
    return !json_skip(&in) && in.depth == JSON_DEPTH && in.at < in.length &&
           (in.text[in.at] == '{' || in.text[in.at] == '[');
}

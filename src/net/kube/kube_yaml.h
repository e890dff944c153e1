/*
 * kube_yaml.h - reads YAML as kubectl does: by converting it to JSON first.
 */
#ifndef FARSHORE_NET_KUBE_YAML_H
#define FARSHORE_NET_KUBE_YAML_H

#include "farshore/base/err.h"
#include "farshore/core/util/json_decode.h"

#define KUBE_YAML_MAX_BYTES ((size_t)16 << 20) /* also with its aliases expanded */

/*
 * Append the first document to an empty buffer as valid JSON; an empty document is null.
 *
 * Returns  ST_OK, ST_NO_MEMORY or ST_INVALID. err has the line, and none of the text.
 */
enum fs_status kube_yaml_to_json(const char *text, size_t length, struct strbuf *out,
                                 struct err *err);

/*
 * A member of a converted mapping, also through its merge key (<<). Of two with one name it is the
 * last. A member that is null counts as missing.
 */
struct json_span kube_yaml_member(struct json_span mapping, const char *name);

#endif

/*
 * config_json_schema.h - the keys of the configuration as a JSON Schema, for editors.
 */
#ifndef FARSHORE_CONFIG_CONFIG_JSON_SCHEMA_H
#define FARSHORE_CONFIG_CONFIG_JSON_SCHEMA_H

#include "farshore/base/strbuf.h"

/* Append the schema (draft 7), indented and ending with a line feed. Check out->has_failed. */
void config_put_json_schema(struct strbuf *out);

#endif

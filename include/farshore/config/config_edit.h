/*
 * config_edit.h - set one key in the text of a configuration, and leave the rest as it was written.
 */
#ifndef FARSHORE_CONFIG_CONFIG_EDIT_H
#define FARSHORE_CONFIG_CONFIG_EDIT_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

/* What `config init` writes beside the logins. These comments go when their login is replaced. */
#define CONFIG_NOTE_SYSTEM "# the system account"
#define CONFIG_NOTE_ACCOUNT "# account "
#define CONFIG_NOTE_FIRST "# farshore's buckets are in the first account: keep it first"

/*
 * Replace or add a key. The comments of the old value move above the key.
 *
 * text     UTF-8 YAML without a byte order mark; unchanged after a failure.
 * parent   the path of the key's mapping: "" for the top level, "/nats", "/regions/0".
 * value    in flow style. Its further lines are indented here.
 * Returns  ST_OK; ST_NO_MEMORY; ST_INVALID if the mapping is not written out at that path, or if the
 *          result is no YAML, as when an alias refers into the old value.
 */
enum fs_status config_edit_set(struct strbuf *text, const char *parent, const char *key,
                               const char *value, struct err *err);

#endif

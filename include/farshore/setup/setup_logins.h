/*
 * setup_logins.h - give farshore its own users, and each host a folder to install.
 *
 * The files go into a folder beside the configuration: farshore.d for farshore.yaml. The functions
 * block, and append what they did to `out`.
 *
 * Source  docs/start/setup.md
 */
#ifndef FARSHORE_SETUP_SETUP_LOGINS_H
#define FARSHORE_SETUP_SETUP_LOGINS_H

#include "farshore/base/file.h"
#include "farshore/config/config.h"
#include "farshore/setup/setup_facts.h"

void setup_name_root(const struct config *config, char root[FILE_PATH_BYTES]);

/* Create that folder. ST_REFUSED unless all regions share the logins of the top-level `nats` section. */
enum fs_status setup_make_root(const struct config *config, char root[FILE_PATH_BYTES],
                               struct err *err);

/* Find the gates' login in that folder; it borrows `path`. False if there is none. */
bool setup_find_gate_login(const char *root, char path[FILE_PATH_BYTES], struct config_login *out);

/*
 * Write the users' script, or their passwords and server configuration. If confirmed, also run the
 * script, and put the logins into the configuration file once every region accepts them.
 */
enum fs_status setup_logins(const struct config *config, const struct setup_facts *facts,
                            const char *root, bool is_confirmed, struct strbuf *out,
                            struct err *err);

/* Write the folders of the gates and the observer. One that is incomplete has no install.sh. */
enum fs_status setup_folders(const struct config *config, const char *root, bool with_operator,
                             struct strbuf *out, struct err *err);

#endif

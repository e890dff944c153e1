/*
 * credentials.h - the lab's accounts and users, as passwords or in operator mode.
 */
#ifndef FARSHORE_LAB_CREDENTIALS_H
#define FARSHORE_LAB_CREDENTIALS_H

#include "farshore/base/err.h"
#include "lab/env/layout.h"

/* The part of the servers' configuration that defines the accounts; each NODE.conf includes it. */
#define CREDENTIALS_CONF "accounts.conf"

/* Write DIR/accounts.conf and DIR/password.USER of every user. */
enum fs_status credentials_write_passwords(const struct lab_layout *layout, struct err *err);

/*
 * Make a new operator with its accounts and users. Writes DIR/accounts.conf and
 * DIR/creds/USER.creds, and sets layout->account_keys.
 */
enum fs_status credentials_write_operator(struct lab_layout *layout, struct err *err);

#endif

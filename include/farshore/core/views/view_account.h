/*
 * view_account.h - the keys and names of the accounts that a model knows.
 *
 * An account is identified by its key (account.h) and shown by its name. Every `account` of a view or a
 * plan is such a display name, and it is unique: where two keys have the same name, both accounts are
 * shown by their keys. Without operator mode key and name are the same.
 *
 * Results are borrowed from the model or from the argument. NULL gives NULL.
 */
#ifndef FARSHORE_CORE_VIEW_ACCOUNT_H
#define FARSHORE_CORE_VIEW_ACCOUNT_H

#include "farshore/core/model/model.h"

/* The key of the account with this display name; the name itself when no other key is known. */
const char *view_account_key(const struct model *model, const char *name);

/* The display name of the account with this key; the key itself when no name is known. */
const char *view_account_name(const struct model *model, const char *key);

/* Are mirrors in more than one account? A stream's name alone may then be ambiguous. */
bool view_has_several_accounts(const struct model *model);

#define VIEW_QUALIFIED_BYTES 520

/* Write "ACCOUNT/NAME" to out and return out; with a NULL account, return name. */
const char *view_qualified(const char *account, const char *name, char out[VIEW_QUALIFIED_BYTES]);

#endif

/*
 * credentials_password.c - accounts and users in the servers' configuration, with passwords.
 *
 * Rules: each password is the user's name.
 * See:   accounts.c for the users; credentials_operator.c for the same in operator mode
 */
#include <stdio.h>
#include <string.h>

#include "credentials.h"
#include "farshore/base/file.h"

static void put_allowed(struct strbuf *out, const char *verb, const char *const *subjects)
{
    strbuf_printf(out, "          %s { allow [\n", verb);
    for (size_t i = 0; subjects[i] != NULL; i++) {
        strbuf_printf(out, "            \"%s\"\n", subjects[i]);
    }
    strbuf_put(out, "          ] }\n");
}

static void put_user(struct strbuf *out, const struct lab_user *user)
{
    strbuf_printf(out, "      { user: %s, password: %s", user->name, user->name);
    if (user->publish[0] != NULL) {
        strbuf_put(out, ", permissions {\n");
        put_allowed(out, "publish", user->publish);
        put_allowed(out, "subscribe", user->subscribe);
        strbuf_put(out, "        }");
    }
    strbuf_put(out, " }\n");
}

static void put_account(struct strbuf *out, int account, const struct lab_user *users,
                        size_t user_count, bool has_mirror_api)
{
    struct share_names names = {.has_mirror_api = has_mirror_api};

    strbuf_printf(out, "  %s {\n    users [\n", accounts_name(account));
    for (size_t i = 0; i < user_count; i++) {
        if (users[i].account == account) {
            put_user(out, &users[i]);
        }
    }
    strbuf_put(out, "    ]\n");
    strbuf_put(out, account >= 0 ? "    jetstream: enabled\n" : "");
    for (size_t i = 0; i < SHARE_ACCOUNTS; i++) {
        names.of[i] = accounts_name(accounts_number((enum share_account)i));
    }
    for (size_t i = 0; i < SHARE_ACCOUNTS; i++) {
        if (accounts_number((enum share_account)i) == account) {
            share_put_conf(&names, (enum share_account)i, out);
        }
    }
    if (account >= 0 && has_mirror_api) {
        share_put_conf_mirror_import(&names, out);
    }
    strbuf_put(out, "  }\n");
}

enum fs_status credentials_write_passwords(const struct lab_layout *layout, struct err *err)
{
    struct lab_user users[LAB_USERS_MAX];
    size_t user_count =
        accounts_users(layout_account_count(layout), layout_has_domains(layout), users);
    struct strbuf out;

    strbuf_init(&out, alloc_heap());
    strbuf_put(&out, "accounts {\n");
    for (int i = LAB_VIEW_ACCOUNT; i < layout_account_count(layout); i++) {
        put_account(&out, i, users, user_count, layout->has_quiet_mirrors);
    }
    strbuf_put(&out, "}\nsystem_account: SYS\n");
    TRY(dir_write_text(layout->dir, CREDENTIALS_CONF, &out, err));
    for (size_t i = 0; i < user_count; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "password.%s", users[i].name);
        TRY(dir_write(layout->dir, name, users[i].name, strlen(users[i].name), err));
    }
    return ST_OK;
}

/*
 * setup_shares.c - see setup_shares.h.
 *
 * Rules: every export is private, except one that the servers make public anyway. The script can run again,
 *        and never replaces an export, on which other accounts may depend.
 */
#include "setup_shares.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"

#define OWN_IMPORT " 'imports " SHARE_MIRROR_IMPORT "'"

static const struct {
    const char *name, *text;
} scripts[] = {
#include "builtin_comparison.h"
};

static const char functions[] =
    "add_export() {\n"
    "  from=$1 subject=$2; shift 2\n"
    "  nsc add export --account \"$from\" --name \"$subject\" --subject \"$subject\" --private "
    "\"$@\" 2>/dev/null ||\n"
    "    echo \"$subject was not added to the exports of $from; trying an existing export\"\n"
    "}\n"
    "add_import() {\n"
    "  to=$1 from=$2 subject=$3; shift 3\n"
    "  key=$(nsc describe account --name \"$to\" --field sub | tr -d '\"')\n"
    "  nsc generate activation --account \"$from\" --subject \"$subject\" --target-account "
    "\"$key\" \\\n"
    "    >farshore-activation.jwt\n"
    "  nsc delete import --account \"$to\" --subject \"$subject\" >/dev/null 2>&1 || true\n"
    "  nsc add import --account \"$to\" --name \"$subject\" --token farshore-activation.jwt "
    "\"$@\"\n"
    "  rm farshore-activation.jwt\n"
    "}\n";

/* What the script adds to one account, as the arguments of compare_account. */
static void put_additions(const struct share_names *names, enum share_account account,
                          struct strbuf *out)
{
    const struct account_share *share = NULL;
    const struct share_mapping *mapping = NULL;
    strbuf_put(out, account == SHARE_HOME ? OWN_IMPORT : "");
    strbuf_put(out, account == SHARE_SYSTEM ? " 'exports " SHARE_MIRROR_EXPORT " public'" : "");
    for (size_t i = 0; (share = account_share_at(i)) != NULL; i++) {
        bool exports = share->exporter == account && share->renamed == NULL;
        if (share_is_named(names, share) && (exports || share->importer == account)) {
            STRBUF_PUT(out, " \\\n  '", exports ? "exports " : "imports ", share->subject, "'");
        }
    }
    for (size_t i = 0; (mapping = share_mapping_at(i)) != NULL; i++) {
        if (mapping->account == account) {
            STRBUF_PUT(out, " \\\n  'mappings ", mapping->from, " ", mapping->to, "'");
        }
    }
}

static void put_call(const char *command, const char *account, struct strbuf *out)
{
    STRBUF_PUT(out, command, " ");
    strbuf_put_shell(out, account);
}

void setup_put_nsc_comparison(const struct share_names *names,
                              const struct share_applications *applications, struct strbuf *out)
{
    for (size_t i = 0; i < ARRAY_COUNT(scripts); i++) {
        const char *after_first_line = strchr(scripts[i].text, '\n') + 1;
        STRBUF_PUT(out, after_first_line, "\n");
    }
    strbuf_put(out, "pull_accounts \"$@\"\n");
    for (enum share_account account = 0; account < SHARE_ACCOUNTS; account++) {
        if (names->of[account] != NULL) {
            put_call("compare_account", names->of[account], out);
            put_additions(names, account, out);
            strbuf_put_char(out, '\n');
        }
    }
    for (size_t i = 0; i < applications->count; i++) {
        if (!text_equal(applications->names[i], names->of[SHARE_HOME])) {
            put_call("compare_account", applications->names[i], out);
            strbuf_put(out, OWN_IMPORT "\n");
        }
    }
    strbuf_put_char(out, '\n');
}

static void put_mirror_imports(const struct share_names *names,
                               const struct share_applications *applications, struct strbuf *out)
{
    put_call("nsc add export --account", names->of[SHARE_SYSTEM], out);
    strbuf_put(out, " --name farshore-mirrors --service --subject '" SHARE_MIRROR_EXPORT
                    "' 2>/dev/null || true # it may exist\n");
    for (size_t i = 0; i < applications->count; i++) {
        put_call("add_mirror_import", applications->names[i], out);
        put_call("", names->of[SHARE_SYSTEM], out);
        strbuf_put(out, " '" SHARE_MIRROR_EXPORT "' '" SHARE_MIRROR_IMPORT "'\n");
    }
}

/* The system account is last, because the servers at once load the accounts that it imports from. */
static void put_for_each(const char *command, const char *arguments,
                         const struct share_names *names,
                         const struct share_applications *applications, struct strbuf *out)
{
    for (size_t i = 0; i < applications->count + SHARE_ACCOUNTS; i++) {
        bool is_own = i >= applications->count;
        const char *account = is_own ? names->of[i - applications->count] : applications->names[i];
        if (account != NULL && (is_own || !text_equal(account, names->of[SHARE_HOME]))) {
            put_call(command, account, out);
            STRBUF_PUT(out, arguments, "\n");
        }
    }
}

static void put_nsc_share(const struct share_names *names, const struct account_share *share,
                          struct strbuf *out)
{
    static const char *const flags[] = {[SHARE_ONE_REPLY] = " --service",
                                        [SHARE_MANY_REPLIES] = " --service --response-type Stream",
                                        [SHARE_EVENTS] = ""};
    if (share->renamed == NULL) {
        strbuf_put(out, "add_export ");
        strbuf_put_shell(out, names->of[share->exporter]);
        STRBUF_PUT(out, " '", share->subject, "'", flags[share->kind], "\n");
    }
    strbuf_put(out, "add_import ");
    strbuf_put_shell(out, names->of[share->importer]);
    strbuf_put_char(out, ' ');
    strbuf_put_shell(out, names->of[share->exporter]);
    STRBUF_PUT(out, " '", share->subject, "'", share->renamed != NULL ? " --local-subject " : "",
               share->renamed != NULL ? share->renamed : "", "\n");
}

void setup_put_nsc_shares(const struct share_names *names,
                          const struct share_applications *applications, struct strbuf *out)
{
    const struct account_share *share = NULL;
    const struct share_mapping *mapping = NULL;
    strbuf_put(out, names->of[SHARE_SYSTEM] != NULL ? functions : "");
    for (size_t i = 0; (share = account_share_at(i)) != NULL; i++) {
        if (share_is_named(names, share)) {
            put_nsc_share(names, share, out);
        }
    }
    for (size_t i = 0; (mapping = share_mapping_at(i)) != NULL; i++) {
        if (names->of[mapping->account] != NULL) {
            strbuf_put(out, "nsc add mapping --account ");
            strbuf_put_shell(out, names->of[mapping->account]);
            STRBUF_PUT(out, " --from '", mapping->from, "' --to '", mapping->to, "'",
                       share_mapping_needs_2_10(mapping) ? " # remove this line for nats-server 2.9"
                                                         : "",
                       "\n");
        }
    }
    if (names->has_mirror_api) {
        put_mirror_imports(names, applications, out);
    }
    put_for_each("check_signer", "", names, applications, out);
    put_for_each("nsc push --account", " \"$@\"", names, applications, out);
    strbuf_put_char(out, '\n');
}

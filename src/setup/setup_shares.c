/*
 * setup_shares.c - see setup_shares.h.
 *
 * Rules: every export is private. The script can run again, and never replaces an export, on which other
 *        accounts may depend.
 */
#include "setup_shares.h"

#include <string.h>

static const struct {
    const char *name, *text;
} comparison[] = {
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

void setup_put_nsc_comparison(const struct share_names *names, struct strbuf *out)
{
    const char *after_first_line = strchr(comparison[0].text, '\n') + 1;
    STRBUF_PUT(out, after_first_line, "\npull_accounts \"$@\"\n");
    for (enum share_account account = 0; account < SHARE_ACCOUNTS; account++) {
        if (names->of[account] != NULL) {
            strbuf_put(out, "compare_account ");
            strbuf_put_shell(out, names->of[account]);
            put_additions(names, account, out);
            strbuf_put_char(out, '\n');
        }
    }
    strbuf_put_char(out, '\n');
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

void setup_put_nsc_shares(const struct share_names *names, struct strbuf *out)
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
    /* The system account is last, because the servers at once load the accounts that it imports from. */
    for (size_t i = 0; i < SHARE_ACCOUNTS; i++) {
        if (names->of[i] != NULL) {
            strbuf_put(out, "nsc push --account ");
            strbuf_put_shell(out, names->of[i]);
            strbuf_put(out, " \"$@\"\n");
        }
    }
    strbuf_put_char(out, '\n');
}

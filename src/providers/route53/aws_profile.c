/*
 * aws_profile.c - read one profile from the AWS CLI's config and credentials files.
 *
 * Why:   the files are in the dialect of Python's configparser, which INI libraries do not follow: a line
 *        that is indented more than the last key continues its value, and comments take a whole line.
 * See:   tests/unit/providers/route53/test_aws.c
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "aws_credentials.h"
#include "farshore/base/text.h"
#include "farshore/base/text_file.h"

#define FILE_BYTES ((size_t)4 << 20)

static const char *const setting_names[SETTING_COUNT] = {
    [SETTING_KEY_ID] = "aws_access_key_id",
    [SETTING_SECRET] = "aws_secret_access_key",
    [SETTING_SECURITY_TOKEN] = "aws_security_token",
    [SETTING_SESSION_TOKEN] = "aws_session_token",
    [SETTING_PROCESS] = "credential_process",
    [SETTING_ROLE_ARN] = "role_arn",
    [SETTING_ROLE_SESSION] = "role_session_name",
    [SETTING_TOKEN_FILE] = "web_identity_token_file",
    [SETTING_SSO_ACCOUNT] = "sso_account_id",
    [SETTING_SSO_ROLE] = "sso_role_name",
    [SETTING_LOGIN_SESSION] = "login_session",
    [SETTING_REGION] = "region",
};

const char *aws_env(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

bool aws_env_is(const char *name, const char *value)
{
    const char *found = aws_env(name);
    return found != NULL && strcasecmp(found, value) == 0;
}

const char *aws_endpoint_variable(const char *own)
{
    const char *name = aws_env(own) != NULL ? own : "AWS_ENDPOINT_URL";
    bool is_ignored = aws_env_is("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true");
    return aws_env(name) != NULL && !is_ignored ? name : NULL;
}

/* Append one word; returns what follows it, or NULL if a quote is open. */
static const char *put_word(struct strbuf *out, const char *at)
{
    char quote = '\0';
    for (; *at != '\0' && (quote != '\0' || !isspace((unsigned char)*at)); at++) {
        bool is_escape = *at == '\\' && at[1] != '\0' &&
                         (quote == '\0' || (quote == '"' && (at[1] == '"' || at[1] == '\\')));
        if (is_escape) {
            strbuf_put_char(out, *++at);
        } else if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        } else {
            strbuf_put_char(out, *at);
        }
    }
    strbuf_put_bytes(out, "", 1);
    return quote == '\0' ? at : NULL;
}

int aws_split_words(struct strbuf *out, const char *line)
{
    int count = 0;
    while (line != NULL && *line != '\0') {
        if (isspace((unsigned char)*line)) {
            line++;
        } else {
            line = put_word(out, line);
            count++;
        }
    }
    return line != NULL ? count : -1;
}

struct span {
    const char *text;
    size_t length;
};

static struct span trim(const char *begin, const char *end)
{
    while (begin < end && isspace((unsigned char)*begin)) {
        begin++;
    }
    while (end > begin && isspace((unsigned char)end[-1])) {
        end--;
    }
    return (struct span){begin, (size_t)(end - begin)};
}

struct parser {
    struct aws_section *out;
    const char *name;
    bool is_config, has_section, is_wanted;
    size_t key_indent;    /* of the last key; SIZE_MAX: none in this section */
    struct strbuf *value; /* of that key; NULL: it is not kept */
};

/* The config file has [profile NAME] and [default], the credentials file [NAME]. */
static bool is_wanted(const struct parser *parser, struct span header)
{
    TEXT_BUF(text);
    TEXT_BUF(words);
    strbuf_put_bytes(&text, header.text, header.length);
    return !parser->is_config || strcmp(text.text, "default") == 0
               ? strcmp(text.text, parser->name) == 0
               : aws_split_words(&words, text.text) == 2 && !words.has_failed &&
                     strcmp(words.text, "profile") == 0 &&
                     strcmp(words.text + sizeof("profile"), parser->name) == 0;
}

static bool parse_setting(struct parser *parser, struct span line)
{
    size_t at = strcspn(line.text, "=:\n");
    if (!parser->has_section || at == 0 || at >= line.length) {
        return false;
    }
    struct span key = trim(line.text, line.text + at);
    struct span value = trim(line.text + at + 1, line.text + line.length);
    parser->value = NULL;
    for (size_t i = 0; parser->is_wanted && i < SETTING_COUNT; i++) {
        if (strlen(setting_names[i]) == key.length &&
            strncasecmp(setting_names[i], key.text, key.length) == 0) {
            parser->value = &parser->out->values[i];
            strbuf_reset(parser->value);
            strbuf_put_bytes(parser->value, value.text, value.length);
        }
    }
    return true;
}

static bool parse_line(struct parser *parser, const char *begin, const char *end)
{
    struct span line = trim(begin, end);
    size_t indent = (size_t)(line.text - begin);
    if (line.length == 0 || line.text[0] == '#' || line.text[0] == ';') {
        return true;
    }
    if (indent > parser->key_indent) {
        if (parser->value != NULL) {
            strbuf_put_char(parser->value, '\n');
            strbuf_put_bytes(parser->value, line.text, line.length);
        }
        return true;
    }
    const char *close = line.text[0] == '[' ? memrchr(line.text, ']', line.length) : NULL;
    if (close == NULL) {
        parser->key_indent = indent;
        return parse_setting(parser, line);
    }
    parser->has_section = true;
    parser->key_indent = SIZE_MAX;
    parser->is_wanted =
        is_wanted(parser, (struct span){line.text + 1, (size_t)(close - line.text) - 1});
    parser->out->is_found = parser->out->is_found || parser->is_wanted;
    return true;
}

enum fs_status aws_section_parse(struct aws_section *out, const char *text, const char *name,
                                 bool is_config, struct err *err)
{
    struct parser parser = {
        .out = out, .name = name, .is_config = is_config, .key_indent = SIZE_MAX};
    out->is_found = false;
    for (size_t i = 0; i < SETTING_COUNT; i++) {
        strbuf_init(&out->values[i], alloc_wiped());
    }
    for (size_t number = 1; *text != '\0'; number++) {
        const char *end = strchrnul(text, '\n');
        if (!parse_line(&parser, text, end)) {
            return err_set(err, ST_INVALID,
                           "line %zu: expected [section], or key = value below one", number);
        }
        text = *end != '\0' ? end + 1 : end;
    }
    for (size_t i = 0; i < SETTING_COUNT; i++) {
        if (out->values[i].has_failed) {
            return err_no_memory(err);
        }
    }
    return ST_OK;
}

void aws_section_end(struct aws_section *section)
{
    for (size_t i = 0; i < SETTING_COUNT; i++) {
        strbuf_destroy(&section->values[i]);
    }
}

/* A path that is missing or no regular file, such as /dev/null, is an empty file. */
static enum fs_status read_file(const char *path, struct strbuf *out, struct err *err)
{
    struct stat info;
    struct err cause = {0};
    enum fs_status status = text_file_read(path, FILE_REGULAR, FILE_BYTES, out, &info, &cause);
    if (status == ST_NOT_FOUND || status == ST_REFUSED) {
        return ST_OK;
    }
    if (status != ST_OK) {
        return err_set(err, status, "%s", cause.text);
    }
    return (info.st_mode & S_IWOTH) != 0
               ? err_set(err, ST_REFUSED, "every user can write this file; run chmod o-w")
               : ST_OK;
}

static enum fs_status load_section(struct aws_section *out, const char *name, bool is_config,
                                   struct err *err)
{
    char path[FILE_PATH_BYTES];
    struct strbuf text;
    struct err why = {0};
    const char *home = aws_env("HOME");
    const char *given = aws_env(is_config ? "AWS_CONFIG_FILE" : "AWS_SHARED_CREDENTIALS_FILE");
    const char *standard = is_config ? "~/.aws/config" : "~/.aws/credentials";
    given = given != NULL ? given : standard;
    if (strncmp(given, "~/", 2) != 0) {
        text_copy(path, sizeof(path), given);
    } else if (home == NULL || path_join(path, sizeof(path), home, given + 2, NULL) != ST_OK) {
        return ST_OK;
    }
    strbuf_init(&text, alloc_wiped());
    enum fs_status status = read_file(path, &text, &why);
    if (status == ST_OK) {
        status = aws_section_parse(out, text.text, name, is_config, &why);
    }
    strbuf_destroy(&text);
    if (status != ST_OK) {
        char shown[ERR_TEXT_BYTES / 2];
        (void)text_clean(shown, sizeof(shown), path, strlen(path));
        return err_set(err, status, "%s: %s", shown, why.text);
    }
    return ST_OK;
}

enum fs_status aws_profile_load(struct aws_profile *out, const char *name, struct err *err)
{
    *out = (struct aws_profile){.name = name};
    TRY(load_section(&out->credentials, name, false, err));
    return load_section(&out->config, name, true, err);
}

void aws_profile_end(struct aws_profile *profile)
{
    aws_section_end(&profile->credentials);
    aws_section_end(&profile->config);
}

const char *aws_profile_get(const struct aws_profile *profile, enum aws_setting setting)
{
    const struct strbuf *value = &profile->credentials.values[setting];
    value = value->length > 0 ? value : &profile->config.values[setting];
    return value->length > 0 ? value->text : NULL;
}

/*
 * aws_credentials.c - find AWS credentials in the AWS CLI's order, and cache those that take time to get.
 *
 * Rules: keys in the configuration, the environment or a file are read for each request. The others are
 *        cached. If a refresh fails, the cached ones serve until they expire: STS may be part of the outage.
 *        A source that is set up and fails is an error; the next source would be another identity.
 * See:   docs/reference/dns-providers.md "AWS credentials"; tests/integration/dns/aws_credentials.py
 */
#include "aws_credentials.h"

#include <string.h>

#include "aws.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"

#define MARGIN_NS (5 * NS_PER_MINUTE)
#define UNDATED_NS (15 * NS_PER_MINUTE) /* for a process that states no expiry */
#define RETRY_NS (30 * NS_PER_S)        /* after a failed refresh */

enum fs_status aws_check_options(const struct provider_options *options, struct err *err)
{
    bool has_key = options->key.fetch != NULL;
    if (has_key != (options->secret.fetch != NULL) ||
        (!has_key && options->aws_source == AWS_SOURCE_NONE)) {
        return err_set(err, ST_INVALID,
                       "provider %s: %s needs `key_…`, the access key id, and `secret_…`, the "
                       "secret access key%s",
                       options->name, options->type,
                       options->aws_source != AWS_SOURCE_NONE
                           ? "; give neither to use the AWS CLI's credentials"
                           : "");
    }
    return ST_OK;
}

enum fs_status aws_set_defaults(struct provider_options *options, struct err *)
{
    options->ca_file = options->ca_file != NULL ? options->ca_file : aws_env("AWS_CA_BUNDLE");
    return ST_OK;
}

static void put_line(struct strbuf *out, const char *text)
{
    strbuf_put_bytes(out, text, strcspn(text, "\r\n"));
}

/* The secret's second line, if it has one, is the session token. */
static enum fs_status from_configuration(const struct provider *provider,
                                         struct provider_credentials *out, struct err *err)
{
    AUTO(strbuf_destroy) struct strbuf text = {0};
    enum fs_status status = provider_fetch(provider, &provider->options.key, "key", &text, err);
    put_line(&out->key_id, text.text);
    strbuf_destroy(&text);
    TRY(status);
    status = provider_fetch(provider, &provider->options.secret, "secret", &text, err);
    const char *rest = text.text + strcspn(text.text, "\r\n");
    put_line(&out->secret, text.text);
    put_line(&out->token, rest + strspn(rest, "\r\n"));
    return status;
}

static const char *either(const char *first, const char *second)
{
    return first != NULL ? first : second;
}

static enum fs_status from_environment(struct provider_credentials *out, struct err *err)
{
    strbuf_put(&out->key_id, aws_env("AWS_ACCESS_KEY_ID"));
    strbuf_put(&out->secret, either(aws_env("AWS_SECRET_ACCESS_KEY"), ""));
    strbuf_put(&out->token,
               either(aws_env("AWS_SECURITY_TOKEN"), either(aws_env("AWS_SESSION_TOKEN"), "")));
    return aws_check_credentials(out, err);
}

static enum fs_status from_section(const struct aws_section *section,
                                   struct provider_credentials *out, struct err *err)
{
    const struct strbuf *values = section->values;
    bool has_old_name = values[SETTING_SECURITY_TOKEN].length > 0;
    strbuf_put(&out->key_id, values[SETTING_KEY_ID].text);
    strbuf_put(&out->secret, values[SETTING_SECRET].text);
    strbuf_put(&out->token,
               values[has_old_name ? SETTING_SECURITY_TOKEN : SETTING_SESSION_TOKEN].text);
    return aws_check_credentials(out, err);
}

/* A profile that the configuration names hides the variables, as --profile does. */
static const char *variable(const struct provider *provider, const char *name)
{
    return provider->options.aws_profile == NULL ? aws_env(name) : NULL;
}

static struct aws_web_identity web_identity_of(const struct provider *provider,
                                               const struct aws_profile *profile)
{
    const char *region = either(aws_env("AWS_REGION"), aws_env("AWS_DEFAULT_REGION"));
    return (struct aws_web_identity){
        .token_file = either(variable(provider, "AWS_WEB_IDENTITY_TOKEN_FILE"),
                             aws_profile_get(profile, SETTING_TOKEN_FILE)),
        .role_arn =
            either(variable(provider, "AWS_ROLE_ARN"), aws_profile_get(profile, SETTING_ROLE_ARN)),
        .session_name = either(variable(provider, "AWS_ROLE_SESSION_NAME"),
                               aws_profile_get(profile, SETTING_ROLE_SESSION)),
        .region = either(provider->options.aws_region,
                         either(region, aws_profile_get(profile, SETTING_REGION)))};
}

static bool has(const struct aws_profile *profile, enum aws_setting setting)
{
    return aws_profile_get(profile, setting) != NULL;
}

/* What one search found. */
struct lookup {
    struct provider_credentials *credentials;
    char source[96]; /* for error messages */
    bool is_static;  /* cheap to read again, so not cached */
};

static enum fs_status from_settings(const struct provider *provider,
                                    const struct aws_profile *profile, struct lookup *lookup,
                                    struct err *err)
{
    struct provider_credentials *out = lookup->credentials;
    struct aws_web_identity identity = web_identity_of(provider, profile);
    bool has_file_keys = profile->credentials.values[SETTING_KEY_ID].length > 0;
    bool assumes_role = has(profile, SETTING_ROLE_ARN) && !has(profile, SETTING_TOKEN_FILE);
    if (!assumes_role && identity.token_file != NULL) {
        text_copy(lookup->source, sizeof(lookup->source), "AWS web identity");
        return aws_fetch_web_identity(provider, &identity, out, err);
    }
    if (assumes_role || has(profile, SETTING_SSO_ACCOUNT) || has(profile, SETTING_SSO_ROLE) ||
        (has(profile, SETTING_LOGIN_SESSION) && !has_file_keys)) {
        return aws_run_cli(provider, profile->name, out, err);
    }
    if (!has_file_keys && has(profile, SETTING_PROCESS)) {
        return aws_run_process(provider, aws_profile_get(profile, SETTING_PROCESS), out, err);
    }
    if (has(profile, SETTING_KEY_ID)) {
        lookup->is_static = true;
        return from_section(has_file_keys ? &profile->credentials : &profile->config, out, err);
    }
    return err_set(err, ST_REFUSED,
                   "no credentials found. Run \"aws configure\", or set AWS_PROFILE or `key_…` and "
                   "`secret_…`. For a container or instance role, set `aws_credentials`");
}

static enum fs_status from_profile(const struct provider *provider, struct lookup *lookup,
                                   struct err *err)
{
    AUTO(aws_profile_end) struct aws_profile profile = {0};
    const char *named = either(provider->options.aws_profile,
                               either(aws_env("AWS_PROFILE"), aws_env("AWS_DEFAULT_PROFILE")));
    const char *name = either(named, "default");
    text_copy(lookup->source, sizeof(lookup->source), "AWS profile ");
    size_t length = strlen(lookup->source);
    (void)text_clean(lookup->source + length, sizeof(lookup->source) - length, name, strlen(name));
    TRY(aws_profile_load(&profile, name, err));
    if (named != NULL && !profile.credentials.is_found && !profile.config.is_found) {
        return err_set(err, ST_REFUSED,
                       "neither the config file nor the credentials file has this profile. Run "
                       "\"aws configure list-profiles\"");
    }
    return from_settings(provider, &profile, lookup, err);
}

static enum fs_status search_sources(const struct provider *provider, struct lookup *lookup,
                                     struct err *err)
{
    const struct provider_options *options = &provider->options;
    if (options->aws_profile == NULL && options->aws_source == AWS_SOURCE_CONTAINER) {
        text_copy(lookup->source, sizeof(lookup->source), "AWS container role");
        return aws_fetch_container(provider, lookup->credentials, err);
    }
    if (options->aws_profile == NULL && options->aws_source == AWS_SOURCE_INSTANCE) {
        text_copy(lookup->source, sizeof(lookup->source), "AWS instance role");
        return aws_fetch_instance(provider, lookup->credentials, err);
    }
    if (variable(provider, "AWS_ACCESS_KEY_ID") != NULL) {
        text_copy(lookup->source, sizeof(lookup->source),
                  "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        lookup->is_static = true;
        return from_environment(lookup->credentials, err);
    }
    return from_profile(provider, lookup, err);
}

int64_t aws_refresh_time(int64_t now_ns, int64_t expires_ns)
{
    if (expires_ns == 0) {
        return now_ns + UNDATED_NS;
    }
    int64_t half_ns = expires_ns > now_ns ? (expires_ns - now_ns) / 2 : 0;
    return expires_ns - (half_ns < MARGIN_NS ? half_ns : MARGIN_NS);
}

static void copy_credentials(struct provider_credentials *to,
                             const struct provider_credentials *from)
{
    provider_credentials_wipe(to);
    strbuf_put(&to->key_id, from->key_id.text);
    strbuf_put(&to->secret, from->secret.text);
    strbuf_put(&to->token, from->token.text);
    to->expires_ns = from->expires_ns;
}

static bool is_whole(const struct provider_credentials *credentials)
{
    return credentials->key_id.length > 0 && !credentials->key_id.has_failed &&
           !credentials->secret.has_failed && !credentials->token.has_failed;
}

static int64_t aws_now_ns(const struct provider *provider)
{
    return wall_clock_local_ns() + provider->clock_off_ns;
}

static enum fs_status from_chain(struct provider *provider, struct provider_credentials *out,
                                 struct err *err)
{
    struct provider_credentials *cached = &provider->credentials;
    struct lookup lookup = {.credentials = out};
    struct err why = {0};
    if (is_whole(cached) && aws_now_ns(provider) < provider->refresh_ns) {
        copy_credentials(out, cached);
        return ST_OK;
    }
    enum fs_status status = search_sources(provider, &lookup, &why);
    int64_t now_ns = aws_now_ns(provider);
    if (status != ST_OK && is_whole(cached) && now_ns < cached->expires_ns) {
        provider->refresh_ns =
            now_ns + RETRY_NS < cached->expires_ns ? now_ns + RETRY_NS : cached->expires_ns;
        copy_credentials(out, cached);
        return ST_OK;
    }
    provider_credentials_wipe(cached);
    if (status != ST_OK) {
        bool is_kept = status == ST_AGAIN || status == ST_TIMEOUT || status == ST_NO_MEMORY;
        return err_set(err, is_kept ? status : ST_REFUSED, "provider %s: %s: %s",
                       provider->options.name, lookup.source, why.text);
    }
    if (!lookup.is_static) {
        copy_credentials(cached, out);
        provider->refresh_ns = aws_refresh_time(now_ns, out->expires_ns);
    }
    return ST_OK;
}

enum fs_status aws_credentials_get(struct provider *provider, struct provider_credentials *out,
                                   struct err *err)
{
    const struct provider_options *options = &provider->options;
    *out = (struct provider_credentials){.expires_ns = 0};
    provider_credentials_wipe(out);
    TRY(options->key.fetch != NULL || options->aws_source == AWS_SOURCE_NONE
            ? from_configuration(provider, out, err)
            : from_chain(provider, out, err));
    bool has_failed = out->key_id.has_failed || out->secret.has_failed || out->token.has_failed;
    return has_failed ? err_no_memory(err) : ST_OK;
}

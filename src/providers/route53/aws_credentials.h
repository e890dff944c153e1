/*
 * aws_credentials.h - the sources of AWS credentials, and the parsers of what they return.
 *
 * A function that fills a struct provider_credentials gets it empty; its caller wipes it, also after a failure.
 */
#ifndef FARSHORE_PROVIDERS_AWS_CREDENTIALS_H
#define FARSHORE_PROVIDERS_AWS_CREDENTIALS_H

#include "providers/provider_impl.h"

#define AWS_REPLY_BYTES 65536

/* ---- aws_credentials.c ---- */

/*
 * The credentials for one request, from the cache if it has them. out is begun here.
 *
 * Returns  ST_OK; ST_REFUSED when there are none; ST_TIMEOUT; ST_AGAIN when cancelled; ST_NO_MEMORY.
 */
enum fs_status aws_credentials_get(struct provider *provider, struct provider_credentials *out,
                                   struct err *err);

/* When credentials that were fetched now are to be fetched again. expires_ns: 0 not stated. */
int64_t aws_refresh_time(int64_t now_ns, int64_t expires_ns);

/* ---- aws_profile.c ---- */

enum aws_setting {
    SETTING_KEY_ID,
    SETTING_SECRET,
    SETTING_SECURITY_TOKEN,
    SETTING_SESSION_TOKEN,
    SETTING_PROCESS,
    SETTING_ROLE_ARN,
    SETTING_ROLE_SESSION,
    SETTING_TOKEN_FILE,
    SETTING_SSO_ACCOUNT,
    SETTING_SSO_ROLE,
    SETTING_LOGIN_SESSION,
    SETTING_REGION,
    SETTING_COUNT
};

/* One profile's section of one file. */
struct aws_section {
    bool is_found;
    struct strbuf values[SETTING_COUNT];
};

struct aws_profile {
    const char *name;
    struct aws_section credentials, config;
};

/* The value of an environment variable; NULL if it is unset or empty. */
const char *aws_env(const char *name);
bool aws_env_is(const char *name, const char *value); /* ignoring case */

/* The name of the variable that moves a service's endpoint: its own, else AWS_ENDPOINT_URL. NULL if none applies. */
const char *aws_endpoint_variable(const char *own);

/* Read a profile from both files, which may be missing. aws_profile_end() is due either way. */
enum fs_status aws_profile_load(struct aws_profile *out, const char *name, struct err *err);
void aws_profile_end(struct aws_profile *profile);

/* The credentials file wins over the config file. NULL if neither has it. */
const char *aws_profile_get(const struct aws_profile *profile, enum aws_setting setting);

/* Parse a file's text. ST_INVALID names the line, never its content. aws_section_end() is due either way. */
enum fs_status aws_section_parse(struct aws_section *out, const char *text, const char *name,
                                 bool is_config, struct err *err);
void aws_section_end(struct aws_section *section);

/* Append the words of a line, with quotes and backslashes as in a shell, each with a NUL. -1: a quote is open. */
int aws_split_words(struct strbuf *out, const char *line);

/* ---- aws_reply.c ---- */

/* The JSON of a credential process (is_process), or of a container or instance endpoint. */
enum fs_status aws_parse_json(const char *text, size_t length, bool is_process,
                              struct provider_credentials *out, struct err *err);

/* The XML of STS. For an error document err has its code and message, without web_token. */
enum fs_status aws_parse_sts(const char *text, size_t length, const char *web_token,
                             struct provider_credentials *out, struct err *err);

/* Are key and secret there, and fit for a header? */
enum fs_status aws_check_credentials(const struct provider_credentials *credentials,
                                     struct err *err);

/* ---- aws_process.c ---- */

enum fs_status aws_run_process(const struct provider *provider, const char *line,
                               struct provider_credentials *out, struct err *err);

/* Have the AWS CLI resolve a profile. */
enum fs_status aws_run_cli(const struct provider *provider, const char *profile,
                           struct provider_credentials *out, struct err *err);

/* ---- aws_roles.c ---- */

struct aws_web_identity {
    const char *token_file, *role_arn;
    const char *session_name, *region; /* NULL: the default */
};

enum fs_status aws_fetch_web_identity(const struct provider *provider,
                                      const struct aws_web_identity *identity,
                                      struct provider_credentials *out, struct err *err);
enum fs_status aws_fetch_container(const struct provider *provider,
                                   struct provider_credentials *out, struct err *err);
enum fs_status aws_fetch_instance(const struct provider *provider, struct provider_credentials *out,
                                  struct err *err);

/* Append the URL of each endpoint, as the environment has it. These send nothing. */
enum fs_status aws_put_sts_url(struct strbuf *out, const char *region, struct err *err);
enum fs_status aws_put_container_url(struct strbuf *out, struct err *err);
enum fs_status aws_put_instance_url(struct strbuf *out, struct err *err);

#endif

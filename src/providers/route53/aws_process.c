/*
 * aws_process.c - AWS credentials from a profile's credential_process, or from the AWS CLI.
 *
 * Rules: the program runs without a shell or a terminal. Its environment turns off the container and
 *        instance endpoints that the configuration does not select.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "aws_credentials.h"
#include "farshore/base/duration.h"
#include "farshore/base/redact.h"
#include "farshore/base/subprocess.h"

#define TIMEOUT_NS (30 * NS_PER_S)

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Free the array, not its texts. NULL without memory. */
static const char **child_environment(enum aws_source source)
{
    size_t count = 0;
    while (environ[count] != NULL) {
        count++;
    }
    const char **kept = calloc(count + 2, sizeof(*kept));
    size_t at = 0;
    for (size_t i = 0; kept != NULL && i < count; i++) {
        if ((source == AWS_SOURCE_CONTAINER || !starts_with(environ[i], "AWS_CONTAINER_")) &&
            (source == AWS_SOURCE_INSTANCE ||
             !starts_with(environ[i], "AWS_EC2_METADATA_DISABLED="))) {
            kept[at++] = environ[i];
        }
    }
    if (kept != NULL && source != AWS_SOURCE_INSTANCE) {
        kept[at] = "AWS_EC2_METADATA_DISABLED=true";
    }
    return kept;
}

static enum fs_status run_program(const struct provider *provider, const char *name,
                                  const char *const *argv, struct provider_credentials *out,
                                  struct err *err)
{
    struct subprocess_result result;
    struct err why = {0};
    AUTO_FREE const char **envp = child_environment(provider->options.aws_source);
    if (envp == NULL) {
        return err_no_memory(err);
    }
    const struct subprocess program = {.name = name,
                                       .argv = argv,
                                       .envp = envp,
                                       .timeout_ns = provider_left_ns(provider, TIMEOUT_NS),
                                       .max_output_bytes = AWS_REPLY_BYTES,
                                       .is_stopping = provider->options.is_stopping};
    enum fs_status status = subprocess_run(&program, &result, &why);
    if (status != ST_OK) {
        char quote[REDACT_BYTES];
        redact_text(quote, result.errors.text, result.errors.length,
                    (const char *const[]){result.output.text, NULL});
        status = err_set(err, status, "%s%s%s", why.text, quote[0] != '\0' ? ": " : "", quote);
    } else if (aws_parse_json(result.output.text, result.output.length, true, out, &why) != ST_OK) {
        status = err_set(err, ST_INVALID, "%s: invalid output: %s", name, why.text);
    }
    subprocess_result_end(&result);
    return status;
}

enum fs_status aws_run_process(const struct provider *provider, const char *line,
                               struct provider_credentials *out, struct err *err)
{
    SECRET_BUF(words);
    int count = aws_split_words(&words, line);
    AUTO_FREE const char **argv = count > 0 ? calloc((size_t)count + 1, sizeof(*argv)) : NULL;
    if (count <= 0) {
        return err_set(err, ST_INVALID, "credential_process is empty or has an unclosed quote");
    } else if (argv == NULL || words.has_failed) {
        return err_no_memory(err);
    } else {
        const char *word = words.text;
        for (int i = 0; i < count; i++, word += strlen(word) + 1) {
            argv[i] = word;
        }
        TRY(run_program(provider, "credential_process", argv, out, err));
    }
    return ST_OK;
}

enum fs_status aws_run_cli(const struct provider *provider, const char *profile,
                           struct provider_credentials *out, struct err *err)
{
    struct err why = {0};
    const char *const argv[] = {"aws",      "configure", "export-credentials",
                                "--format", "process",   "--profile",
                                profile,    NULL};
    enum fs_status status =
        run_program(provider, "aws configure export-credentials", argv, out, &why);
    if (status == ST_NOT_FOUND) {
        return err_set(err, status,
                       "%s. SSO and assumed roles need version 2 of the AWS CLI on the PATH",
                       why.text);
    }
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", why.text);
}

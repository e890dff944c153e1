/*
 * setup_unit.c - print the systemd unit of the observer.
 *
 * See: docs/SETUP.md "The observer"
 */
#include <string.h>

#include "farshore/base/assert.h"
#include "setup_advice.h"

#define EXEC_START "ExecStart="
#define USUAL_PROGRAM "/usr/local/bin/farshore"
#define PLAIN_PATH "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._+-"

static const char instructions[] =
    "# The farshore observer. Run it outside the primary region. To install it:\n"
    "#   useradd --system farshore\n"
    "#   cp farshore-observe.service /etc/systemd/system/\n"
    "#   systemctl enable --now farshore-observe\n"
    "# The service cannot read home directories. Put its configuration, creds files and CA\n"
    "# certificate into /etc/farshore; a file with a secret belongs to farshore, mode 0600.\n"
    "# Copy the nats CLI contexts that the configuration names into /etc/farshore/nats/context,\n"
    "# and change the paths in them to those files. The observer opens only view and observe.\n";

/* The unit that the packages install, from packaging/systemd. It names the program without a path. */
static const struct {
    const char *name;
    const char *text;
} units[] = {
#include "builtin_units.h"
};

const char *setup_service_program(const char *program)
{
    /* The sandbox hides a build directory under a home or under /tmp. */
    bool is_installed = (strncmp(program, "/usr/", strlen("/usr/")) == 0 ||
                         strncmp(program, "/opt/", strlen("/opt/")) == 0) &&
                        program[strspn(program, PLAIN_PATH)] == '\0';
    return is_installed ? program : USUAL_PROGRAM;
}

void setup_advise_unit(const char *program, struct strbuf *out)
{
    const char *unit = units[0].text;
    const char *command = strstr(unit, EXEC_START "farshore ");
    FS_ASSERT(command != NULL);
    strbuf_put(out, instructions);
    strbuf_printf(out, "%.*s" EXEC_START "%s%s", (int)(command - unit), unit,
                  setup_service_program(program), command + strlen(EXEC_START "farshore"));
}

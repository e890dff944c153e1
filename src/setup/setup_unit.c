/*
 * setup_unit.c - print the systemd units, for hosts that have only the program.
 *
 * See: docs/reference/installation.md "systemd"
 */
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/setup/setup_advice.h"

#define DOCUMENTATION "Documentation="
#define USUAL_PROGRAM "/usr/local/bin/farshore"
#define PLAIN_PATH "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._+-"

/* The units that the packages install, from packaging/systemd. They name the program without a path. */
static const struct builtin {
    const char *name;
    const char *text;
} builtins[SETUP_UNITS] = {
#include "builtin_timers.h"
#include "builtin_units.h"
};

static const struct {
    const struct builtin *builtin;
    const char *what, *ending, *user, *enabled;
} units[SETUP_UNITS] = {
    [SETUP_UNIT_OBSERVE] = {&builtins[1],
                            "The farshore observer. Run it outside the primary region.", ".service",
                            "farshore", "farshore-observe"},
    [SETUP_UNIT_WALL] = {&builtins[2], "The farshore wallboard.", ".service", "farshore-wall",
                         "farshore-wall@tty1"},
    [SETUP_UNIT_REHEARSE] = {&builtins[3],
                             "The rehearsal, which `farshore setup unit timer` schedules.",
                             ".service", "farshore-rehearse", "farshore-rehearse.timer"},
    [SETUP_UNIT_TIMER] = {&builtins[0], "The schedule of `farshore setup unit rehearse`.", ".timer",
                          NULL, NULL},
};

const char *setup_service_program(const char *program)
{
    /* The sandbox hides a build directory under a home or under /tmp. */
    bool is_installed = (strncmp(program, "/usr/", strlen("/usr/")) == 0 ||
                         strncmp(program, "/opt/", strlen("/opt/")) == 0) &&
                        program[strspn(program, PLAIN_PATH)] == '\0';
    return is_installed ? program : USUAL_PROGRAM;
}

static void put_instructions(enum setup_unit unit, const char *program, struct strbuf *out)
{
    const char *user = units[unit].user;
    STRBUF_PUT(out, "# ", units[unit].what, "\n# Save this as /etc/systemd/system/",
               units[unit].builtin->name, units[unit].ending, "\n");
    if (user == NULL) {
        return;
    }
    if (setup_service_program(program) != program) {
        strbuf_put(
            out,
            "# A service cannot run farshore from where it is now. Install it as " USUAL_PROGRAM
            " first.\n");
    }
    STRBUF_PUT(out, "#   useradd --system --user-group ", user, "\n#   install -d -g ", user,
               " -m 750 /etc/", user, "\n#   systemctl enable --now ", units[unit].enabled, "\n");
    STRBUF_PUT(
        out,
        "# The service cannot read home directories. Before you start it, put its configuration,\n"
        "# creds files and CA certificate into /etc/",
        user,
        ".\n"
        "# A file with a secret belongs to ",
        user,
        ", mode 0600. Copy the nats CLI contexts that the\n"
        "# configuration names into nats/context there, and change the paths in them.\n",
        unit == SETUP_UNIT_OBSERVE
            ? "# The observer opens the logins view and observe. With copies.auto_mirror,\n"
              "# copies.repair_interval or a mirrored object store, it also needs those of "
              "nats.operator.\n"
            : "");
}

void setup_advise_unit(enum setup_unit unit, const char *program, struct strbuf *out)
{
    put_instructions(unit, program, out);
    for (const char *line = units[unit].builtin->text; *line != '\0';) {
        const char *end = strchr(line, '\n');
        FS_ASSERT(end != NULL);
        if (strncmp(line, "Exec", strlen("Exec")) == 0) {
            const char *command = strchr(line, '=') + 1;
            strbuf_printf(out, "%.*s%s", (int)(command - line), line,
                          setup_service_program(program));
            line = command + strlen("farshore");
        }
        /* The host may have no man pages. */
        if (strncmp(line, DOCUMENTATION, strlen(DOCUMENTATION)) != 0) {
            strbuf_put_bytes(out, line, (size_t)(end + 1 - line));
        }
        line = end + 1;
    }
}

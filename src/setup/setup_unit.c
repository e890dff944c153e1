/*
 * setup_unit.c - print the systemd unit of the observer.
 *
 * See: docs/SETUP.md "The observer"
 */
#include <string.h>

#include "setup_advice.h"

#define USUAL_PROGRAM "/usr/local/bin/farshore"
#define PLAIN_PATH "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._+-"

static const char before_program[] =
    "# The farshore observer. Run it outside the primary region. To install it:\n"
    "#   useradd --system farshore\n"
    "#   cp farshore-observe.service /etc/systemd/system/\n"
    "#   systemctl enable --now farshore-observe\n"
    "# The service cannot read home directories. Put its configuration, creds files and CA\n"
    "# certificate into /etc/farshore; a file with a secret belongs to farshore, mode 0600.\n"
    "# Copy the nats CLI contexts that the configuration names into /etc/farshore/nats/context,\n"
    "# and change the paths in them to those files. The observer opens only view and observe.\n"
    "[Unit]\n"
    "Description=farshore observer\n"
    "Documentation=man:farshore(1)\n"
    "Wants=network-online.target\n"
    "After=network-online.target\n"
    "\n"
    "[Service]\n"
    "Type=notify\n"
    "ExecStart=";

static const char after_program[] =
    " observe --config /etc/farshore/farshore.yaml\n"
    "Restart=always\n"
    "RestartSec=2\n"
    "WatchdogSec=60\n"
    "User=farshore\n"
    "StateDirectory=farshore\n"
    "StateDirectoryMode=0700\n"
    "Environment=XDG_STATE_HOME=/var/lib\n"
    "Environment=XDG_CONFIG_HOME=/etc/farshore\n"
    "MemoryMax=256M\n"
    "# The observer only reads its configuration, writes recordings and opens connections.\n"
    "NoNewPrivileges=yes\n"
    "CapabilityBoundingSet=\n"
    "AmbientCapabilities=\n"
    "ProtectSystem=strict\n"
    "ProtectHome=yes\n"
    "PrivateTmp=yes\n"
    "PrivateDevices=yes\n"
    "ProtectClock=yes\n"
    "ProtectControlGroups=yes\n"
    "ProtectHostname=yes\n"
    "ProtectKernelLogs=yes\n"
    "ProtectKernelModules=yes\n"
    "ProtectKernelTunables=yes\n"
    "ProtectProc=invisible\n"
    "RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX\n"
    "RestrictNamespaces=yes\n"
    "RestrictRealtime=yes\n"
    "RestrictSUIDSGID=yes\n"
    "LockPersonality=yes\n"
    "MemoryDenyWriteExecute=yes\n"
    "SystemCallArchitectures=native\n"
    "SystemCallFilter=@system-service\n"
    "UMask=0077\n"
    "\n"
    "[Install]\n"
    "WantedBy=multi-user.target\n";

void setup_advise_unit(const char *program, struct strbuf *out)
{
    /* The sandbox hides a build directory under a home or under /tmp. */
    bool is_installed = (strncmp(program, "/usr/", strlen("/usr/")) == 0 ||
                         strncmp(program, "/opt/", strlen("/opt/")) == 0) &&
                        program[strspn(program, PLAIN_PATH)] == '\0';
    strbuf_put(out, before_program);
    strbuf_put(out, is_installed ? program : USUAL_PROGRAM);
    strbuf_put(out, after_program);
}

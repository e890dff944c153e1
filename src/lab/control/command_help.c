/*
 * command_help.c - what `farshore lab WORD --help` prints.
 *
 * See:   docs/LAB.md and docs/farshore.1 say the same.
 */
#include "command_help.h"

const char help_lab[] =
    "usage: farshore lab [WORD] [OPTION]...\n"
    "\n"
    "Two real NATS regions on this machine, with a WAN between them that breaks on demand.\n"
    "With no word: start a lab, open the console on it, end the lab when the console ends.\n"
    "\n"
    "  up       start a lab and wait until it is usable\n"
    "  status   what runs, what is broken on purpose, what the workload counted\n"
    "  fault    break something, or mend it\n"
    "  audit    is each message that the workload was promised there, once?\n"
    "  down     end the lab; nothing stays but its logs\n"
    "\n"
    "Every word takes --dir DIR: the lab's directory, $XDG_RUNTIME_DIR/farshore-lab by default\n"
    "(else /tmp/farshore-lab-UID). `farshore lab WORD --help` says more.\n";

const char help_up[] =
    "usage: farshore lab up [OPTION]...\n"
    "\n"
    "Start real nats-servers on loopback as a super-cluster, joined by a proxy that plays the "
    "WAN,\n"
    "make streams, mirrors and consumers, start a workload, and return when all of it is usable.\n"
    "Progress goes to standard error; the last line on standard output is the path of the\n"
    "configuration for the console. On failure, or when interrupted, nothing is left running.\n"
    "\n"
    "  --dir DIR            the lab's directory; made 0700; several labs may run side by side\n"
    "  --base-port PORT     first of a block of 64 ports (default: the first free block from\n"
    "                       14200 on)\n"
    "  --nats-server PATH   the server to run (default: $FARSHORE_NATS_SERVER, else the newest of\n"
    "                       ~/.cache/farshore/servers/nats-server-VERSION, else the path's)\n"
    "  --topology T         3+3+1 (default): regions rg1, rg2 and the arbiter rg3; or 3+3\n"
    "  --rate N             messages a second of the workload (default 100; 0: no workload)\n"
    "  --streams N          more streams with mirrors beside AGENTESE and EVENTS (default 0)\n"
    "  --auth MODE          password (default); or operator: JWT accounts and creds files\n"
    "  --tls                clients connect over TLS, verified by a CA of the lab's own\n"
    "  --accounts N         application accounts, 1 (default) to 8: APP, APP2 and so on, each\n"
    "                       with streams, mirrors and a workload\n"
    "  --no-observer        without `farshore observe`, which else runs as part of the lab\n"
    "  --no-dns             without DNS servers: else PowerDNS, BIND and Unbound run where they "
    "are\n"
    "                       there (scripts/dns-servers), and clients find their region by them\n"
    "\n"
    "For the nats CLI: XDG_CONFIG_HOME=DIR nats --context app-rg2 stream ls\n"
    "\n"
    "exit: 0 usable; 1 failed, with the reason; 64 usage\n";

const char help_status[] = "usage: farshore lab status [--dir DIR] [--json]\n"
                           "\n"
                           "  --dir DIR   the lab's directory\n"
                           "  --json      one object: dir, config, nats_server, topology, "
                           "nodes, workload, apps, control,\n"
                           "              ways, disks, faults, auth, tls, accounts (docs/LAB.md)\n"
                           "\n"
                           "exit: 0; 1 no lab runs there; 64 usage\n";

const char help_fault[] =
    "usage: farshore lab fault [--dir DIR] FAULT\n"
    "\n"
    "Servers; REGION is rg1, rg2 or rg3, NODE as rg1-n1; or dns, with ns1 to ns3 and resolver:\n"
    "  kill REGION[/NODE]     SIGKILL; a whole region takes its application endpoint along\n"
    "  term REGION[/NODE]     SIGTERM: the servers say goodbye\n"
    "  stop REGION[/NODE]     SIGSTOP: frozen, sockets stay open; a region with its application\n"
    "  cont REGION[/NODE]     SIGCONT\n"
    "  start REGION[/NODE]    start what was killed or has ended\n"
    "\n"
    "The WAN; A and B are two of rg1, rg2, rg3 and here (the console's own site):\n"
    "  cut A-B                close every connection, refuse new ones\n"
    "  stall A-B              a black hole: connections stay open and carry nothing\n"
    "  delay A-B MS           add MS milliseconds to the round trip, half of it each way\n"
    "  bandwidth A-B BYTES    bytes a second each way, all connections together; 0 is unlimited\n"
    "  heal A-B               lift all of these\n"
    "\n"
    "The rest:\n"
    "  app 503|down|ok REGION   what the region's application answers to GET /healthz\n"
    "  control down|up          the canary of our own link\n"
    "  disk full|ok REGION      no space left on the region's disks\n"
    "\n"
    "kill, term, stop, cont and start wait until the processes are as told, at most 10 s.\n"
    "exit: 0 done; 1 failed or unsupported here, with the reason; 64 usage, unknown name\n";

const char help_down[] =
    "usage: farshore lab down [--dir DIR]\n"
    "\n"
    "End the lab: every process of it is gone when this returns, also after a lost supervisor.\n"
    "Kept: DIR/logs. With no lab there it says so and is content.\n"
    "\n"
    "exit: 0; 1 something would not end; 64 usage\n";

const char help_audit[] =
    "usage: farshore lab audit [--dir DIR] [--json]\n"
    "\n"
    "Is each message that the workload was promised there, exactly once? Reads every message of "
    "the\n"
    "streams that take its subjects now, and changes nothing.\n"
    "\n"
    "  --dir DIR   the lab's directory\n"
    "  --json      one object: the counts, also by account, and each stream\n"
    "              with its subjects and consumers\n"
    "\n"
    "exit: 0 yes; 1 no, or it could not be told; 64 usage\n";

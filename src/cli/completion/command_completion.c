/*
 * command_completion.c - `farshore completion SHELL`: the scripts, and the hidden subcommand that
 * they call.
 *
 * See:   completion.h; scripts/man.py copies the scripts to packaging/completions
 */
#include <stdio.h>
#include <string.h>

#include "completion.h"

/* clang-format off */
static const char bash_script[] =
    "# Completion of farshore for bash 4.3 or later, from `farshore completion bash`.\n"
    "# shellcheck shell=bash\n"
    "\n"
    "_farshore() {\n"
    "    local line=${COMP_LINE:0:COMP_POINT} i\n"
    "    local -a words=() response=()\n"
    "    # bash splits words at = and :, so join the parts that have no space between them.\n"
    "    for ((i = 0; i <= COMP_CWORD; i++)); do\n"
    "        if ((i == 0)) || [[ $line == [[:space:]]* ]]; then\n"
    "            words+=(\"\")\n"
    "        fi\n"
    "        line=${line#\"${line%%[![:space:]]*}\"}\n"
    "        words[-1]+=${line:0:${#COMP_WORDS[i]}}\n"
    "        line=${line:${#COMP_WORDS[i]}}\n"
    "    done\n"
    "    words=(\"${words[@]//[\\\"\\'\\\\]/}\")\n"
    "    mapfile -t response < <(\"${1/#\\~/$HOME}\" completion __complete \"${words[@]:1}\" 2>/dev/null)\n"
    "    COMPREPLY=()\n"
    "    case ${response[0]-} in\n"
    "    files) compopt -o default ;;\n"
    "    dirs) compopt -o dirnames ;;\n"
    "    words)\n"
    "        response=(\"${response[@]:1}\")\n"
    "        COMPREPLY=(\"${response[@]%%$'\\t'*}\")\n"
    "        ;;\n"
    "    esac\n"
    "}\n"
    "\n"
    "complete -F _farshore farshore\n";

static const char zsh_script[] =
    "#compdef farshore\n"
    "# Completion of farshore for zsh, from `farshore completion zsh`.\n"
    "\n"
    "_farshore() {\n"
    "    local program=${${(Q)words[1]}/#\\~/$HOME}\n"
    "    local -a typed response\n"
    "    typed=(\"${(@Q)words[2,CURRENT-1]}\" \"${(Q)PREFIX}\")\n"
    "    response=(\"${(@f)$($program completion __complete \"${typed[@]}\" 2>/dev/null)}\")\n"
    "    [[ $PREFIX == -*=* ]] && compset -P 1 '*='\n"
    "    case $response[1] in\n"
    "    files) _files ;;\n"
    "    dirs) _files -/ ;;\n"
    "    words)\n"
    "        shift response\n"
    "        response=(\"${(@)response/$'\\t'/:}\")\n"
    "        _describe farshore response\n"
    "        ;;\n"
    "    *) return 1 ;;\n"
    "    esac\n"
    "}\n"
    "\n"
    "# From $fpath this file is the function's body; when it is sourced, it registers the function.\n"
    "if [[ $funcstack[1] == _farshore ]]; then\n"
    "    _farshore \"$@\"\n"
    "else\n"
    "    compdef _farshore farshore\n"
    "fi\n";

static const char fish_script[] =
    "# Completion of farshore for fish, from `farshore completion fish`.\n"
    "\n"
    "function __farshore_response\n"
    "    set -l words (commandline -opc)\n"
    "    set -l current (commandline -ct)\n"
    "    set -l program (string replace -r '^~' $HOME -- $words[1])\n"
    "    set -e words[1]\n"
    "    type -q $program; and $program completion __complete $words \"$current\" 2>/dev/null\n"
    "end\n"
    "\n"
    "function __farshore_wants_files\n"
    "    set -l response (__farshore_response)\n"
    "    test \"$response[1]\" = files\n"
    "end\n"
    "\n"
    "function __farshore_candidates\n"
    "    set -l response (__farshore_response)\n"
    "    set -l option (commandline -ct | string match -r -- '^-[^=]*=')\n"
    "    set -l value (commandline -ct | string replace -r -- '^-[^=]*=' '')\n"
    "    switch \"$response[1]\"\n"
    "        case dirs\n"
    "            printf '%s\\n' \"$option\"(__fish_complete_directories \"$value\")\n"
    "        case words\n"
    "            set -e response[1]\n"
    "            printf '%s\\n' \"$option\"$response\n"
    "    end\n"
    "end\n"
    "\n"
    "complete -c farshore -f -a '(__farshore_candidates)'\n"
    "complete -c farshore -F -n __farshore_wants_files\n";
/* clang-format on */

#define SHELLS 3

static const char *const shells[SHELLS] = {"bash", "zsh", "fish"};
static const char *const scripts[SHELLS] = {bash_script, zsh_script, fish_script};

static int print_script(const char *const *operands, size_t count)
{
    if (count != 1) {
        return usage_error("completion needs one shell: bash, zsh or fish");
    }
    for (size_t i = 0; i < SHELLS; i++) {
        if (strcmp(operands[0], shells[i]) == 0) {
            fputs(scripts[i], stdout);
            return 0;
        }
    }
    return unknown_word("shell", operands[0], shells, SHELLS);
}

static int print_candidates(const char *const *words, size_t count)
{
    struct completion_line line;
    TEXT_BUF(response);
    completion_parse(words, count, &line);
    completion_respond(&line, &response);
    fputs(response.text, stdout);
    return 0;
}

/* The words after __complete are an unfinished line, which the option parser would refuse. */
static int run_unparsed(int argc, char **argv)
{
    const char *const *operands = (const char *const *)argv + 1;
    size_t count = (size_t)argc - 1;
    if (count > 1 && strcmp(operands[0], "__complete") == 0) {
        return print_candidates(operands + 1, count - 1);
    }
    if (count == 2 && (strcmp(operands[1], "--help") == 0 || strcmp(operands[1], "-h") == 0)) {
        return command_print_help(argv[0], NULL);
    }
    return print_script(operands, count);
}

static int run_completion(const struct options *options)
{
    return print_script(options->operands, options->operand_count);
}

const struct command cmd_completion = {
    .name = "completion",
    .arguments = "bash|zsh|fish",
    .summary = "print the completion script for a shell",
    .details = "The Debian package installs these scripts. Otherwise, add one line to your shell's "
               "startup file:\n"
               "  ~/.bashrc                   source <(farshore completion bash)\n"
               "  ~/.zshrc, after compinit    source <(farshore completion zsh)\n"
               "  ~/.config/fish/config.fish  farshore completion fish | source\n"
               "Regions are read from the configuration, and runs from this machine's journals. "
               "Completion\n"
               "never contacts a server.\n",
    .run_subcommand = run_unparsed,
    .run = run_completion,
};

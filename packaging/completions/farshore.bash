# Completion of farshore for bash 4.3 or later, from `farshore completion bash`.
# shellcheck shell=bash

_farshore() {
    local line=${COMP_LINE:0:COMP_POINT} i
    local -a words=() response=()
    # bash splits words at = and :, so join the parts that have no space between them.
    for ((i = 0; i <= COMP_CWORD; i++)); do
        if ((i == 0)) || [[ $line == [[:space:]]* ]]; then
            words+=("")
        fi
        line=${line#"${line%%[![:space:]]*}"}
        words[-1]+=${line:0:${#COMP_WORDS[i]}}
        line=${line:${#COMP_WORDS[i]}}
    done
    words=("${words[@]//[\"\'\\]/}")
    mapfile -t response < <("${1/#\~/$HOME}" completion __complete "${words[@]:1}" 2>/dev/null)
    COMPREPLY=()
    case ${response[0]-} in
    files) compopt -o default ;;
    dirs) compopt -o dirnames ;;
    words)
        response=("${response[@]:1}")
        COMPREPLY=("${response[@]%%$'\t'*}")
        ;;
    esac
}

complete -F _farshore farshore

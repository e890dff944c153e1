# Completion of farshore for fish, from `farshore completion fish`.

function __farshore_response
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l program (string replace -r '^~' $HOME -- $words[1])
    set -e words[1]
    type -q $program; and $program completion __complete $words "$current" 2>/dev/null
end

function __farshore_wants_files
    set -l response (__farshore_response)
    test "$response[1]" = files
end

function __farshore_candidates
    set -l response (__farshore_response)
    set -l option (commandline -ct | string match -r -- '^-[^=]*=')
    set -l value (commandline -ct | string replace -r -- '^-[^=]*=' '')
    switch "$response[1]"
        case dirs
            printf '%s\n' "$option"(__fish_complete_directories "$value")
        case words
            set -e response[1]
            printf '%s\n' "$option"$response
    end
end

complete -c farshore -f -a '(__farshore_candidates)'
complete -c farshore -F -n __farshore_wants_files

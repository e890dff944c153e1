#!/bin/sh
# Installs the watcher and the gate beside a running nats-server, adds the tag farshore:gate to the
# server's configuration, and has the server reload that. The server is not restarted. install.sh runs this.
#
#   UNIT           the server's systemd unit
#   SERVER_CONFIG  its configuration file; by default that of its command line
#   STORE          its store_dir; by default that of its command line or configuration
#   GATE_OPTIONS   for both the gate and the watcher, such as --key-file FILE for an encrypted store
: "${UNIT:=nats-server}" "${GATE_OPTIONS:=}"
UNIT=${UNIT%.service}.service

# The value of an option in the server's command line.
server_option() {
    tr '\0' ' ' <"/proc/$pid/cmdline" | sed -nE "s/.* --?($1)[ =]([^ ]+).*/\2/p"
}

# The values of a key in the files.
values_of() {
    key=$1
    shift
    sed -nE "\%^\s*(#|//)%d; s/^([^#]*[[:space:]{,\"])?$key\"?[[:space:]:=]+[\"']?([^[:space:]\"',;}]+).*/\2/Ip" "$@"
}

# A configuration file, and all that it includes.
config_files() {
    echo "$1"
    values_of include "$1" | while read -r name; do
        config_files "$(dirname "$1")/$name"
    done
}

is_config_valid() {
    "/proc/$pid/exe" -t -c "$SERVER_CONFIG" >/dev/null 2>&1
}

# count WORD FILE...: how often the files have it, outside of lines that are only a comment.
count() {
    word=$1
    shift
    grep -hvE '^\s*(#|//)' "$@" | grep -oiE "$word" | wc -l
}

# leave_tag REASON
leave_tag() {
    fail "the server's configuration is unchanged, because $1.
Add \"farshore:gate\" to its server_tags. If $SERVER_CONFIG and its includes have none, add this line:
    server_tags: [\"farshore:gate\"]
Then run this again."
}

# add_tag FILE...: a second server_tags would replace the first. So this edits only if it has read every
# file, those have no server_tags or one plain list, and the server can test the result.
add_tag() {
    list='^(\s*"?server_tags"?\s*[:=]?\s*\[)'
    for file in "$@"; do
        [ -f "$file" ] || leave_tag "this script cannot follow an include"
    done
    [ "$(count '(^|[[:space:]{,;])include\s' "$@")" -eq $(($# - 1)) ] || leave_tag "this script cannot follow an include"
    case $(count server_tags "$@"),$(count "$list" "$@") in
    0,0) target=$SERVER_CONFIG edit="\$a server_tags: [\"farshore:gate\"]" ;;
    1,1) target=$(grep -liE "$list" "$@") edit="s%$list%\1\"farshore:gate\", %I" ;;
    *) leave_tag "server_tags is not one list at the start of a line" ;;
    esac
    is_config_valid || leave_tag "\"nats-server -t\" rejects it here, perhaps for lack of the service's variables"
    sed -E --follow-symlinks --in-place=.before-farshore "$edit" "$target"
    if ! is_config_valid; then
        cp "$(realpath "$target").before-farshore" "$target"
        leave_tag "nats-server rejected the edit"
    fi
    echo "Added the tag farshore:gate to $target"
}

install_for_server() {
    install_unit "$@" -e "s|--store \"/var/lib/nats\"|--store \"$STORE\"${GATE_OPTIONS:+ $GATE_OPTIONS}|" \
        -e "s|^User=nats|User=$user|" -e "s|=nats-server.service|=$UNIT|"
}

pid=$(systemctl show --property MainPID --value "$UNIT")
[ "$pid" -gt 0 ] || fail "$UNIT is not running: start it, or set UNIT in the file settings"
user=$(systemctl show --property User --value "$UNIT")
: "${user:=root}" "${SERVER_CONFIG:=$(server_option 'c|config')}"
[ -f "$SERVER_CONFIG" ] || fail "cannot find the server's configuration: set SERVER_CONFIG in the file settings"
# shellcheck disable=SC2046 # one word for each file
set -- $(config_files "$SERVER_CONFIG")
: "${STORE:=$(server_option 'sd|store_dir')}"
: "${STORE:=$(values_of store_dir "$@")}"
[ -d "${STORE:-unknown}/jetstream" ] || fail "cannot find the server's store_dir: set STORE in the file settings"
case $STORE$GATE_OPTIONS in
*[\"\\%\$\|\&]*) fail "STORE or GATE_OPTIONS has a special character; install the files of \"farshore setup gate\" instead" ;;
esac
"$PROGRAM" config check --config etc/gate.yaml >/dev/null || fail "this host's farshore rejects gate.yaml"

# A gate that fails keeps its server from starting. So the watcher, which has the same options, goes first.
install_etc "${DESTDIR:-}/etc/farshore-gate" "$user"
install_for_server farshore-watcher.service /etc/systemd/system
start_unit farshore-watcher
install_for_server farshore-gate.conf "/etc/systemd/system/$UNIT.d"
sed -E 's%(^|\s)(#|//).*%%' "$@" | grep -qE "farshore:gate([]\"',[:space:]]|\$)" || add_tag "$@"
systemctl reload "$UNIT" || fail "$UNIT cannot reload: restart it, so that it reports the tag"
echo "The gate and the watcher are installed for $STORE"

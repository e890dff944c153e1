#!/bin/sh
# Installs this folder, which `farshore setup` wrote. It is safe to run again.
#
#   sh install.sh HOST...    on each host in turn, through ssh and sudo; stops at the first failure
#   sudo sh install.sh       on this host
#
# steps.sh has what is done on a host. Put your own values for its variables into a file `settings` in
# this folder, which farshore never replaces. DESTDIR is put before each path that is installed.
set -eu
cd "$(dirname "$0")"

fail() {
    echo "install.sh: $*" >&2
    exit 1
}

# install_etc FOLDER OWNER: replace each file atomically, and remove those that only an earlier run had.
# A file that no run has installed is kept as FILE~.
install_etc() {
    mkdir -p "$1"
    touch "$1/.installed"
    for path in etc/*; do
        name=${path#etc/}
        [ ! -e "$1/$name" ] || [ -e "$1/$name~" ] || grep -qxF "$name" "$1/.installed" || cp -p "$1/$name" "$1/$name~"
        install -m 600 "$path" "$1/.new"
        chown "$2" "$1/.new"
        mv "$1/.new" "$1/$name"
    done
    while read -r name; do
        [ -e "etc/$name" ] || rm -f "$1/$name"
    done <"$1/.installed"
    ls etc >"$1/.installed"
}

# install_unit FILE FOLDER [SED-OPTION...]: a different file of that name is kept as FILE~.
install_unit() {
    file=$1 folder=${DESTDIR:-}$2
    shift 2
    mkdir -p "$folder"
    sed -e '1,/^\[/{/^#/d}' -e "s|=/usr/local/bin/farshore |=$PROGRAM |" "$@" "$file" >"$folder/.new"
    install -C -b -m 644 "$folder/.new" "$folder/$file"
    rm "$folder/.new"
    systemctl daemon-reload
}

# A service with a wrong option ends within moments of its start.
start_unit() {
    systemctl enable --quiet "$1"
    systemctl restart "$1"
    sleep 2
    systemctl is-active --quiet "$1" || fail "$1 has ended; see \"journalctl -u $1\""
}

for host in "$@"; do
    echo "Installing on $host"
    copy=$(tar -cf - . | ssh -- "$host" 'copy=$(mktemp -d) && tar -xmof - -C "$copy" && echo "$copy"')
    copy=$(echo "$copy" | tail -n 1) # a login script may have printed more
    ssh -qt -- "$host" "trap 'rm -r \"$copy\"' EXIT; sudo sh \"$copy/install.sh\"" ||
        fail "the installation failed on $host; the hosts after it are unchanged"
done
[ $# -eq 0 ] || exit 0

umask 022
[ -w "${DESTDIR:-}/etc" ] || fail "name the hosts, or run this as root to install on this host"
# shellcheck source=/dev/null
[ ! -f settings ] || . ./settings
: "${PROGRAM:=$(command -v farshore || echo /usr/local/bin/farshore)}"
[ -x "$PROGRAM" ] || fail "farshore is not installed on this host: $PROGRAM is missing"
# shellcheck source=/dev/null
. ./steps.sh

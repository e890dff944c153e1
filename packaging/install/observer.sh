#!/bin/sh
# Installs the observer, and starts it again. install.sh runs this.
etc=${DESTDIR:-}/etc/farshore

id farshore >/dev/null 2>&1 || useradd --system --user-group farshore
install_etc "$etc" farshore
if ! findings=$(runuser -u farshore -- "$PROGRAM" config check --config "$etc/farshore.yaml") ||
    echo "$findings" | grep -q 'warning: '; then
    echo "$findings" >&2
    echo "install.sh: warning: add what the observer needs of the above, such as a webhook's secret" >&2
fi
install_unit farshore-observe.service /etc/systemd/system
start_unit farshore-observe
echo "The observer is running."

#!/bin/sh
# Installs this folder's files for Signet's Debian package, and starts the node. Files that it replaces are kept as
# numbered backups in /etc/signet.
set -eu
cd -- "$(dirname -- "$0")"

fail() {
	printf 'install.sh: %s\n' "$@" >&2
	exit 1
}

[ "$(id -u)" = 0 ] || fail 'run this script with sudo'
[ -d /etc/signet ] || fail "install Signet's package first"
[ ! -e /var/lib/signet/raft ] ||
	fail 'this machine already has a node' \
		'to change its configuration, edit /etc/signet/signet.hcl and restart the service' \
		"to start over, stop the service and move /var/lib/signet aside; this discards the node's keys and data"
[ -f tls.key ] || fail 'tls.key is missing, because this script removes it; copy the folder to this machine again'

for file in signet.hcl tls.crt tls.key ca.crt; do
	if [ -f "$file" ]; then
		install --backup=numbered -o signet -g signet -m 0600 "$file" /etc/signet/
	fi
done
install -d -o signet -g signet -m 0700 /var/lib/signet /var/backups/signet

runuser -u signet -- signet server --config /etc/signet/signet.hcl --check
systemctl enable --now signet

rm tls.key
echo 'The node is running. Its key is now only in /etc/signet on this machine.'

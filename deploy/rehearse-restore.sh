#!/bin/sh
# Rehearses a restore: restores a backup in a temporary directory, starts a copy of the CA there, lists
# its certificates, and deletes the copy. See docs/guide/backup.md.
#
# The copy has its own config file, and listens only on sockets in its directory. Never give it your
# [gossip], [database] or [notices] section, or your journal_dir: through them it could reach production.
set -eu

usage() {
  cat <<END
usage: $(basename "$0") BACKUP [COMMAND...]

COMMAND runs in the copy's directory, in place of \`akamu cert list\`. That
directory is then deleted, so give any output file an absolute path.

Environment:
  PASSPHRASE_FILE    default: /etc/akamu-backup-passphrase
  KEY_PASSWORD_FILE  default: the installed node's key_password_file, or
                     else /etc/akamu-key-password, if it exists
  CA_IDS             the id of each [[ca]] section, the default CA's first
END
}

absolute() {
  case $1 in
    /*) printf %s "$1" ;;
    *) printf %s "$PWD/$1" ;;
  esac
}

write_config() {
  cat <<END
listen_addr = "unix:$PWD/acme.sock"
base_url = "https://localhost"
[tls]
enabled = false
[admin]
listen_addr = "unix:$PWD/admin.sock"
END
  directory=data/ca is_default=true
  for id in ${CA_IDS:-default}; do
    $is_default || directory=data/ca/$id
    cat <<END
[[ca]]
id = "$id"
is_default = $is_default
key_file = "$directory/key.pem"
cert_file = "$directory/cert.pem"
END
    [ ! -e password ] || echo 'key_password_file = "password"'
    is_default=false
  done
}

default_password() {
  file=$(sed -n "s/^[[:space:]]*key_password_file *= *[\"']\([^\"']*\).*/\1/p" /etc/akamu/akamu.toml 2>/dev/null | head -n 1)
  if [ -e "$file" ]; then printf %s "$file"; else printf /etc/akamu-key-password; fi
}

fail() {
  [ ! -e log ] || cat log >&2
  [ -e password ] || password="none, because $password is missing"
  cat >&2 <<END
The rehearsal has failed, with the error above. It used:
  passphrase:   $passphrase
  key password: $password
To name other files or CA IDs, see: $(basename "$0") --help
END
  exit 1
}

# `akamu ready --wait` would also wait for a server that has exited.
await_socket() {
  for _ in $(seq 600); do
    [ ! -S admin.sock ] || return 0
    kill -0 "$server" 2>/dev/null || return
    sleep 1
  done
}

clean_up() {
  [ -z "$server" ] || kill "$server" 2>/dev/null || :
  wait
  rm -rf "$copy"
}

case ${1-} in
  -h | --help) usage && exit ;;
  '' | -*) usage >&2 && exit 2 ;;
esac
backup=$(absolute "$1")
shift
[ $# -gt 0 ] || set -- akamu cert list
command -v -- "$1" >/dev/null || { echo "$1: no such command" >&2 && exit 2; }
passphrase=$(absolute "${PASSPHRASE_FILE:-/etc/akamu-backup-passphrase}")
password=$(absolute "${KEY_PASSWORD_FILE:-$(default_password)}")
unset AKAMU_SERVER AKAMU_TOKEN

copy=$(mktemp -d) server=
trap clean_up EXIT
trap 'exit 1' HUP INT PIPE TERM
cd "$copy"
if [ -n "${KEY_PASSWORD_FILE-}" ] || [ -e "$password" ]; then install -m 600 "$password" password; fi
write_config >akamu.toml
echo 'Restoring an isolated copy. Ignore the advice about its journal, its config' >&2
echo 'file and other nodes.' >&2
akamu restore "$backup" --ca-files "$passphrase" --yes || fail
if [ ! -e password ] && grep -qs 'ENCRYPTED' data/ca/key.pem; then
  echo 'The CA keys are encrypted, but there is no key password.' >&2
  fail
fi
akamu serve >log 2>&1 &
server=$!
await_socket && akamu ready --wait || fail
"$@"
echo 'The rehearsal has worked. Deleting the copy.' >&2

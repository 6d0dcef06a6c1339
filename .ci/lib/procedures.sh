# Steps that several stages share. Sourced after blocks.sh.

directory=https://ca.example.com/acme/directory

step() {
  echo "== ${SECONDS} s: $1"
}

# join HOST [INVITING_HOST]: expects the output of `akamu cluster invite` in the file `invitation`.
join() {
  copy "${2-node1}" akamu.invite "$1" akamu.invite
  grep -oE '\w{4,}(-\w{4,}){3,}' "$scratch/invitation" | tail -n 1 |
    follow_on_terminal "$1" cluster/join-the-other-nodes.1
  follow "$1" cluster/join-the-other-nodes.2
}

# `cluster status` succeeds only if every node that it knows of is reachable.
sees_peers() {
  local status
  status=$(on "$1" akamu cluster status) && grep -q " of $(($2 + 1)) nodes\? reachable" <<<"$status"
}

# `akamu status` shows no error and no warning, except about this machine's disk.
is_clean() {
  local status
  status=$(on "$1" akamu status --json) &&
    jq -e '[.findings[] | select(.severity != "advice" and .code != "disk-low")] | debug | . == []' <<<"$status"
}

run_lego() {
  on www lego --server "$directory" --accept-tos --email ops@example.com --http --domains www.example.com "$@"
}

# serial_of HOST CERTIFICATE_FILE
serial_of() {
  on "$1" openssl x509 -noout -serial -in "$2" | cut -d = -f 2
}

# Reads the output of `akamu eab create`.
find_hmac_key() {
  grep -oE '[A-Za-z0-9_-]{43,}' | tail -n 1
}

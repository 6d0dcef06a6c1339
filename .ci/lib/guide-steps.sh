# The parts of the guide that the stages `guide` and `systemd` follow alike, on node1.
# Sourced after procedures.sh.

backups=/var/backups/akamu

follow_operators() {
  paste_on node1 operators/create-the-first-administrator.1
  check 'the console asks for the token' contains "$(on node1 curl -sSL http://127.0.0.1:8081/)" 'name="token"'
}

follow_policy() {
  add_settings node1 policy/require-an-eab-key.1
  paste_on node1 policy/require-an-eab-key.1 | tee "$scratch/eab"
  add_and_reload policy/restrict-names.1
  add_settings node1 policy/set-the-lifetime.1
  paste_on node1 policy/set-the-lifetime.1
  add_and_reload policy/profiles.1
  paste_on node1 policy/impose-a-profile.1
  add_and_reload policy/rate-limits.1
}

follow_manual_issuance() {
  paste_on node1 manual-issuance/{sign-a-csr.{1,2},create-a-key-and-a-certificate.1}
  add_and_reload manual-issuance/make-certificates-last-longer.1
  paste_on node1 manual-issuance/renew.{1,2}
  add_and_reload manual-issuance/policy.1
}

follow_revocation() {
  local serial
  serial=$(serial_of node1 printer.crt)
  fill_in revocation/revoke-one-certificate.2 6cdfbe199708 "${serial:0:12}"
  paste_on node1 revocation/revoke-one-certificate.{1,2}
  follow_on_terminal node1 revocation/replace-many-certificates-at-once.1 <<<yes
  add_settings node1 revocation/ocsp.1
  paste_on node1 revocation/ocsp.{1,2} | tee "$scratch/ocsp"
  check 'OCSP reports the revocation' grep -q 'printer.crt: revoked' "$scratch/ocsp"
}

take_root_key_offline() {
  paste_on node1 keys/{take-the-root-key-offline.1,verify-an-offline-copy.1}
  delete_earlier_backups keys/take-the-root-key-offline.2
}

encrypt_key_files() {
  paste_on node1 keys/encrypt-the-key-files.1
  add_settings node1 keys/encrypt-the-key-files.1
  paste_on node1 keys/encrypt-the-key-files.2
}

# delete_earlier_backups BLOCK
delete_earlier_backups() {
  on node1 touch "$backups/akamu-2020-01-01T000000Z.backup"
  paste_on node1 "$1"
  check 'only the new backup is left' test "$(on node1 find "$backups" -name '*Z.backup' -printf '%i')" = \
    "$(on node1 stat -c %i "$backups/akamu.backup")"
}

renew_intermediate() {
  paste_on node1 keys/{renew-the-intermediate,replace-the-intermediate-key}.1
}

rehearse_restore() {
  paste_on "${1-node1}" backup/rehearse-a-restore.1 | tee "$scratch/rehearsal"
  check 'the rehearsal lists the certificates' grep -q www.example.com "$scratch/rehearsal"
  check 'it does not advise changing a file of the real node' test "$(grep -c secret-readable "$scratch/rehearsal")" = 0
}

# paste_on HOST BLOCK…: on a terminal where nothing is typed, so a block fails if it asks a question.
paste_on() {
  local block
  for block in "${@:2}"; do follow_on_terminal "$1" "$block" </dev/null || return; done
}

add_and_reload() {
  add_settings node1 "$1"
  on node1 akamu reload
}

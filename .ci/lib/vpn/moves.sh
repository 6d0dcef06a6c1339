# Follows "Move an existing VPN" in docs/topics/vpn.md on one host, which runs Akamu and the gateways.
# Sourced by .ci/stages/vpn.

# The gateways trust only the first CA's intermediate, and its users have a profile of that CA.
move_from_first_ca() {
  local host=first
  step 'a VPN moves from the first CA'
  create_single_host "$host"
  here akamu init --host ca.example.com --port 443 --networks none --yes
  take_files people/set-it-up.1.toml | sed -n '/^\[profiles/,/^\[tokens/p' | sed '$d; /^ca = /d' | allow_common_names |
    here tee -a akamu.toml >/dev/null
  here sh -ec 'akamu ca create; akamu service install --now; akamu ready --wait
    akamu cert create vpn.example.com; cp /var/lib/akamu/data/ca/root.pem .
    for name in alice bob; do akamu cert create $name --profile staff; done
    curl -fsS --cacert root.pem https://ca.example.com/ca/chain | openssl x509 -addtrust clientAuth -out old.pem'
  trust_both_cas
  here sed -i '/^description = "Staff VPN"/a ca = "people"' /etc/akamu/akamu.toml
  finish_move
}

move_from_easy_rsa() {
  local host=easy
  step 'a VPN moves from easy-rsa'
  create_single_host "$host"
  create_easy_rsa_ca
  check "easy-rsa's last CRL misses the leaver" \
    here openssl verify -crl_check -CRLfile old-ca/crl.pem -CAfile old-ca/ca.crt leaver.crt
  here akamu init --from old-ca --from-password-file password --host ca.example.com --port 443 --networks none
  here sh -ec 'akamu service install; systemctl start akamu; akamu ready --wait; akamu cert import old-ca'
  check 'the node has no finding about the import' has_no_finding imports-uncovered index-lines-unapplied
  trust_both_cas
  local user
  for user in thief leaver; do add_user "$user" "$host" "$user".{crt,key}; done
  rejects "$revoked" thief leaver

  # easy-rsa's certificates name the first CA certificate, so the servers keep that one.
  here akamu ca renew --yes
  eventually is_renewed
  check 'the renewed CA passes strict checks' here openssl verify -x509_strict -CAfile renewed.pem renewed.pem
  refresh_crls
  admits alice
  rejects "$revoked" thief

  take_files people/set-it-up.1.toml | sed -n '/^\[profiles/,/^\[tokens/p' | sed '$d' | allow_common_names |
    here tee -a /etc/akamu/akamu.toml >/dev/null
  finish_move
}

allow_common_names() { sed "/^allowed_identifiers/s/]\$/, 'cn:.+']/"; }

# Steps 1 and 2. The gateways have trusted old.pem so far.
trust_both_cas() {
  take_files people/set-it-up.1.toml | sed '/^\[profiles/,$d' | here tee -a /etc/akamu/akamu.toml >/dev/null
  follow "$host" people/set-it-up.1
  here sh -ec 'akamu ready --wait; cat old.pem /var/lib/akamu/data/people/root.pem >people-root.pem'
  local fetch user
  fetch=$(take_blocks vpn/move-an-existing-vpn.1 | sed 's/^ *//')
  sed -i "s|^curl .*|$fetch \&\&|" "$scratch"/blocks/vpn/{openvpn,freeradius,nginx}.1.sh
  # FreeRADIUS cannot have this setting while it trusts an intermediate.
  sed -i /check_all_crl/d "$scratch/blocks/vpn/freeradius.1.freeradius"
  install_server_files
  # Nor can nginx check CRLs then, so it has trusted the root.
  here sh -c 'cat root.pem /var/lib/akamu/data/people/root.pem >/etc/nginx/people-root.pem'
  start_gateways
  for user in alice bob; do add_user "$user" "$host" "$user".{crt,key}; done
  admits alice bob
}

# Steps 3 to 5. Bob leaves meanwhile.
finish_move() {
  here akamu reload
  follow "$host" vpn/move-an-existing-vpn.2
  add_user alice-new "$host" alice-new.crt "$(here ls alice-new.key 2>/dev/null || echo alice.key)"
  admits alice alice-new bob
  check 'the list has the person who has not moved' contains "$(follow "$host" vpn/move-an-existing-vpn.3)" bob
  here akamu cert revoke --exact-name bob --yes
  refresh_crls
  rejects "$revoked" bob
  check 'then it has no person' test "$(follow "$host" vpn/move-an-existing-vpn.3 | grep -cE 'alice|bob')" = 0

  stop_gateways
  extract_blocks docs/topics/vpn.md
  here cp /var/lib/akamu/data/people/root.pem people-root.pem
  install_server_files
  start_gateways
  admits alice-new
  rejects "$foreign" alice
  stop_gateways
  destroy "$host"
}

create_easy_rsa_ca() {
  here bash -e >"$scratch/easy-rsa.log" 2>&1 <<'END'
echo 'password of the old CA' | tee password >password.copy
export EASYRSA_BATCH=1 EASYRSA_ALGO=ec EASYRSA_PKI=$PWD/old-ca
easyrsa() { /usr/share/easy-rsa/easyrsa --passin=file:password "$@"; }
easyrsa init-pki
easyrsa --passout=file:password.copy --req-cn='Example VPN CA' build-ca
# The server keeps its certificate and its CA file.
easyrsa build-server-full vpn.example.com nopass
cp old-ca/{issued/vpn.example.com.crt,private/vpn.example.com.key} .
tee root.pem old.pem <old-ca/ca.crt
for name in alice bob thief leaver; do
  easyrsa build-client-full "$name" nopass
  # easy-rsa moves the files of a revoked certificate, but its holder keeps a copy.
  cp "old-ca/issued/$name.crt" "old-ca/private/$name.key" .
done
easyrsa revoke thief keyCompromise
easyrsa gen-crl
easyrsa revoke leaver affiliationChanged
END
}

is_renewed() {
  here curl -fsSo renewed.der http://ca.example.com/ca/issuer.cer &&
    here openssl x509 -inform DER -in renewed.der -out renewed.pem &&
    [[ $(serial_of "$host" renewed.pem) != "$(serial_of "$host" old.pem)" ]]
}

# has_no_finding CODE…
has_no_finding() {
  local status code
  status=$(here akamu status --json) || return
  for code; do [[ $status != *"$code"* ]] || return; done
}

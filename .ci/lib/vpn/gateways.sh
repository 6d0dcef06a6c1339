# Runs Debian's OpenVPN and FreeRADIUS on $host, configured as in docs/topics/vpn.md, and connects to them.
# Sourced by .ci/stages/vpn. A user is a pair of files in the home directory: USER.crt and USER.key.

openvpn_folder=/etc/openvpn/server
radius_folder=/etc/freeradius/3.0
server_files=(users-ca.pem vpn.example.com.{crt,key})
# Only the handshake matters, so the machine needs no /dev/net/tun.
no_tunnel=(--dev null --dev-type tun --ifconfig-noexec --route-noexec)

start_gateways() {
  local settings=$scratch/blocks/vpn/freeradius.1.freeradius
  here install -t "$openvpn_folder" -m 600 "${server_files[@]}"
  here install -t "$radius_folder/certs" -o freerad -m 600 "${server_files[@]}"
  here sed -i -E -e '/^\s*(private_key|certificate|ca)_file =/d' \
    -e "/tls-config tls-common \{/r $settings" "$radius_folder/mods-available/eap"
  write_radius_systemctl
  refresh_crls
  start_openvpn
}

stop_gateways() {
  here sh -c 'kill $(cat /run/openvpn.pid /run/freeradius.pid)'
}

refresh_crls() {
  follow "$host" vpn/{openvpn,freeradius}.1 2>>"$scratch/crl.log"
  eventually grep 'Ready to process requests' "$scratch/freeradius.log"
}

# admits DESCRIPTION USER
admits() {
  check "OpenVPN admits $1" contains "$(connect_to_openvpn "$2")" 'Peer Connection Initiated'
  check "FreeRADIUS admits $1" contains "$(connect_to_radius "$2")" 'Sent Access-Accept'
}

# rejects DESCRIPTION USER REASON
rejects() {
  check "OpenVPN rejects $1" contains "$(connect_to_openvpn "$2")" "error=$3"
  check "FreeRADIUS rejects $1" contains "$(connect_to_radius "$2")" ": $3, Sent Access-Reject"
}

start_openvpn() {
  : >"$scratch/openvpn.log"
  here openvpn --cd "$openvpn_folder" --config "$scratch/blocks/vpn/openvpn.1.openvpn" \
    --server 10.8.0.0 255.255.255.0 --local 127.0.0.1 --dh none "${no_tunnel[@]}" \
    --writepid /run/openvpn.pid >>"$scratch/openvpn.log" 2>&1 &
  eventually grep 'Initialization Sequence Completed' "$scratch/openvpn.log"
}

# Adds `restart freeradius` to the host's stand-in for systemctl. As in Debian's unit, it runs as freerad.
write_radius_systemctl() {
  here install /dev/stdin bin/systemctl <<END
#!/bin/bash
[[ \$* == 'restart freeradius' ]] || exec $scratch/bin/systemctl "\$@"
if [[ -e /run/freeradius.pid ]]; then
  kill "\$(</run/freeradius.pid)"
  tail --pid "\$(</run/freeradius.pid)" -s 0.1 -f /dev/null
fi
install -d -o freerad /var/log/freeradius
: >$scratch/freeradius.log
setpriv --reuid freerad --regid freerad --init-groups freeradius -X >>$scratch/freeradius.log 2>&1 &
echo \$! >/run/freeradius.pid
END
}

# connect_to_openvpn USER: prints the server's verdict.
connect_to_openvpn() {
  local port=$((20000 + passed))
  local verdict=":$port (VERIFY ERROR.*|\[.*\] Peer Connection Initiated)"
  here openvpn --config "$scratch/blocks/vpn/openvpn.2.openvpn" --cert "$1.crt" --key "$1.key" \
    --client --remote 127.0.0.1 --lport "$port" "${no_tunnel[@]}" \
    --writepid /run/client.pid >"$scratch/openvpn-client.log" 2>&1 &
  eventually grep -E "$verdict" "$scratch/openvpn.log"
  # An admitted client may have ended already, for lack of a tunnel.
  here sh -c 'kill $(cat /run/client.pid)' 2>/dev/null || true
  grep -Eom 1 "$verdict" "$scratch/openvpn.log"
}

# connect_to_radius USER: prints the server's first certificate error, if any, and its verdict.
connect_to_radius() {
  local log=$scratch/freeradius.log start error
  start=$(wc -l <"$log")
  # The secret is the one that Debian configures for localhost.
  here eapol_test -s testing123 -c /dev/stdin >"$scratch/eapol.log" <<END || true
network={
  key_mgmt=WPA-EAP
  eap=TLS
  identity="user"
  ca_cert="root.pem"
  domain_match="vpn.example.com"
  client_cert="$1.crt"
  private_key="$1.key"
}
END
  error=$(tail -n "+$((start + 1))" "$log" | grep -om 1 'OpenSSL says error.*')
  echo "$error, $(tail -n "+$((start + 1))" "$log" | grep -Eo 'Sent Access-(Accept|Reject)')"
}

# Runs Debian's OpenVPN, FreeRADIUS and nginx on $host, configured as in docs/topics/vpn.md, and connects to them.
# Sourced by .ci/stages/vpn. A user is a pair of files in the home directory: USER.p12 and USER.password.

openvpn_folder=/etc/openvpn/server
radius_folder=/etc/freeradius/3.0
# Only the handshake matters, so the machine needs no /dev/net/tun.
no_tunnel=(--dev null --dev-type tun --ifconfig-noexec --route-noexec)
server_files=({,people-}root.pem vpn.example.com.{crt,key})
nginx_port=8443
revoked='certificate revoked'
# It depends on the chain that the client sends. nginx logs only the last error, which is the missing CRL.
foreign='unable to get local issuer certificate|self-signed certificate in certificate chain|unable to get certificate CRL'

start_gateways() {
  here sed -i -E -e '/^\s*(private_key_file|certificate_file|ca_file|ca_path|ca_path_reload_interval|check_(all_)?crl) =/d' \
    -e "/tls-config tls-common \{/r $scratch/blocks/vpn/freeradius.1.freeradius" "$radius_folder/mods-available/eap"
  here rm -f /etc/nginx/sites-enabled/default
  here tee /etc/nginx/conf.d/staff.conf >/dev/null <<<"server { listen $nginx_port ssl; return 200 welcome;
    error_log $scratch/nginx.log info; ssl_certificate vpn.example.com.crt; ssl_certificate_key vpn.example.com.key;
    $(take_files vpn/nginx.1.nginx) }"
  # The job's last command fails, because nginx is not running yet.
  follow "$host" vpn/nginx.1 2>>"$scratch/crl.log" || true
  here nginx
  refresh_crls
  start_openvpn
}

install_server_files() {
  here install -t "$openvpn_folder" -m 600 "${server_files[@]}"
  here install -t /etc/nginx -m 600 "${server_files[@]}"
  here install -t "$radius_folder/certs" -o freerad -m 600 "${server_files[@]}"
  here install -d -o freerad "$radius_folder/certs/empty"
}

stop_gateways() {
  local each
  for each in openvpn freeradius nginx; do stop_server "$each"; done
}

stop_server() {
  here sh -c "[ ! -e /run/$1.pid ] || { pid=\$(cat /run/$1.pid); rm /run/$1.pid; kill \$pid; tail --pid \$pid -s 0.1 -f /dev/null; }"
}

# Runs the jobs that the servers run every minute.
fetch_crls() {
  local workers
  workers=$(nginx_workers)
  here cp /etc/nginx/crl.pem previous.pem
  follow "$host" vpn/{openvpn,freeradius,nginx}.1 2>>"$scratch/crl.log"
  here cmp -s /etc/nginx/crl.pem previous.pem || eventually have_ended $workers
}

nginx_workers() { pgrep --parent "$(here cat /run/nginx.pid)"; }

have_ended() { ! ps -p "$*"; }

# The restart saves waiting five minutes. As in Debian's unit, FreeRADIUS runs as freerad.
refresh_crls() {
  fetch_crls
  stop_server freeradius
  here install -d -o freerad /var/log/freeradius
  : >"$scratch/freeradius.log"
  here sh -c 'echo $$ >/run/freeradius.pid; exec setpriv --reuid freerad --regid freerad --init-groups freeradius -X' \
    >>"$scratch/freeradius.log" 2>&1 &
  eventually grep 'Ready to process requests' "$scratch/freeradius.log"
}

start_openvpn() {
  : >"$scratch/openvpn.log"
  here openvpn --cd "$openvpn_folder" --config "$scratch/blocks/vpn/openvpn.1.openvpn" \
    --server 10.8.0.0 255.255.255.0 --local 127.0.0.1 --dh none "${no_tunnel[@]}" \
    --writepid /run/openvpn.pid >>"$scratch/openvpn.log" 2>&1 &
  eventually grep 'Initialization Sequence Completed' "$scratch/openvpn.log"
}

# add_user USER HOST CHAIN_FILE KEY_FILE
add_user() {
  echo secret | here tee "$1.password" >/dev/null
  on "$2" openssl pkcs12 -export -in "$3" -inkey "$4" -passout pass:secret | here tee "$1.p12" >/dev/null
}

# admits USER…
admits() {
  local user
  for user; do
    check "OpenVPN admits $user" contains "$(connect_to_openvpn "$user")" 'Peer Connection Initiated'
    check "FreeRADIUS admits $user" radius_admits "$user"
    check "nginx admits $user" contains "$(connect_to_nginx "$user")" welcome
  done
}

radius_admits() { contains "$(connect_to_radius "$1")" 'Sent Access-Accept'; }

# rejects REASON_PATTERN USER…
rejects() {
  local user
  for user in "${@:2}"; do
    check "OpenVPN rejects $user" matches "$(connect_to_openvpn "$user")" "error=($1)"
    check "FreeRADIUS rejects $user" matches "$(connect_to_radius "$user")" ": ($1), Sent Access-Reject"
    check "nginx rejects $user" matches "$(connect_to_nginx "$user")" "verify error: .[0-9]+:($1)"
  done
}

matches() { [[ $1 =~ $2 ]] || { echo "expected /$2/ in: $1"; return 1; }; }

# connect_to_openvpn USER: prints the server's verdict.
connect_to_openvpn() {
  local port=$((20000 + passed))
  local verdict=":$port (VERIFY ERROR.*|\[.*\] Peer Connection Initiated)"
  here openvpn --config "$scratch/blocks/vpn/openvpn.2.openvpn" --pkcs12 "$1.p12" --askpass "$1.password" \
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
  private_key="$1.p12"
  private_key_passwd="$(here cat "$1.password")"
}
END
  error=$(tail -n "+$((start + 1))" "$log" | grep -om 1 'OpenSSL says error.*')
  echo "$error, $(tail -n "+$((start + 1))" "$log" | grep -Eo 'Sent Access-(Accept|Reject)')"
}

# connect_to_nginx USER: prints the response, and what the server logs.
connect_to_nginx() {
  : >"$scratch/nginx.log"
  here curl -sS --cacert root.pem --resolve "vpn.example.com:$nginx_port:127.0.0.1" --cert-type P12 \
    --cert "$1.p12:$(here cat "$1.password")" "https://vpn.example.com:$nginx_port/"
  cat "$scratch/nginx.log"
}

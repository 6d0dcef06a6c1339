# Follows docs/topics/migration.md from `openssl ca` to a cluster of two nodes, then has clients register
# again and changes a node's address. Sourced by .ci/stages/pages.
#
# The host `pki` has the old CA, and then the first node and the proxy. `www` has the clients.

old_url=http://old.example.com:8200/v1/pki

migrate() {
  create_migration_hosts
  step 'openssl ca issues, revokes and exports'
  create_openssl_ca
  follow pki migration/from-openssl-or-easy-rsa.1
  take_over_ca
  forward_old_urls
  connect_clients
  recover_lost_accounts
  grant_names
  change_address
}

create_migration_hosts() {
  local host
  address+=([pki]=10.0.0.41 [peer]=10.0.0.42 [www]=10.0.0.43)
  for host in pki peer www; do
    create_host "$host"
    on "$host" tee /etc/hosts >/dev/null <<<"127.0.0.1 localhost $host
${address[pki]} ca.example.com old.example.com
${address[www]} www.example.com"
  done
  for host in pki peer; do install_akamu "$host"; done
}

# The serial numbers put "//" into the base64 of an OCSP request.
create_openssl_ca() {
  on pki tee openssl.cnf >/dev/null <<END
[ca]
default_ca = old
[old]
private_key = demoCA/key.pem
certificate = demoCA/chain.pem
new_certs_dir = demoCA/newcerts
database = demoCA/index.txt
serial = serial
default_md = sha256
default_days = 30
default_crl_days = 30
policy = policy
copy_extensions = copy
x509_extensions = leaf
[policy]
commonName = supplied
[leaf]
crlDistributionPoints = URI:$old_url/crl
authorityInfoAccess = OCSP;URI:$old_url/ocsp, caIssuers;URI:$old_url/ca
END
  on pki bash -e <<'END'
mkdir -p demoCA/newcerts
request() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@"; }
ca=(-x509 -days 3650 -addext keyUsage=critical,keyCertSign,cRLSign)
request "${ca[@]}" -subj /CN=Root -keyout root.key -out root.pem
request "${ca[@]}" -subj /CN=Issuing -keyout demoCA/key.pem -out demoCA/chain.pem -CA root.pem -CAkey root.key
cat root.pem >>demoCA/chain.pem
touch demoCA/index.txt
echo FFFFFF01 >serial
for name in good revoked; do
  request -subj /CN=$name.example.com -addext subjectAltName=DNS:$name.example.com -keyout $name.key -out $name.csr
  openssl ca -config openssl.cnf -batch -in $name.csr -out $name.pem
done
openssl ca -config openssl.cnf -revoke revoked.pem -crl_reason keyCompromise
END
}

take_over_ca() {
  step 'two nodes take over its key, and both know what it issued and revoked'
  follow pki migration/take-over.{1,2}
  follow pki cluster/invite-the-other-nodes.1 | tee "$scratch/invitation"
  join peer pki
  local host
  for host in pki peer; do
    eventually has_status "http://${address[$host]}/ca" revoked.pem revoked
    eventually has_status "http://${address[$host]}/ca" good.pem good
  done
}

forward_old_urls() {
  step 'the URLs in its certificates keep working'
  on pki tee nginx.conf >/dev/null <<<"events {}
http { include $scratch/blocks/migration/keep-the-old-urls-working.1.nginx; }"
  on pki nginx -c /home/admin/nginx.conf
  # Without pipefail, as in a terminal.
  on pki bash -c "$(take_blocks migration/keep-the-old-urls-working.1)"
  has_status "$old_url" revoked.pem revoked
  has_status "$old_url" good.pem good
  on pki bash -eo pipefail <<END
curl -fsS $old_url/ca | cmp - <(openssl x509 -in demoCA/chain.pem -outform DER)
openssl ocsp -issuer demoCA/chain.pem -cert revoked.pem -no_nonce -reqout request.der
curl -fsS -o response.der $old_url/ocsp/\$(base64 -w0 request.der | sed 's|/|%2F|g; s|+|%2B|g; s|=|%3D|g')
openssl ocsp -respin response.der -CAfile demoCA/chain.pem -resp_text | grep 'Cert Status: revoked'
END
  follow pki migration/move-the-clients.1 | grep good.example.com
}

connect_clients() {
  step 'clients that trust the old root get certificates'
  follow www clients/add-the-root-to-a-trust-store.1
  on pki cat root.pem | on www cmp - akamu.crt
  on www cp akamu.crt /etc/ssl/certs/ca-certificates.crt
  on www install -D /dev/stdin /etc/letsencrypt/cli.ini <<<'non-interactive = true'
  follow www clients/get-a-certificate-with-http-01.1
  run_lego run
  run_caddy
}

recover_lost_accounts() {
  step 'their accounts become unknown, and they register again'
  local caddy=.local/share/caddy
  on www find /etc/letsencrypt/accounts .lego/accounts "$caddy/acme" -name '*.json' \
    -exec sed -i 's|/acme/account/....|/acme/account/lost|' {} +
  (! run_lego run) 2>&1 | grep accountDoesNotExist
  follow www troubleshooting/register-again.1
  on www certbot renew --cert-name www.example.com --force-renewal --no-random-sleep-on-renew
  on www rm -r .lego/accounts/ca.example.com "$caddy"/{acme/ca.example.com-acme-directory,certificates}
  run_lego run
  run_caddy
}

grant_names() {
  step 'a client gets a granted wildcard without a challenge'
  local block=validation/grant-names-without-a-challenge key
  key=$(follow pki "$block.1" | find_hmac_key)
  fill_in "$block.2" KEY "$key"
  follow www "$block.2"
}

change_address() {
  step 'the second node changes its address, and revokes an imported certificate'
  on peer systemctl stop akamu
  on peer ip -batch - <<<"address flush dev eth0
address add 10.0.0.12/24 dev eth0"
  fill_in nodes/change-a-node-s-address.1 2 "${address[peer]##*.}"
  follow peer nodes/change-a-node-s-address.1
  await_ready peer
  eventually on peer akamu revoke "$(serial_of pki good.pem)"
  eventually has_status "$old_url" good.pem revoked
  eventually on pki sh -c 'akamu cluster balancer haproxy | grep -F 10.0.0.12:443'
}

# has_status URL CERTIFICATE good|revoked: whether both URL/ocsp and URL/crl say so.
has_status() {
  local -A verdict=([good]=': OK' [revoked]='certificate revoked')
  on pki openssl ocsp -url "$1/ocsp" -CAfile demoCA/chain.pem -issuer demoCA/chain.pem -cert "$2" | grep "^$2: $3" &&
    on pki curl -fsS -o current.crl "$1/crl" &&
    grep "${verdict[$3]}" <(on pki openssl verify -crl_check -CRLfile current.crl -CAfile demoCA/chain.pem "$2" 2>&1)
}

# Runs Caddy until it serves a trusted certificate.
run_caddy() {
  on www tee Caddyfile >/dev/null <<<"{
  acme_ca $directory
}
www.example.com"
  on www caddy run >"$scratch/www.log" 2>&1 &
  eventually on www curl -fsS https://www.example.com
  on www caddy stop
  wait $!
}

# A subordinate CA that OpenSSL runs on $host. Sourced after hosts.sh.

new_ec_key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)

# create_subordinate_ca CA CONSTRAINTS [OPTION…]: writes CA.key, and CA.crt with its chain.
create_subordinate_ca() {
  here openssl req -new "${new_ec_key[@]}" -subj "/CN=Example $1 CA" -keyout "$1.key" -out "$1.csr"
  here sh -c "akamu ca sign $1.csr --name-constraints ${*:2} --yes >$1.crt"
}

# issue_with_openssl CA NAME SUBJECT EXTENSION: writes NAME.key, and NAME.crt with the CA's certificate.
issue_with_openssl() {
  here openssl req "${new_ec_key[@]}" -CA "$1.crt" -CAkey "$1.key" -subj "$3" -addext "$4" \
    -addext basicConstraints=CA:FALSE -addext keyUsage=critical,digitalSignature \
    -keyout "$2.key" -out "$2.crt"
  here sh -c "openssl x509 -in $1.crt >>$2.crt"
}

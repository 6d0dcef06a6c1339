# People's logins on $host, with oidc-provider as the provider and curl as the browser. Sourced by .ci/stages/vpn.

start_provider() {
  on node1 akamu cert create login.example.com
  local each
  for each in crt key; do copy node1 "login.example.com.$each" provider "login.$each"; done
  host=provider start_server 443 "$scratch/node" "$scratch/checkout/.ci/lib/vpn/provider.mjs" login.{key,crt}
}

# browse URL [OPTION…]: follows redirects, and keeps cookies.
browse() {
  here curl -sSL --cacert root.pem -b cookies -c cookies "$@"
}

# become PERSON [MAILBOX]: with a browser that has no session at the provider.
become() {
  printf '{ "person": "%s", "mailbox": "%s" }' "$1" "${2-$1}" | on provider tee login.json >/dev/null
  here rm -f cookies
}

# log_in USER NODE [PERSON [MAILBOX]]: saves the download as this user of the gateways.
log_in() {
  become "${3-$1}" "${@:4}"
  local at=(--resolve "ca.example.com:443:${address[$2]}") link page
  link=$(browse https://ca.example.com/login/staff "${at[@]}" | grep -o 'https://login\.example\.com[^"]*' | sed 's/&amp;\|&#38;/\&/g')
  page=$(browse "$link" "${at[@]}")
  contains "$page" 'Your certificate is ready' || return
  grep -oP 'href="data:application/x-pkcs12;base64,\K[^"]+' <<<"$page" | base64 -d | here tee "$1.p12" >/dev/null
  grep -oP 'class="value">\K[^<]+' <<<"$page" | here tee "$1.password" >/dev/null
}

# enroll_terminal PERSON: writes job.crt and job.key.
enroll_terminal() {
  take_blocks tokens/enroll.1 | here tee enroll.sh >/dev/null
  take_blocks people/from-a-terminal.1 | here tee login.sh >/dev/null
  become "$1"
  : >"$scratch/terminal.log"
  here env CURL_CA_BUNDLE=root.pem timeout "$wait_limit_secs" sh -e login.sh >>"$scratch/terminal.log" 2>&1 &
  local script=$! url code xsrf
  eventually grep '^Open' "$scratch/terminal.log"
  read -r url code < <(sed -n 's/^Open \(.*\), and enter /\1 /p' "$scratch/terminal.log")
  xsrf=$(browse "$url" | grep -oP 'name="xsrf" value="\K[^"]+')
  # The script's first poll must find the login pending.
  sleep 6
  browse "$url" -d "xsrf=$xsrf&user_code=$code&confirm=yes" >/dev/null
  wait "$script"
}

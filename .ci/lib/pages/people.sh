# Follows docs/topics/people.md, with oidc-provider as the provider and curl as the browser.
# Sourced by .ci/stages/pages.

enroll_people() {
  local host=office
  start_office
  step 'people log in, and a second device takes the first off the list of those due'
  log_in jane | grep 'Your certificate is ready'
  # Only a certificate that was issued later counts as a renewal, and dates have whole seconds.
  sleep 1
  log_in jane | grep 'Your certificate is ready'
  log_in "o'brien" | grep 'Your certificate is ready'
  follow office people/find-who-is-due.1
  [[ $(here akamu cert list --within 100 --not-renewed | grep -c jane@) == 1 ]]

  step 'a terminal enrolls with the device flow'
  take_files people/from-a-terminal.1.toml | sed 1q | here sed -i '1r /dev/stdin' /etc/akamu/akamu.toml
  take_files people/from-a-terminal.1.toml | sed 1d | here tee -a /etc/akamu/akamu.toml >/dev/null
  here systemctl restart akamu
  eventually here akamu ready
  take_blocks tokens/enroll.1 | here tee enroll.sh >/dev/null
  take_blocks people/from-a-terminal.1 | here tee login.sh >/dev/null
  enroll_terminal jane
  here openssl verify -CAfile root.pem -untrusted job.crt -purpose sslclient -verify_email jane@example.com job.crt
  if enroll_terminal "o'brien"; then false; fi
  grep 'claim "email"' "$scratch/terminal.log"

  step 'a person who has lost a laptop can log in again'
  follow_on_terminal office people/when-a-laptop-is-lost.1 <<<yes
  has_no_valid_certificate jane@example.com
  log_in jane | grep 'Your certificate is ready'

  step 'a person who has left cannot'
  local account
  account=$(here akamu account list --contact jane@example.com --json | jq -r '.items[].id')
  follow office people/when-someone-leaves.1 | grep -F -- "$account"
  [[ $(follow office people/from-a-terminal.2 | grep -cvxF -- "$account") == 1 ]]
  fill_in people/when-someone-leaves.2 ID "$account"
  follow_on_terminal office people/when-someone-leaves.2 <<<yes
  has_no_valid_certificate jane@example.com
  log_in jane | grep 'You cannot get this certificate'
  eventually shows_denial
}

start_office() {
  address+=([office]=10.0.0.51 [provider]=10.0.0.52)
  local each
  for each in office provider; do
    create_host "$each"
    on "$each" tee /etc/hosts >/dev/null <<<"127.0.0.1 localhost $each
${address[office]} ca.example.com
${address[provider]} login.example.com"
  done
  install_akamu office
  here akamu init --host ca.example.com --port 443 --networks none --yes
  here sh -ec 'akamu ca create; akamu service install --now; cp /var/lib/akamu/data/ca/root.pem .'
  eventually here akamu ready
  here akamu cert create login.example.com
  for each in crt key; do copy office "login.example.com.$each" provider "login.$each"; done
  host=provider start_server 443 "$scratch/node" "$scratch/checkout/.ci/lib/pages/provider.mjs" login.{key,crt}
  add_settings office people/set-it-up.1
  here akamu reload
}

# browse URL [OPTION…]: follows redirects, and keeps cookies.
browse() {
  here curl -sSL --cacert root.pem -b cookies -c cookies "$@"
}

# become PERSON: with a browser that has no session at the provider.
become() {
  printf %s "$1" | on provider tee person >/dev/null
  here rm -f cookies
}

# log_in PERSON: prints the last page.
log_in() {
  become "$1"
  browse "$(browse https://ca.example.com/login/staff | grep -o 'https://login\.example\.com[^"]*' | sed 's/&amp;\|&#38;/\&/g')"
}

# enroll_terminal PERSON
enroll_terminal() {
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

has_no_valid_certificate() {
  here akamu cert list --exact-name "$1" --state valid --json | jq -e '.items == []'
}

shows_denial() {
  follow office people/when-a-login-fails.1 | grep deactivated
}

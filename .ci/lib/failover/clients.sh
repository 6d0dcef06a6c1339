# The clients of the stage `failover`, which all run on the host www: certbot, lego and a Java program.
# All times are in milliseconds.

clients=(certbot lego)
max_orders=2000
# One line for each finished order: client, name, start, end, exit code.
orders=$scratch/orders.log
# The output of site.mjs.
validations=$scratch/node.log
# The output of Fetch.java.
fetches=$scratch/java.log

# Every order has a new name, so that none reuses an authorization.
list_names() {
  local name
  for name in $(seq "$max_orders") $(seq -f %g-stalls "$max_rounds") $(seq -f %g-new "$max_rounds") {1,2}-slow; do
    echo "${address[www]} certbot-$name.example.com lego-$name.example.com"
  done
}

prepare_clients() {
  copy node1 /var/lib/akamu/data/ca/root.pem www root.pem
  on www keytool -importcert -noprompt -file root.pem -keystore trust.p12 -storepass changeit
  on www javac -d . "$scratch/checkout/.ci/lib/failover/Fetch.java"
  # Otherwise certbot would delete the directory after each order.
  on www mkdir -p webroot/.well-known/acme-challenge
  host=www start_server 80 "$scratch/node" "$scratch/checkout/.ci/lib/failover/site.mjs"
  touch "$orders"
}

# order CLIENT NAME HOME: the orders with one home directory share an account.
order() {
  local began_ms code=0 options
  case $1 in
    certbot) options=(certonly -n --webroot -w webroot --agree-tos --{config,work,logs}-dir="$3") ;;
    lego) options=(--http --http.webroot webroot --accept-tos --path "$3" run) ;;
  esac
  began_ms=$(now_ms)
  on www env {REQUESTS_CA_BUNDLE,LEGO_CA_CERTIFICATES}=root.pem timeout "$wait_limit_secs" \
    "$1" --server "$directory" --email ops@example.com -d "$2.example.com" "${options[@]}" \
    >"$scratch/$2.out" 2>&1 || code=$?
  echo "$1 $2 $began_ms $(now_ms) $code" >>"$orders"
}

# start_orders COMMAND SUFFIX HOME: runs `order` or `insist` for each client in the background.
start_orders() {
  local client
  for client in "${clients[@]}"; do
    "$1" "$client" "$client-$2" "$client-$3" &
    running+=($!)
  done
}

await_orders() {
  wait "${running[@]}"
  running=()
}

# Like `order`, but starts again after a failure.
insist() {
  for _ in {1..20}; do
    order "$@"
    ! is_issued "$2" || return 0
    sleep 0.5
  done
}

start_ordering() {
  local client
  for client in "${clients[@]}"; do
    keep_ordering "$client" &
    loops+=($!)
  done
}

keep_ordering() {
  local count
  for count in $(seq "$max_orders"); do
    [[ ! -e $scratch/done ]] || return 0
    order "$1" "$1-$count" "$1"
    sleep 0.5
  done
}

stop_ordering() {
  touch "$scratch/done"
  wait "${loops[@]}"
}

# first_order CLIENT SINCE: prints the name of the first order that `keep_ordering` began since then.
first_order() {
  awk -v client="$1" -v since="$2" '$2 ~ "^" client "-[0-9]+$" && $3 > since { print $2; exit }' "$orders" | grep .
}

# issued_at NAME: prints when the client ended with its certificate.
issued_at() {
  awk -v name="$1" '$2 == name && !$5 { print $4 }' "$orders" | grep .
}

is_issued() {
  issued_at "$1" >/dev/null
}

# validators NAME: prints the host of each request for the challenge response, in order.
validators() {
  awk -v name="$1.example.com" '$2 == name { sub(/.*\./, "node", $3); print $3 }' "$validations" | grep .
}

# failure NAME: prints why the order failed.
failure() {
  local error
  error=$(grep -vE '^(Ask for help|$)' "$scratch/$1.out" | tail -n 1)
  case $error in
    *RemoteDisconnected* | *[Cc]'onnection reset by peer'* | *SSLEOFError* | *SSLZeroReturnError*) echo reset ;;
    *'": EOF' | *'http: server closed idle connection') echo reset ;;
    *[Cc]'onnection refused'*) echo refused ;;
    *'Read timed out'* | *'timeout awaiting response headers'* | *Client.Timeout*) echo timeout ;;
    *) echo "$error" ;;
  esac
}

start_java() {
  on www sh -c 'echo $$ >java.pid; exec "$@"' - \
    java -XX:TieredStopAtLevel=1 -Djavax.net.ssl.trustStore{=trust.p12,Password=changeit} \
    Fetch "$directory" http://ca.example.com/ca/crl >"$fetches" 2>&1 &
  java=$!
  eventually java_works_since "$(now_ms)"
}

stop_java() {
  kill "$(on www cat java.pid)"
  wait "$java" || true
}

# java_works_since TIME: whether the latest fetch of each kind succeeded, and ended since then.
java_works_since() {
  awk -v since="$1" '{ works[$2] = $1 > since && $3 == "ok" } END { exit !(works["directory"] && works["crl"]) }' "$fetches"
}

# java_fails_since TIME: whether fetches of both kinds have ended since then, and all of them failed.
java_fails_since() {
  awk -v since="$1" '$1 > since { seen[$2] = 1; ok += $3 == "ok" } END { exit ok || !seen["directory"] || !seen["crl"] }' "$fetches"
}

# java_recovered_at SINCE: prints when the first success after the last failure since then ended.
java_recovered_at() {
  awk -v since="$1" '$1 > since { if ($3 == "ok" && failed[$2]) at = $1; failed[$2] = $3 != "ok" } END { print at }' "$fetches" | grep .
}

# The connections that the clients' host could not open.
count_refused() {
  on www nstat -asz TcpAttemptFails | awk '/^Tcp/ { print $2 }'
}

now_ms() {
  date +%s%3N
}

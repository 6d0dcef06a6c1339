# The two nodes of the stage `failover`: how clients reach them, and the faults that they suffer.

nodes=(node1 node2)
declare -A peer=([node1]=node2 [node2]=node1)
floating_address=10.0.0.100
config=/etc/akamu/akamu.toml
# One line for each fault: its kind, when it began, when the node was back.
faults=$scratch/faults.log

create_cluster() {
  create_network
  local host
  for host in "${!address[@]}"; do create_host "$host"; done
  for host in "${nodes[@]}"; do
    install_akamu "$host"
    list_names | on "$host" tee -a /etc/hosts >/dev/null
  done
  extract_blocks docs/guide/{install,cluster}.md docs/topics/load-balancers.md
  follow node1 install/as-a-service.{1,2,3}
  follow node1 cluster/invite-the-other-nodes.1 | tee "$scratch/invitation"
  join node2
  follow node1 cluster/mark-the-first-node.1
  touch "$faults"
}

# remove_setting NAME: from both nodes, which restart one at a time.
remove_setting() {
  local host
  fault=stop fault_ms=$(now_ms)
  for host in "${nodes[@]}"; do
    on "$host" grep -q "^$1 " "$config"
    on "$host" sed -i "/^$1 /d" "$config"
    on "$host" systemctl restart akamu
    eventually on "$host" akamu ready
  done
  end_fault
}

await_health() {
  local host
  for host in "${nodes[@]}"; do
    eventually on "$host" curl -fsS http://127.0.0.1:8081/readyz
    eventually on "$host" sh -c 'akamu cluster status || ! sleep 1'
  done
}

# resolve_to ADDRESS…: stands in for DNS. Clients try the addresses in this order.
resolve_to() {
  printf '%s ca.example.com\n' "$@" | on www sh -c 'cat >/etc/hosts.new && mv /etc/hosts.new /etc/hosts'
}

list_first() {
  resolve_to "${address[$1]}" "${address[${peer[$1]}]}"
}

start_keepalived() {
  local host
  for host in "${nodes[@]}"; do
    take_files load-balancers/a-floating-address.1.text | on "$host" install -m 644 /dev/stdin /etc/keepalived/keepalived.conf
    on "$host" keepalived --dont-fork --log-console --no-syslog >"$scratch/keepalived-$host.log" 2>&1 &
  done
  resolve_to "$floating_address"
  eventually on www curl -fsS -m 2 http://ca.example.com/readyz
}

stop_keepalived() {
  local host
  for host in "${nodes[@]}"; do kill "$(on "$host" cat /run/keepalived.pid)"; done
}

# Reads the configuration from standard input.
start_haproxy() {
  on balancer tee haproxy.cfg >/dev/null
  on balancer tee control.cfg >/dev/null <<<$'global\n  stats socket 127.0.0.1:9999 level admin'
  on balancer haproxy -D -p haproxy.pid -f control.cfg -f haproxy.cfg >"$scratch/haproxy.log" 2>&1
  resolve_to "${address[balancer]}"
  eventually on www curl -fsS --cacert root.pem "$directory"
}

control_haproxy() {
  on balancer bash -c 'exec 3<>/dev/tcp/127.0.0.1/9999 && echo "$0" >&3 && cat <&3' "$1"
}

# set_second_server drain|ready
set_second_server() {
  [[ -z $(control_haproxy "set server acme/node2 state $1") ]]
}

has_first_server() {
  contains "$(control_haproxy 'show stat' | grep '^acme,node1,')" ,UP,
}

stop_haproxy() {
  local process
  process=$(on balancer cat haproxy.pid)
  kill "$process"
  await_exit "$process"
}

# inject stop|kill|silence: to $victim. Sets $fault and $fault_ms.
inject() {
  victim_process=$(<"$scratch/$victim.log.pid")
  fault=$1 fault_ms=$(now_ms)
  case $1 in
    stop) kill -TERM "$victim_process" ;;
    kill) kill -KILL "$victim_process" ;;
    # As in a power cut: the switch drops the host's packets, so no client learns of the process's end.
    silence) ip link set "$victim" nomaster && kill -KILL "$victim_process" ;;
  esac
}

recover() {
  await_exit "$victim_process"
  ip link set "$victim" master switch
  on "$victim" systemctl start akamu
  end_fault
}

end_fault() {
  await_health
  echo "$fault $fault_ms $(now_ms)" >>"$faults"
}

await_exit() {
  timeout "$wait_limit_secs" tail --pid "$1" -s 0.1 -f /dev/null
}

# fault_during START END: prints the kind of the first fault in that time, if any.
fault_during() {
  awk -v began="$1" -v ended="$2" '$2 <= ended && began <= $3 { print $1; exit }' "$faults"
}

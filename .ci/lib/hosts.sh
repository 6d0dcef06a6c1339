# Empty hosts on a private network. Sourced by a stage, inside its own namespaces.
#
# Each host has its own network, mounts and hostname, with overlays on /etc, /opt, /usr/local and /var/lib,
# so nothing changes on this machine. The hosts have no systemd: `systemctl` is a stand-in that starts
# the unit's command as the unit's user.

source "$(dirname "${BASH_SOURCE[0]}")/wait.sh"

checkout=$PWD
node=$(realpath "$(command -v node)")
# A tmpfs of this namespace: it disappears, like every process, when the script ends.
scratch=/mnt
declare -A holder=() address=()
wait_limit_secs=60
poll_secs=0.2
overlaid=(/etc /opt /usr/local /var/lib)

create_network() {
  # The checkout or Node.js may be below the directory that becomes the scratch space.
  exec {checkout_fd}<"$checkout" {node_fd}<"$node"
  mount -t tmpfs scratch "$scratch"
  mkdir "$scratch/checkout" "$scratch/bin"
  mount --no-canonicalize --bind "/proc/$$/fd/$checkout_fd" "$scratch/checkout"
  cp "/proc/$$/fd/$node_fd" "$scratch/node"
  write_systemctl
  ip link add switch type bridge
  ip link set switch up
}

create_host() {
  local host=$1 path
  unshare --net --mount --uts sleep infinity &
  holder[$host]=$!
  disown
  eventually grep -qx sleep "/proc/$!/comm"
  local enter=(nsenter --target "$!" --net --mount --uts)
  for path in "${overlaid[@]}"; do overlay "$host" "$path" "$path"; done
  for path in /home /media /run /var/backups /var/log; do "${enter[@]}" mount -t tmpfs -o mode=755 tmpfs "$path"; done
  "${enter[@]}" mkdir -p /home/admin/bin /media/safe /var/log/nginx
  "${enter[@]}" mount -t tmpfs medium /media/safe
  on "$host" hostname "$host"
  ip link add "$host" type veth peer name eth0 netns "${holder[$host]}"
  ip link set "$host" master switch up
  on "$host" ip -batch - <<<"link set lo up
address add ${address[$host]}/24 dev eth0
link set eth0 up"
}

# create_single_host HOST: one with Akamu, to which all example names resolve.
create_single_host() {
  address[$1]=10.0.0.1
  create_host "$1"
  on "$1" tee /etc/hosts >/dev/null <<<"127.0.0.1 localhost $1
${address[$1]} ca.example.com logs.example.com www.example.com"
  install_akamu "$1"
}

# overlay HOST SOURCE TARGET
overlay() {
  local layer=$scratch/$1$3
  mkdir -p "$layer"/{upper,work}
  nsenter --target "${holder[$1]}" --mount \
    mount -t overlay overlay -o "lowerdir=$2,upperdir=$layer/upper,workdir=$layer/work" "$3"
}

install_akamu() {
  local host=$1 package=${2-/opt/akamu} runtime=${3-$node}
  on "$host" install -d "$package" /run/systemd/system
  # `akamu service install` looks there before it searches PATH.
  on "$host" mount --bind "$scratch/bin/systemctl" /usr/bin/systemctl
  on "$host" mount --bind -o ro "$scratch/checkout" "$package"
  on "$host" install /dev/stdin bin/akamu <<<"#!/bin/sh
exec $runtime $package/dist/server/main.js \"\$@\""
  # Keeps `npm uninstall --global` inside the overlays.
  on "$host" tee .npmrc >/dev/null <<<prefix=/usr/local
}

# Hides what the unit's ProtectHome and PrivateTmp hide. As with Type=notify, a start returns once the
# node is listening. The backup job runs when it is started, but its timer never fires.
write_systemctl() {
  install /dev/stdin "$scratch/bin/systemctl" <<'END'
#!/bin/bash
set -eu
setting() { sed -n "s/^$1=//p" "/etc/systemd/system/${2-akamu}.service"; }
case $* in
  daemon-reload | 'enable akamu') exit ;;
  'enable --now akamu-backup.timer') exec test -e /etc/systemd/system/akamu-backup.timer ;;
  'start akamu-backup')
    cd "$(setting WorkingDirectory akamu-backup)"
    exec env $(setting Environment akamu-backup) sh -ec "$(setting ExecStart akamu-backup | sed 's/\([$%]\)\1/\1/g')"
    ;;
  'stop akamu')
    kill "$(<"$LOG.pid")"
    exec tail --pid "$(<"$LOG.pid")" -s 0.2 -f /dev/null
    ;;
  'restart akamu') [[ ! -e $LOG.pid ]] || ! kill -0 "$(<"$LOG.pid")" 2>/dev/null || systemctl stop akamu ;;
  'enable --now akamu' | 'start akamu') ;;
  *) exit 1 ;;
esac
cd "$(setting WorkingDirectory)"
umask "$(setting UMask)"
: >"$LOG"
setsid unshare --mount sh -ec 'for path in /home /root /tmp; do mount -t tmpfs tmpfs $path; done; exec "$@"' - \
  setpriv --reuid "$(setting User)" --regid "$(setting Group)" --init-groups \
  --{inh,ambient}-caps="+$(setting AmbientCapabilities | sed 's/CAP_\(.*\)/\L\1/')" \
  $(setting ExecStart) </dev/null >>"$LOG" 2>&1 &
echo $! >"$LOG.pid"
until grep -q 'node: listening' "$LOG"; do kill -0 $!; sleep 0.1; done
END
}

# on HOST COMMAND…: runs it as root in the administrator's home directory, with a strict umask.
on() {
  nsenter --target "${holder[$1]}" --net --mount --uts env -i -C /home/admin HOME=/home/admin LOG="$scratch/$1.log" \
    PATH="/home/admin/bin:$scratch/bin:$PATH" sh -c 'umask 077; exec "$@"' - "${@:2}"
}

# here COMMAND…: runs it on $host.
here() {
  on "$host" "$@"
}

# start_server PORT COMMAND…: runs it on $host, and waits until it listens on this TCP port.
start_server() {
  here "${@:2}" >>"$scratch/$(basename "$2").log" 2>&1 &
  eventually is_listening "$1"
}

is_listening() {
  [[ -n $(here ss -Hltn "sport = $1") ]]
}

# start_service: creates a CA on $host, runs it as a service, and copies its root to root.pem.
start_service() {
  here akamu init --host ca.example.com --networks none --yes
  here sh -ec 'akamu ca create; akamu service install; systemctl start akamu; cp /var/lib/akamu/data/ca/root.pem .'
  eventually here akamu ready
}

copy() {
  on "$1" cat "$2" | on "$3" install -D -m 600 /dev/stdin "$4"
}

destroy() {
  ip link delete "$1"
  kill -KILL "$(<"$scratch/$1.log.pid")" "${holder[$1]}"
  rm -rf "${scratch:?}/$1"
}

show_logs() {
  (($1 == 0)) || { echo 'FAILED in the last step above; the logs follow'; tail -n 25 "$scratch"/*.log; }
}

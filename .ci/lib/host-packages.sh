# Installs Debian packages on a host of hosts.sh, and not on this machine, where Postfix or rsyslog
# would replace its own servers. Sourced after hosts.sh; expects the array $packages.

overlaid=(/etc /usr /var)
apt_install=(apt-get install -y -qq --no-install-recommends)

# Downloads the packages while there is still a network, then runs the script again in namespaces.
download_and_isolate() {
  [[ -z ${archives-} || $$ != 1 ]] || return 0
  # Otherwise packages would write to /lib and /sbin, outside the overlays.
  [[ -L /lib ]] || { echo 'FAILED: this stage needs a merged /usr, as in Debian 12'; exit 1; }
  archives=$(mktemp -d)
  trap 'rm -rf "$archives"' EXIT
  chmod 755 "$archives"
  # Stages download at the same time, each to its own directory.
  "${apt_install[@]}" --download-only -o Debug::NoLocking=true -o Dir::Cache::archives="$archives" "${packages[@]}"
  archives=$archives unshare --net --mount --pid --fork --kill-child --mount-proc "$BASH" "$0"
  exit
}

# Installs them on $host, and starts none of their services.
install_packages() {
  here install /dev/stdin /usr/sbin/policy-rc.d <<<$'#!/bin/sh\nexit 101'
  here mkdir /var/log/apt
  here rm -f /var/lib/man-db/auto-update
  here env DEBIAN_FRONTEND=noninteractive "${apt_install[@]}" --no-download \
    -o Dir::Cache::archives="$archives" "${packages[@]}" >"$scratch/apt.log" 2>&1
}

# Runs the virtual machine that .ci/stages/guest has built. Sourced by a stage, inside its own network and
# process namespaces, so the guest has no route out, and ends with the stage.
#
# It offers `on` as hosts.sh does, for the hosts node1 and www, which share their files.
# A second disk, mounted at /media/safe, is the removable medium.

source "$(dirname "${BASH_SOURCE[0]}")/wait.sh"

image=$work/guest
# In the guest. Its tag `previous` is the previous release.
checkout=/root/akamu
wait_limit_secs=600
poll_secs=2

create_guest() {
  scratch=$(mktemp -d)
  ln -s "$PWD" "$scratch/checkout"
  # The guest's clock starts at noon, so that no nightly timer fires by chance.
  clock_offset_secs=$(($(date -u -d 'tomorrow 12:00' +%s) - EPOCHSECONDS))
  ip link set lo up
  mkfs.ext4 -q "$scratch/medium.img" 64M
  replace_disk
}

replace_disk() {
  qemu-img create -q -f qcow2 -F raw -b "$image/disk.img" "$scratch/disk.qcow2"
}

# With -icount, the guest's clock follows the instructions that it runs, so a busy machine causes no timeout.
# Writeback waits for an hour, so that what a power cut loses does not depend on its timing.
power_on() {
  local kernel_options=(
    root=/dev/vda rw console=ttyS0 quiet sysctl.vm.dirty_{writeback,expire}_centisecs=360000
    # These only speed up the emulation.
    mitigations=off norandmaps cryptomgr.notests
  )
  qemu-system-x86_64 -accel tcg -icount shift=0 -cpu Westmere -m 4G -nodefaults -display none -no-reboot \
    -kernel "$image/vmlinuz" -initrd "$image/initrd.img" -append "${kernel_options[*]}" \
    -drive "file=$scratch/disk.qcow2,if=virtio" -drive "file=$scratch/medium.img,format=raw,if=virtio" \
    -nic user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:22-:22 \
    -rtc "base=$(date -u -d "+$clock_offset_secs seconds" +%FT%T)" \
    -device virtio-rng-pci -serial "file:$scratch/console.log" &
  qemu=$!
  eventually on node1 true
  on node1 systemctl is-system-running --wait || on node1 systemctl --failed
}

# This loses the guest's page cache. It finds a missing fsync, but not a disk that ignores flushes.
cut_power() {
  echo 'cutting the power'
  { kill -KILL "$qemu" && wait "$qemu"; } 2>/dev/null || true
}

reboot_guest() {
  on node1 systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot
  timeout "$wait_limit_secs" tail --pid "$qemu" -f /dev/null
  power_on
}

# on HOST COMMAND…: runs it as root, in a directory that starts out empty.
on() {
  local command=("${@:2}")
  [[ $1 == node1 ]] || command=(ip netns exec "$@")
  timeout --foreground $((6 * wait_limit_secs)) ssh -F none -i "$image/key" -o BatchMode=yes -o ConnectTimeout=30 -o LogLevel=error \
    -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
    -o ControlMaster=auto -o ControlPath="$scratch/ssh" -o ControlPersist=yes \
    root@127.0.0.1 "cd work && ${command[*]@Q}"
}

# finish EXIT_CODE
finish() {
  if (($1 != 0)); then
    echo 'FAILED in the last step above; the logs follow'
    on node1 journalctl --lines 60 || tail -n 25 "$scratch/console.log"
  fi
  cut_power
}

fetch_root() {
  on www curl -fsS http://ca.example.com/ca/root
}

# mentions_commit REVISION: searches standard input.
mentions_commit() {
  local commit
  commit=$(on node1 git -C "$checkout" rev-parse "$1" </dev/null) && grep "${commit:0:7}"
}

# is_on_crl SERIAL…
is_on_crl() {
  includes_all "$(on www curl -fsS http://ca.example.com/ca/crl | openssl crl -inform DER -noout -text)" "$@"
}

# includes_all TEXT PART…: ignores case, and needs at least one part.
includes_all() {
  local part
  (($# > 1)) || return
  for part in "${@:2}"; do contains "${1,,}" "${part,,}" || return; done
}

fails() {
  ! "$@"
}

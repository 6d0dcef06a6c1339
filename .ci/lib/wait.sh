# Sourced by hosts.sh and guest.sh, which set $wait_limit_secs and $poll_secs.

# eventually COMMAND…: repeats it until it succeeds.
eventually() {
  local deadline=$((SECONDS + wait_limit_secs))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { "$@" && return; echo "FAILED: timed out: $*"; return 1; }
    sleep "$poll_secs"
  done
}

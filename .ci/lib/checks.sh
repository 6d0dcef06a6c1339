# Counts the checks of a stage, which ends at the first one that fails. Sourced.

passed=0

# check DESCRIPTION COMMAND…
check() {
  "${@:2}" || { echo "FAILED: $1"; return 1; }
  echo "ok: $1"
  passed=$((passed + 1))
}

# contains TEXT PART: prints the text if the part is missing.
contains() {
  [[ $1 == *"$2"* ]] || { echo "expected \"$2\" in: $1"; return 1; }
}

print_summary() {
  echo "$passed passed, 0 failed, 0 skipped"
}

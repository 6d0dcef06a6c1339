# What .ci/run does with a stage: runs it, counts its tests, and says at the end why it failed.
# Sourced; expects $root, $work and $clone.

stage_limit_secs=${CI_STAGE_SECS:-1200}
passed=0 failed=0 skipped=0
succeeded=' ' times='' broken=()
# The stages that run, by process: their names, their lanes, and when they began.
declare -A names=() lanes=() began=()
reader=

# Runs the stages of a table, each as soon as its lane is free and what it needs is over.
perform_all() {
  local waiting=()
  mapfile -t waiting <<<"$1"
  while ((${#waiting[@]} > 0)); do
    start_those_due
    ((${#names[@]} == 0)) || finish_next
  done
  while ((${#names[@]} > 0)); do finish_next; done
}

# Starts what may run now, or skips it, and keeps the others in `waiting`.
start_those_due() {
  local stage name needs how command lane later=()
  # Lanes in which something runs or has to be first, and the stages that are not over.
  local taken=" ${lanes[*]} " open=" ${names[*]} "
  for stage in "${waiting[@]}"; do
    read -r name needs how command <<<"$stage"
    lane=${how%+v8}
    if [[ $taken == *" alone "* || $taken == *" $lane "* || $lane == alone && $open == *[^\ ]* ]] ||
      is_any_in "$needs" "$open"; then
      later+=("$stage")
    elif is_all_in "$needs" "$succeeded"; then
      start "$name" "$how" "$command"
    else
      skipped=$((skipped + 1))
      note "$name" "skipped: $needs did not succeed"
      continue
    fi
    taken+="$lane " open+="$name "
  done
  waiting=("${later[@]}")
}

# Names with commas, and a list with spaces around each.
is_any_in() {
  local name
  for name in ${1//,/ }; do [[ $2 == *" $name "* ]] && return; done
  return 1
}

is_all_in() {
  local name
  for name in ${1//,/ }; do [[ $name == - || $2 == *" $name "* ]] || return; done
}

# The stage runs in a process group of its own, so that nothing it started survives it.
start() {
  local name=$1 how=$2 command=$3 where=$root priority=0
  echo "== $name: $command"
  [[ -d $clone/.ci ]] && where=$clone
  [[ $how == spare* ]] && priority=4
  : >"$work/$name.log"
  (
    cd "$where" || exit
    [[ $how == *+v8 ]] && export NODE_V8_COVERAGE=$work/v8
    exec nice -n "$priority" timeout --kill-after=10 "$stage_limit_secs" bash -c "$command"
  ) </dev/null >"$work/$name.log" 2>&1 &
  names[$!]=$name lanes[$!]=${how%+v8} began[$!]=$SECONDS
  [[ $how == alone* ]] || return 0
  # Alone, it can be followed; two would be mixed up.
  tail -n +1 -f -s 0.2 --pid="$!" "$work/$name.log" &
  reader=$!
}

# Waits for the stage that ends first.
finish_next() {
  local process code name took is_good=yes
  wait -n -p process "${!names[@]}"
  code=$?
  kill -KILL -- "-$process" 2>/dev/null
  name=${names[$process]} took=$((SECONDS - began[$process]))
  unset "names[$process]" "lanes[$process]" "began[$process]"
  ((code == 124)) && echo "-- stopped after $stage_limit_secs s" >>"$work/$name.log"
  if [[ -n $reader ]]; then
    wait "$reader"
    reader=
  else
    echo "== $name said:"
    cat "$work/$name.log"
  fi
  count_tests "$work/$name.log" && ((code == 0)) || is_good=no
  if [[ $is_good == yes ]]; then
    passed=$((passed + 1))
    succeeded+="$name "
    note "$name" "passed in $took s"
  else
    failed=$((failed + 1))
    broken+=("$name")
    note "$name" "FAILED after $took s"
  fi
}

stop_all() {
  local process
  for process in "${!names[@]}"; do kill -KILL -- "-$process" 2>/dev/null; done
  wait 2>/dev/null
}

# Adds up what the stage says of its tests: uvu's totals, or a last line like our own. A test that
# failed or was skipped makes the stage fail, whatever its exit code.
count_tests() {
  local log=$1 total good bad missed
  total=$(sum 's/^ *Total: *([0-9]+).*/\1/p' "$log")
  if ((total > 0)); then
    good=$(sum 's/^ *Passed: *([0-9]+).*/\1/p' "$log")
    missed=$(sum 's/^ *Skipped: *([0-9]+).*/\1/p' "$log")
    bad=$((total - good))
  else
    good=$(sum 's/^([0-9]+) passed, [0-9]+ failed, [0-9]+ skipped$/\1/p' "$log")
    bad=$(sum 's/^[0-9]+ passed, ([0-9]+) failed, [0-9]+ skipped$/\1/p' "$log")
    missed=$(sum 's/^[0-9]+ passed, [0-9]+ failed, ([0-9]+) skipped$/\1/p' "$log")
  fi
  passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + missed))
  ((bad == 0 && missed == 0))
}

# The last number an expression finds in a log, without colours; 0 when there is none.
sum() {
  local number
  number=$(plain "$2" | sed -nE "$1" | tail -n 1)
  echo "${number:-0}"
}

plain() {
  sed -E $'s/\e\\[[0-9;]*m//g' "$1"
}

note() {
  local line
  printf -v line -- '-- %-9s %s' "$1" "$2"
  echo "$line"
  times+=$line$'\n'
}

# What failed and why, then the times, then the verdict. The exit code says the same.
conclude() {
  local name
  for name in "${broken[@]}"; do
    printf '\n== why %s failed\n' "$name"
    plain "$work/$name.log" | grep -m 8 -A 20 -E ' FAIL |^✘|^FAILED|VIOLATION|error TS|^npm error|^npm run sim -- --seed ' ||
      tail -n 30 "$work/$name.log"
  done
  printf '\n%s' "$times"
  echo "$passed passed, $failed failed, $skipped skipped"
  ((failed == 0 && skipped == 0))
}

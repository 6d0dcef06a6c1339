# Runs the stages of .ci/run, counts their tests, and reports failures at the end. Sourced; expects
# $root, $work and $clone.

stage_limit_secs=${CI_STAGE_SECS:-3600}
lane_slots=2
passed=0 failed=0 skipped=0 unavailable=0 total_cpu_secs=0
succeeded=' ' times='' broken=()
# The names, lanes and start times of running stages, by process ID.
declare -A names=() lanes=() began=()
reader=

# Runs the stages of a table, each as soon as its lane has room and its dependencies have finished.
perform_all() {
  local waiting=()
  mapfile -t waiting <<<"$1"
  while ((${#waiting[@]} > 0)); do
    start_those_due
    ((${#names[@]} == 0)) || finish_next
  done
  while ((${#names[@]} > 0)); do finish_next; done
}

# Starts or skips the stages that are ready, and keeps the others in `waiting`.
start_those_due() {
  local stage name needs how node command lane later=()
  # Stages that are running or must start first: their slots in each lane, and their names.
  local -A taken=([front]=0 [spare]=0 [alone]=0)
  local open=" ${names[*]} "
  for lane in "${lanes[@]}"; do take_slots "$lane"; done
  for stage in "${waiting[@]}"; do
    read -r name needs how node command <<<"$stage"
    lane=${how%+v8}
    if ! has_room "$lane" || is_any_in "$needs" "$open"; then
      later+=("$stage")
    elif is_all_in "$needs" "$succeeded"; then
      start "$name" "$how" "$node" "$command"
    else
      skipped=$((skipped + 1))
      note "$name" "skipped: $needs did not succeed"
      continue
    fi
    take_slots "$lane"
    open+="$name "
  done
  waiting=("${later[@]}")
}

take_slots() {
  case $1 in
    solo) ((taken[front] += lane_slots)) ;;
    *) ((taken[$1] += 1)) ;;
  esac
}

has_room() {
  ((taken[alone] == 0)) || return
  case $1 in
    alone) ((taken[front] + taken[spare] == 0)) ;;
    solo) ((taken[front] == 0)) ;;
    *) ((taken[$1] < lane_slots)) ;;
  esac
}

# Takes comma-separated names, and a list with spaces around each name.
is_any_in() {
  local name
  for name in ${1//,/ }; do [[ $2 == *" $name "* ]] && return; done
  return 1
}

is_all_in() {
  local name
  for name in ${1//,/ }; do [[ $name == - || $2 == *" $name "* ]] || return; done
}

# The stage runs in its own process group, so that nothing it starts outlives it.
start() {
  local name=$1 how=$2 node=$3 command=$4 where=$root priority=0
  echo "== $name: $command"
  [[ -d $clone/.ci ]] && where=$clone
  [[ $how == spare* ]] && priority=10
  : >"$work/$name.log"
  (
    if [[ $node != host ]]; then
      where=$clone-$node
      export PATH=$work/nodes/$node:$PATH NODE_COMPILE_CACHE=$work/compile-cache
    fi
    cd "$where" || exit
    [[ $how == *+v8 ]] && export NODE_V8_COVERAGE=$work/v8
    exec nice -n "$priority" timeout --kill-after=10 "$stage_limit_secs" \
      bash -c 'trap "times >\"$work/$0.times\"" EXIT; eval "$1"' "$name" "$command"
  ) </dev/null >"$work/$name.log" 2>&1 &
  names[$!]=$name lanes[$!]=${how%+v8} began[$!]=$SECONDS
  [[ $how == alone* ]] || return 0
  # Only a stage that runs alone can show its output live.
  tail -n +1 -f -s 0.2 --pid="$!" "$work/$name.log" &
  reader=$!
}

# Waits for the stage that ends first.
finish_next() {
  local process code name cpu took
  wait -n -p process "${!names[@]}"
  code=$?
  kill -KILL -- "-$process" 2>/dev/null
  name=${names[$process]}
  cpu=$(cpu_secs "$name")
  total_cpu_secs=$((total_cpu_secs + cpu))
  took="$((SECONDS - began[$process])) s ($cpu s of CPU)"
  unset "names[$process]" "lanes[$process]" "began[$process]"
  ((code == 124)) && echo "-- stopped after $stage_limit_secs s" >>"$work/$name.log"
  if [[ -n $reader ]]; then
    wait "$reader"
    reader=
  else
    echo "== output of $name:"
    cat "$work/$name.log"
  fi
  # A stage whose input is not in the repository prints this line and nothing else.
  if ((code == 0)) && [[ $(<"$work/$name.log") == 'cannot run in a plain clone: '* ]]; then
    skipped=$((skipped + 1)) unavailable=$((unavailable + 1))
    note "$name" "$(<"$work/$name.log")"
  elif count_tests "$work/$name.log" && ((code == 0)); then
    passed=$((passed + 1))
    succeeded+="$name "
    note "$name" "passed in $took"
  else
    failed=$((failed + 1))
    broken+=("$name")
    note "$name" "FAILED after $took"
  fi
}

# The second line of `times` has the user and system time of a shell's children: `1m2.5s 0m0.3s`.
cpu_secs() {
  awk -F '[ms ]+' 'NR == 2 { printf "%.0f", 60 * ($1 + $3) + $2 + $4 }' "$work/$1.times" 2>/dev/null
}

stop_all() {
  local process
  for process in "${!names[@]}"; do kill -KILL -- "-$process" 2>/dev/null; done
  wait 2>/dev/null
}

# Adds the stage's last line of counts, if it has one, to the totals. A failed or skipped test fails
# the stage, whatever its exit code.
count_tests() {
  local good bad missed
  read -r good bad missed < <(plain "$1" |
    sed -nE 's/^([0-9]+) passed, ([0-9]+) failed, ([0-9]+) skipped$/\1 \2 \3/p' | tail -n 1)
  passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + missed))
  ((bad == 0 && missed == 0))
}

plain() {
  sed -E $'s/\e\\[[0-9;]*m//g' "$1"
}

note() {
  local line
  printf -v line -- '-- %-10s %s' "$1" "$2"
  echo "$line"
  times+=$line$'\n'
}

# Prints why stages failed, the times and the totals. Fails if a stage failed or was left out
# for any reason but a missing input.
conclude() {
  local name
  for name in "${broken[@]}"; do
    printf '\n== why %s failed\n' "$name"
    plain "$work/$name.log" | grep -m 8 -A 20 -E ' FAIL |^✘|^FAILED|VIOLATION|error TS|^npm error|^FAIL |^Skipped:|^Failure  ' ||
      tail -n 30 "$work/$name.log"
  done
  printf '\n%s' "$times"
  printf 'total time: %d:%02d (%d s of CPU)\n' $((SECONDS / 60)) $((SECONDS % 60)) "$total_cpu_secs"
  echo "$passed passed, $failed failed, $skipped skipped"
  ((failed == 0 && skipped == unavailable))
}

# Runs the stages of .ci/run, counts their tests, and reports failures at the end. Sourced; expects
# $root, $work, $clone, and in $covered the comma-separated stages that collect coverage.
# Invariant: a stage runs a second time only if it says that all its failures were transient.

stage_limit_secs=${CI_STAGE_SECS:-7200}
lane_slots=2
# The lines that tools/rig/verdict.ts prints.
counts_line='^([0-9]+) passed, ([0-9]+) failed, ([0-9]+) skipped$'
only_transient='every failure was a timeout or a retried request'
failure_line=' FAIL |^✘|^FAILED|VIOLATION|error TS|^npm error|^FAIL |^Skipped:|^Failure  '
passed=0 failed=0 skipped=0 total_cpu_secs=0
succeeded=' ' times='' waiting=() broken=() retried=()
# The names, lanes, start times and table rows of running stages, by process ID.
declare -A names=() lanes=() began=() rows=()
reader=

# choose TABLE WORD…: prints the stages that the words name, directly or by tier, and the stages they
# need, which come earlier in the table. Drops the tier column.
choose() {
  local table=$1 wanted=" ${*:2} " kept=() word tier name needs rest
  local known=" main full $(awk '{ printf "%s ", $2 }' <<<"$table")"
  for word in "${@:2}"; do
    [[ $known == *" $word "* ]] && continue
    echo "there is no tier or stage \"$word\"; use any of:${known% }" | fold -s >&2
    return 1
  done
  while read -r tier name needs rest; do
    is_any_in "${tier/both/main,full},$name" "$wanted" || continue
    wanted+="${needs//,/ } "
    kept=("$name $needs $rest" "${kept[@]}")
  done < <(tac <<<"$table")
  printf '%s\n' "${kept[@]}"
}

# Runs the stages of a table, each as soon as its lane has room and its dependencies have finished.
perform_all() {
  mapfile -t waiting <<<"$1"
  while ((${#waiting[@]} + ${#names[@]} > 0)); do
    start_those_due
    ((${#names[@]} == 0)) || finish_next
  done
}

# Starts or skips the stages that are ready, and keeps the others in `waiting`.
start_those_due() {
  local stage name needs lane later=()
  # Stages that are running or must start first: their slots in each lane, and their names.
  local -A taken=([front]=0 [spare]=0 [alone]=0)
  local open=" ${names[*]} "
  for lane in "${lanes[@]}"; do take_slots "$lane"; done
  for stage in "${waiting[@]}"; do
    read -r name needs lane _ <<<"$stage"
    if ! has_room "$lane" || is_any_in "$needs" "$open"; then
      later+=("$stage")
    elif is_all_in "$needs" "$succeeded"; then
      start "$stage"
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
  local name lane command where=$root priority=0
  read -r name _ lane command <<<"$1"
  echo "== $name: $command"
  [[ -d $clone/.ci ]] && where=$clone
  [[ $lane == spare ]] && priority=10
  : >"$work/$name.log"
  (
    cd "$where" || exit
    # Cached code would make the coverage imprecise.
    if is_any_in "$covered" " $name "; then
      export NODE_V8_COVERAGE=$work/v8
    else
      export NODE_COMPILE_CACHE=$work/compile-cache
    fi
    exec nice -n "$priority" timeout --kill-after=10 "$stage_limit_secs" \
      bash -c 'trap "times >\"$work/$0.times\"" EXIT; eval "$1"' "$name" "$command"
  ) </dev/null >"$work/$name.log" 2>&1 &
  names[$!]=$name lanes[$!]=$lane began[$!]=$SECONDS rows[$!]=$1
  [[ $lane == alone ]] || return 0
  # Only a stage that runs alone can show its output live.
  tail -n +1 -f -s 0.2 --pid="$!" "$work/$name.log" &
  reader=$!
}

# Waits for the stage that ends first.
finish_next() {
  local process code name row cpu took
  wait -n -p process "${!names[@]}"
  code=$?
  kill -KILL -- "-$process" 2>/dev/null
  name=${names[$process]} row=${rows[$process]}
  cpu=$(cpu_secs "$name")
  total_cpu_secs=$((total_cpu_secs + cpu))
  took="$((SECONDS - began[$process])) s ($cpu s of CPU)"
  unset "names[$process]" "lanes[$process]" "began[$process]" "rows[$process]"
  ((code == 124)) && took+=', at the limit that CI_STAGE_SECS sets'
  if [[ -n $reader ]]; then
    wait "$reader"
    reader=
  else
    echo "== output of $name:"
    cat "$work/$name.log"
  fi
  if ((code == 1)) && may_retry "$name"; then
    retry "$row"
    note "$name" "failed after $took, only on timeouts or retries"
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

# A skipped test is not transient, and neither is a second failure.
may_retry() {
  local verdict
  verdict=$(grep -B 1 -E "$counts_line" "$work/$1.log" | tail -n 2)
  [[ ! -e $work/$1.first.log && $verdict == "$only_transient"$'\n'*', 0 skipped' ]]
}

# Queues a stage to run alone, after all the others. Only that run's tests are counted.
retry() {
  local name needs rest
  read -r name needs _ rest <<<"$1"
  mv "$work/$name.log" "$work/$name.first.log"
  retried+=("$name")
  waiting+=("$name $needs alone $rest")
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
  read -r good bad missed < <(plain "$1" | sed -nE "s/$counts_line/\1 \2 \3/p" | tail -n 1)
  passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + missed))
  ((bad == 0 && missed == 0))
}

plain() {
  sed -E $'s/\e\\[[0-9;]*m//g' "$1"
}

note() {
  local line
  printf -v line -- '-- %-11s %s' "$1" "$2"
  echo "$line"
  times+=$line$'\n'
}

# Prints why stages failed, the times and the totals. Fails if anything failed or was skipped.
conclude() {
  local name
  for name in "${retried[@]}"; do explain "why $name ran twice" "$work/$name.first.log"; done
  for name in "${broken[@]}"; do explain "why $name failed" "$work/$name.log"; done
  printf '\n%s' "$times"
  ((${#retried[@]} == 0)) || echo "ran a second time, alone: ${retried[*]}"
  printf 'total time: %d:%02d (%d s of CPU)\n' $((SECONDS / 60)) $((SECONDS % 60)) "$total_cpu_secs"
  echo "$passed passed, $failed failed, $skipped skipped"
  ((failed == 0 && skipped == 0))
}

explain() {
  printf '\n== %s\n' "$1"
  plain "$2" | grep -m 8 -A 20 -E "$failure_line" || tail -n 30 "$2"
}

# Runs the code blocks of the manual, as written, on the hosts of hosts.sh. Sourced after it.

# extract_blocks PAGE…
# Writes the Nth block of a language under a heading to blocks/PAGE/HEADING.N.LANGUAGE.
extract_blocks() {
  local page folder
  for page; do
    folder=$scratch/blocks/$(basename "$page" .md)
    mkdir -p "$folder"
    awk -v folder="$folder" '
      $1 == "```" { file = ""; next }
      file { print >file; next }
      $1 ~ /^```/ { file = folder "/" heading "." (++count[heading, $1]) "." substr($1, 4) }
      sub(/^#+ /, "") { heading = tolower($0); gsub(/[^a-z0-9]+/, "-", heading) }
    ' "$scratch/checkout/$page"
  done
}

# Prints the named shell blocks, and records them as run.
take_blocks() {
  printf '%s.sh\n' "$@" >>"$scratch/ran"
  (cd "$scratch/blocks" && cat "${@/%/.sh}")
}

# follow HOST BLOCK…: runs the blocks in one shell, up to the first command that fails.
# It starts in $workdir if that is set.
follow() {
  local commands
  commands=$(take_blocks "${@:2}") &&
    on "$1" env -C "${workdir-.}" timeout $((5 * wait_limit_secs)) bash -exo pipefail -c "$commands" </dev/null
}

# Like `follow`, and standard input is typed on a terminal.
follow_on_terminal() {
  on "$1" timeout "$wait_limit_secs" script -qec "set -e; $(take_blocks "$2")" /dev/null
}

# fill_in BLOCK PLACEHOLDER VALUE
fill_in() {
  sed -i "s/\b$2\b/$3/" "$scratch/blocks/$1.sh"
}

# has_run_all_blocks [EXCEPTION…]: prints the shell blocks that have not run.
has_run_all_blocks() {
  diff <(cd "$scratch/blocks" && printf '%s\n' */*.sh | sort) \
    <(for block; do echo "$block.sh"; done | sort -u - "$scratch/ran")
}

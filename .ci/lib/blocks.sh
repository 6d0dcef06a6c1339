# Runs the code blocks of the manual, as written, on the hosts of hosts.sh or guest.sh. Sourced after either.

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

# borrow_blocks PAGE…: extracts the blocks of pages that another stage covers, so they need not all run.
borrow_blocks() {
  extract_blocks "$@"
  local page
  for page; do list_blocks | grep "^$(basename "$page" .md)/" >>"$scratch/used"; done
}

list_blocks() {
  (cd "$scratch/blocks" && printf '%s\n' */* | sort)
}

# take_files BLOCK.LANGUAGE…: prints the blocks, and records them as used.
take_files() {
  printf '%s\n' "$@" >>"$scratch/used"
  (cd "$scratch/blocks" && cat "$@")
}

# The same for shell blocks, which are named without their language.
take_blocks() {
  take_files "${@/%/.sh}"
}

# follow HOST BLOCK…: runs the blocks in one shell, up to the first command that fails.
# If they are set, it starts in $workdir, with the commands in $prelude.
follow() {
  local commands
  commands=$(take_blocks "${@:2}") &&
    on "$1" env -C "${workdir-.}" timeout $((5 * wait_limit_secs)) bash -exo pipefail -c "${prelude-:}; $commands" </dev/null
}

# Like `follow`, and standard input is typed on a terminal.
follow_on_terminal() {
  local commands
  commands=$(take_blocks "$2") &&
    on "$1" env SHELL="$BASH" timeout $((2 * wait_limit_secs)) script -qec "set -exo pipefail; $commands" /dev/null
}

# Types yes every second, for a block that may ask at any point.
keep_confirming() {
  for _ in $(seq "$wait_limit_secs"); do sleep 1 && echo yes; done
}

# fill_in BLOCK PLACEHOLDER VALUE
fill_in() {
  sed -i "s/\b$2\b/$3/" "$scratch/blocks/$1.sh"
}

# add_settings HOST BLOCK [CONFIG_FILE]: adds a `toml` block to the section that its comment names, as in
# "# In [server]:", or else to the end of the file.
add_settings() {
  local file=${3-/etc/akamu/akamu.toml} section line='$'
  section=$(take_files "$2.toml" | sed -n 's/^ *# In \(\[.*]\):$/\1/p')
  [[ -z $section ]] || line=$(on "$1" grep -nxFm 1 "$section" "$file" | cut -d : -f 1)
  on "$1" sed -i "${line}r /dev/stdin" "$file" <"$scratch/blocks/$2.toml"
}

# has_used_blocks PATTERN [EXCEPTION.LANGUAGE…]: prints the matching blocks that were not used.
has_used_blocks() {
  diff <(list_blocks | grep "$1") <(printf '%s\n' "${@:2}" | sort -u - "$scratch/used" | grep "$1")
}

# has_run_all_blocks [EXCEPTION…]: the same for shell blocks.
has_run_all_blocks() {
  has_used_blocks '\.sh$' "${@/%/.sh}"
}

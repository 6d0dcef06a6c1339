#!/bin/sh
# Installs Akamu's package in /opt/akamu, and links the command. See docs/guide/install.md.
# It replaces an earlier installation only with one that has run, and never deletes an operator's files.
set -eu
umask 022

target=/opt/akamu
main=dist/server/main.js

fail() {
  printf '%s\n' "$@" >&2
  exit 1
}

[ $# = 1 ] && [ -f "$1" ] || fail 'usage: sudo sh install.sh akamu-VERSION.tgz'

mkdir -p /opt /usr/local/bin
work=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

# npm dates every file of a package in 1985, so any newer file has been added or edited.
own=$([ ! -e "$target" ] || find "$target" -name .compile-cache -prune -o -type f -newermt 1986-01-01 -print)
[ -z "$own" ] || fail "$target has files that are not from a package, such as:" "$(echo "$own" | head -n 3)" \
  '  fix: move them, or the whole directory, and run this again'

tar -xzf "$1" --no-same-owner -C "$work"
new=$work/package
[ -d "$new/node_modules" ] || fail "$1 is not a package of Akamu 0.9 or later"
# The modes in the tarball depend on the umask of its build. Before 0.11, the command was not executable.
chmod -R u=rwX,go=rX "$new"
chmod 755 "$new/$main"
# This also fills the compile cache.
version=$("$new/$main" --version)
sync -f "$new"

# The target may be a link to npm's directory. Only the link is replaced.
[ ! -e "$target" ] && [ ! -L "$target" ] || mv "$target" "$work/old"
mv "$new" "$target"
ln -sf "$target/$main" /usr/local/bin/akamu
sync -f "$target" /usr/local/bin
echo "installed $version in $target"

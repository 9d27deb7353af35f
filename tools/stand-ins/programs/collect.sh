#!/bin/sh
# collect.sh NAME FILE... copies the files and their libraries to /out/NAME. Only NAME glibc gets the C library.
set -eu
out=/out/$1
shift
mkdir -p "$out"
for file in "$@" $(ldd "$@" 2>/dev/null | awk '$2 == "=>" { print "/usr" $3 }' | sort -u); do
	[ "$out" = /out/glibc ] || [ ! -e "/out/glibc$file" ] || continue
	cp -RL --parents "$file" "$out"
done

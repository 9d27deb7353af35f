#!/bin/sh
# An option, or a word that is no program, is an argument of node.
case $1 in -*) exec node "$@" ;; esac
if [ -f "$1" ] && [ ! -x "$1" ] || ! command -v "$1" >/dev/null; then exec node "$@"; fi
exec "$@"

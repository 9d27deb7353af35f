#!/bin/sh
# The official image is compiled with protected mode off. A configuration file or a later option still decides.
case ${1:-} in
-v | --version | -h | --help) ;;
'' | --*) set -- --protected-mode no "$@" ;;
*) grep -qs '^protected-mode' "$1" || set -- "$@" --protected-mode no ;;
esac
exec /usr/local/bin/redis-server "$@"

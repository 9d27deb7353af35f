#!/bin/sh
set -e
case $1 in -*) set -- mongod "$@" ;; esac
[ "$1" = mongod ] || exec "$@"
if [ -n "$MONGO_INITDB_ROOT_USERNAME" ]; then echo "this stand-in cannot create users" >&2 && exit 1; fi
case $* in *--bind_ip*) ;; *) set -- "$@" --bind_ip_all ;; esac
[ "$(id -u)" = 0 ] || exec "$@"
chown -R mongodb /data/db /data/configdb
exec gosu mongodb "$@"

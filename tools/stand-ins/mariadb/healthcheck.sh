#!/bin/sh
# Succeeds if the server answers over TCP. The options of the official script are ignored.
exec mariadb-admin --host 127.0.0.1 ping

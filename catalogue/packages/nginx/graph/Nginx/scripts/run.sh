#!/bin/bash
# With -e, nginx does not open Debian's log file before it has read its configuration.
source "${0%/*}/lib/backends.sh"

exec /usr/sbin/nginx -e stderr -p "$ROBOCONF_DATA_DIR" -c "$ROBOCONF_CONFIG_DIR/nginx.conf"

#!/bin/bash
# Prepares the folder before the broker starts.
source "${0%/*}/lib/rabbitmq.sh"

rm -f "$ROBOCONF_CONFIG_DIR/booted"
own_folder rabbitmq "$folder"
chmod 700 "$folder"
mark_version RabbitMQ "$folder" \
	"$(realpath /usr/lib/rabbitmq/bin/rabbitmq-server | sed -E 's/.*rabbitmq_server-([0-9]+\.[0-9]+).*/\1/')"

# The secret of rabbitmqctl. The one that Erlang would draw can be guessed.
if [[ ! -s $folder/.erlang.cookie ]]; then
	(umask 077 && openssl rand -hex 32 >"$folder/.erlang.cookie")
	own_folder rabbitmq "$folder"
fi

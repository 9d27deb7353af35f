#!/bin/bash
# A device publishes one measurement per second over one connection. When the connection breaks for any reason,
# the broker publishes the last will of the device: "gone".
set -eu

topic=devices$ROBOCONF_INSTANCE_PATH

# measure prints the number of processes that are ready to run, or the free memory in MiB.
measure() {
	case $measures in
	load)
		read -r load _ </proc/loadavg
		echo "$load"
		;;
	memory) awk '/^MemAvailable/ { print int($2 / 1024) }' /proc/meminfo ;;
	*)
		echo "no device measures $measures: say load or memory" >&2
		return 1
		;;
	esac
}

while measure; do sleep 1; done |
	mosquitto_pub --host "$Broker_0_ip" --port "$Broker_0_port" --topic "$topic" \
		--stdin-line --retain --keepalive 5 --will-retain --will-topic "$topic" --will-payload gone

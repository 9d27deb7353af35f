#!/bin/bash
# Removes the retained message of the device from the broker.
set -eu

if [ "${Broker_size:-0}" -gt 0 ]; then
	mosquitto_pub --host "$Broker_0_ip" --port "$Broker_0_port" --topic "devices$ROBOCONF_INSTANCE_PATH" \
		--retain --null-message || echo "the broker does not answer: it keeps the last message"
fi

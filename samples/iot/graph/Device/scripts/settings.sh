#!/bin/bash
# Sourced by the recipes of Device and by the device itself. measures is exported by the component, or by the instance.

base=/var/lib/iot/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
pid_file=$base/device.pid
topic=devices$ROBOCONF_INSTANCE_PATH

# running checks the name of the process, because another process may have its number after a reboot.
running() { grep -qs device.sh "/proc/$(cat "$pid_file" 2>/dev/null)/cmdline"; }

# broker runs a program of Mosquitto on the topic of this device.
broker() { "$1" --host "$Broker_0_ip" --port "$Broker_0_port" --topic "$topic" "${@:2}"; }

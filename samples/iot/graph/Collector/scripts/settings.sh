#!/bin/bash
# Sourced by the recipes of Collector. port is exported by the component: see main.graph.

base=/var/lib/iot/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
pid_file=$base/collector.pid

# running checks the name of the process, because another process may have its number after a reboot.
running() { grep -qs collector.py "/proc/$(cat "$pid_file" 2>/dev/null)/cmdline"; }

listens() { (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; }

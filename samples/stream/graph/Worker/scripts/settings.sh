#!/bin/bash
# Sourced by the recipes of Worker. port is exported by the component: see main.graph.

base=/var/lib/stream/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
pid_file=$base/worker.pid

# running checks the name of the process, because another process may have its number after a reboot.
running() { grep -qs worker.py "/proc/$(cat "$pid_file" 2>/dev/null)/cmdline"; }

listens() { (: <"/dev/tcp/$ip/$port") 2>/dev/null; }

#!/bin/bash
# Installs Mosquitto. Running it again changes nothing.
set -eu
. ./settings.sh

if ! command -v mosquitto >/dev/null; then
	apt-get update -q
	DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends mosquitto
fi
mkdir -p "$base"
chown -R mosquitto: "$base"

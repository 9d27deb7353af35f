#!/bin/sh
# Starts the agent of a new machine: sh boot.sh URL DIGEST-OF-amd64 DIGEST-OF-arm64 ...
# With the word image instead of the URL, the agent is a program of the machine.
# cloud-init runs it once, after it has written the user data and the certificate authority beside it.
set -u
umask 077
here=$(dirname "$0")
agent=$here/roboconf-agent
url=$1
shift

fetch() {
	curl -fsS --connect-timeout 20 --speed-time 60 --cacert "$here/ca.pem" -o "$2" "$1" 2>/dev/null ||
		wget -q -T 60 --ca-certificate="$here/ca.pem" -O "$2" "$1" 2>/dev/null ||
		python3 -c 'import shutil, ssl, sys, urllib.request as u
shutil.copyfileobj(u.urlopen(sys.argv[1], timeout=60, context=ssl.create_default_context(cafile=sys.argv[3])), open(sys.argv[2], "wb"))' "$1" "$2" "$here/ca.pem"
}

if [ "$url" = image ]; then
	agent=$(command -v roboconf-agent) || { echo "the image has no roboconf-agent" >&2; exit 1; }
else
	processor=$(uname -m)
	digest=
	for known in "$@"; do
		case $known in "$processor="*) digest=${known#*=} ;; esac
	done
	[ -n "$digest" ] || { echo "the manager has no agent for the processor $processor" >&2; exit 1; }
	until fetch "$url/agents/$digest" "$agent.new" && echo "$digest  $agent.new" | sha256sum -c - >/dev/null; do
		sleep 5 # the network or the manager may be away
	done
	chmod 700 "$agent.new" && mv "$agent.new" "$agent" || exit 1
fi

if [ -d /run/systemd/system ]; then
	cat >/etc/systemd/system/roboconf-agent.service <<END
[Unit]
Description=Roboconf agent
After=network-online.target
Wants=network-online.target
StartLimitIntervalSec=0

[Service]
ExecStart=$agent --parameters=$here/user-data --data=$here/data
Restart=always
RestartSec=2
KillMode=process
OOMPolicy=continue
TasksMax=infinity

[Install]
WantedBy=multi-user.target
END
	systemctl daemon-reload && systemctl enable --now roboconf-agent.service
else
	umask 022 # recipes create files for other accounts; the agent protects its own
	setsid "$agent" --parameters="$here/user-data" --data="$here/data" </dev/null >>"$here/agent.log" 2>&1 &
fi

# Starts the agent of a new machine. cloud-init runs it once. The manager sets these variables above:
#   url                  its address
#   digests              PROCESSOR=DIGEST of each agent that it has; the word image for the agent of the machine
#   invitation, trusted  the user data of the agent, and the certificate authority of the manager
#   unit, unit_file      the service, with @command@ for its command line
# shellcheck shell=sh disable=SC2154
set -u
umask 022 # recipes create files for other accounts, which must be able to pass the folder of the agent
here=/var/lib/roboconf-agent
agent=/usr/local/bin/roboconf-agent # under SELinux, systemd starts no program in /var/lib

fetch() {
	curl -fsS --connect-timeout 20 --speed-time 60 --cacert "$here/ca.pem" -o "$2" "$1" 2>/dev/null ||
		wget -q -T 60 --ca-certificate="$here/ca.pem" -O "$2" "$1" 2>/dev/null ||
		python3 -c 'import shutil, ssl, sys, urllib.request as u
trusting = ssl.create_default_context(cafile=sys.argv[3])
shutil.copyfileobj(u.urlopen(sys.argv[1], timeout=60, context=trusting), open(sys.argv[2], "wb"))' "$1" "$2" "$here/ca.pem"
}

mkdir -p "$here" || exit 1
(umask 077 && printf %s "$invitation" >"$here/user-data" && printf %s "$trusted" >"$here/ca.pem") || exit 1

if [ "$digests" = image ]; then
	agent=$(command -v roboconf-agent) || { echo "the image has no roboconf-agent" >&2; exit 1; }
else
	processor=$(uname -m)
	digest=
	for known in $digests; do
		case $known in "$processor="*) digest=${known#*=} ;; esac
	done
	[ -n "$digest" ] || { echo "the manager has no agent for the processor $processor" >&2; exit 1; }
	mkdir -p "${agent%/*}" || exit 1
	until fetch "$url/agents/$digest" "$agent.new" && echo "$digest  $agent.new" | sha256sum -c - >/dev/null; do
		echo "roboconf: cannot download the agent from $url; trying again" >&2
		sleep 5 # the network or the manager may be away
	done
	chmod 755 "$agent.new" && mv "$agent.new" "$agent" || exit 1
fi

set -- "$agent" --parameters="$here/user-data" --data="$here/data"
if [ -d /run/systemd/system ]; then
	printf %s "${unit%@command@*}$*${unit#*@command@}" >"$unit_file" || exit 1
	systemctl daemon-reload && systemctl enable --now "${unit_file##*/}"
else
	HOME=${HOME:-/root} setsid "$@" </dev/null >>"$here/agent.log" 2>&1 &
fi

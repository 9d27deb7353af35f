#!/bin/sh
# Runs on the host of a manager: sh -c SCRIPT sh COMMAND ARGUMENTS...
# Its folder has programs, and for each application by ENVIRONMENT/NAME its files and the SSH key of the manager.
# The link "program" names the programs that start with the host. ENVIRONMENT/NAME%draft has what clients sent.
set -u
umask 077
root=$HOME/.local/share/roboconf/manager
printf '\036roboconf\036' # what start-up files of the account printed ends here
state=${XDG_STATE_HOME:-$HOME/.local/state}/roboconf
unit=/etc/systemd/system/roboconf-manager.service
[ "$(id -u)" = 0 ] || unit=${unit%.*}-$(id -u).service
has() { command -v "$1" >/dev/null; }

# as_root runs a command with the rights of root. The input of these commands is the password of sudo, if it has one.
password=
case $1 in survey | docker | link | forget) IFS= read -r password ;; esac
as_root() {
	if [ "$(id -u)" = 0 ]; then
		"$@"
	elif [ -z "$password" ]; then
		sudo -n "$@"
	else
		printf '%s\n' "$password" | sudo -S -p '' "$@"
	fi
}
can_add_unit() { [ -d /run/systemd/system ] && as_root true 2>/dev/null; }

case $1 in
survey) # describes a server
	sed -n 's/^PRETTY_NAME="*\([^"]*\).*/name=\1/p' /etc/os-release
	echo "processor=$(uname -m)"
	echo "account=$(id -un)"
	awk '$1 == "MemTotal:" { print "memory=" $2 }' /proc/meminfo
	df -Pk /var/lib/docker /var/lib 2>/dev/null | awk 'NR == 2 { print "disk=" $4 }'
	# 0A is the state LISTEN (Linux, Documentation/networking/proc_net_tcp.rst).
	echo "ports=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A" { sub(/.*:/, "", $2); printf "%s ", $2 }')"
	! as_root true 2>/dev/null || echo sudo=yes
	printf 'lease=%s\n' "$({ sed -n 2p "$HOME/.roboconf/lease" || as_root sed -n 2p /root/.roboconf/lease; } 2>/dev/null)"
	[ -z "$password" ] || ! has sudo || echo password=tried
	! has apt-get || echo apt=yes
	[ ! -d /run/systemd/system ] || echo systemd=yes
	if docker version >/dev/null 2>&1; then echo engine=answers; elif has docker; then echo engine=closed; else echo engine=absent; fi
	exit 0
	;;
docker) # installs the engine unless there is one, and lets the account use it
	# Since Debian 13 the command has a package of its own. With AppArmor in the kernel, containers need its parser.
	# shellcheck disable=SC2016 # the shell of root expands it
	as_root sh -ec 'umask 022; exec </dev/null >&2
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 PATH=$PATH:/usr/sbin:/sbin
if ! command -v docker || dpkg --audit docker.io 2>/dev/null | grep -q .; then
	dpkg --configure -a || true
	for try in 1 2 3 4 5 6; do apt-get -q update && break; sleep 5; done
	more=
	! apt-cache show docker-cli 2>/dev/null | grep -q ^Package: || more=docker-cli
	! grep -qs Y /sys/module/apparmor/parameters/enabled || more="$more apparmor"
	apt-get -q -y -o DPkg::Lock::Timeout=600 --no-install-recommends install docker.io ca-certificates $more
fi
systemctl --quiet enable --now docker
[ "$0" = root ] || usermod -aG docker "$0"' "$(id -un)"
	exit
	;;
esac
if [ "$1" = inspect ]; then # APPLICATION: says what is there
	echo "system=$(uname -s) $(uname -m)"
	[ ! -f "$unit" ] || echo unit=yes
	echo "root=$root"
	if [ -f "$unit" ] || has crontab || can_add_unit; then echo boots=yes; fi
	# Copies of an image may share their machine id and their keys, but not the addresses of their network cards.
	echo "identity=$({
		echo "$state"
		cat /etc/machine-id /etc/ssh/ssh_host_*_key.pub /sys/class/net/e*/address
	} 2>/dev/null | sha256sum | cut -c 1-32)"
	cd "$root" 2>/dev/null || exit 0
	for site in "$state"/sites/*/site.json; do
		grep -qsF "/applications/$2\"" "$site" || continue
		echo deployed=yes
		! grep -qF '"server:one-server"' "$site" || echo server=yes
	done
	echo "address=$(cat address 2>/dev/null)"
	echo "hosts=$(cut -d ' ' -f 1 "keys/$2/known_hosts" 2>/dev/null | sed 's/^\[\([^:]*\)\]/\1/' | sort -u | paste -s -d , -)"
	[ ! -L program ] || echo "program=$(readlink program)"
	echo "programs=$(echo program-*)"
	exit 0
fi
if [ "$1" = environments ]; then # APPLICATION: prints NAME=LAYOUT for each environment in which it is deployed
	for copy in "$root"/applications/*/"$2"; do
		name=${copy%/*}
		name=${name##*/}
		for site in "$state"/sites/*/site.json; do
			grep -qsF "/applications/$name/$2\"" "$site" || continue
			if grep -qF '"server:one-server"' "$site"; then echo "$name=server"; else echo "$name=machines"; fi
		done
	done
	exit 0
fi
mkdir -p "$root" || exit 1
cd "$root" || exit 1

# alone waits until no other call changes the folder.
alone() { exec 9<"$root" && flock 9 || exit 1; }

# receive unpacks the archive in the input into a new folder, $new. Its arguments are options of tar.
receive() {
	new=$(mktemp -d "$root/new.XXXXXX") || exit 1
	trap 'rm -rf "$new"' EXIT
	tar -x "$@" --no-same-owner -C "$new" || exit 1
	rm "$new/.roboconf-complete" 2>/dev/null || { echo "the archive is incomplete" >&2; exit 1; }
}

# boot makes the managers start with the host: by systemd, or else by cron. The unit also starts those that have crashed.
boot() {
	[ ! -f "$unit" ] || return 0
	if can_add_unit; then
		cat >unit <<END || return 1
[Unit]
Description=Managers of Roboconf
Wants=network-online.target
After=network-online.target docker.service
RequiresMountsFor=$root $state
ConditionPathExists=$root/program/roboconf

[Service]
User=$(id -un)
Environment=HOME=$HOME XDG_STATE_HOME=${state%/*} XDG_CONFIG_HOME=${XDG_CONFIG_HOME:-$HOME/.config}
ExecStart=/bin/sh -c 'while :; do ROBOCONF_ADDRESS_FILE=$root/address $root/program/roboconf manage; sleep 300; done'
OOMPolicy=continue

[Install]
WantedBy=multi-user.target
END
		# shellcheck disable=SC2016 # the shell of root expands it
		as_root sh -c 'install -m 644 "$0" "$1" && systemctl daemon-reload && systemctl --quiet enable --now --no-block "${1##*/}"' \
			"$root/unit" "$unit"
	elif has crontab; then
		{ jobs; echo "@reboot $root/program/roboconf manage"; } | crontab -
	fi
}

# jobs prints the jobs of cron without ours.
jobs() { crontab -l 2>/dev/null | grep -vF "$root/program/roboconf manage"; }

# prune removes all programs but the given and the linked ones. A manager that runs still starts agents with its own,
# and a container mounts its agent again at each start.
prune() {
	for old in program-*; do
		[ "$old" = "$1" ] || [ "$old" = "$(readlink program)" ] ||
			find /proc/[0-9]*/exe -lname "$root/$old/*" 2>/dev/null | grep -q . || mounted "$old" || rm -rf "$old"
	done
}

mounted() {
	has docker || return 1
	mounts=$(docker ps --all --no-trunc --format '{{.Mounts}}' 2>/dev/null) || { [ -f address ]; return; }
	case $mounts in */"$1"/*) return 0 ;; *) return 1 ;; esac
}

command=$1
shift
case $command in
key) # APPLICATION: makes the key of its manager
	alone
	own=keys/$1
	mkdir -p "$own" && rm -f "$own"/key.new* || exit 1
	[ -f "$own/key" ] || { ssh-keygen -q -t ed25519 -N '' -C "roboconf@$(uname -n)" -f "$own/key.new" && mv "$own/key.new.pub" "$own/key.pub" && mv "$own/key.new" "$own/key"; } || exit 1
	echo "key=$(cat "$own/key.pub")"
	;;
know) # APPLICATION: keys of hosts are the input; they replace older ones of the same hosts
	alone
	touch "keys/$1/known_hosts" && cat - "keys/$1/known_hosts" | awk '!seen[$1 " " $2]++' >"keys/$1/known.new" && mv "keys/$1/known.new" "keys/$1/known_hosts"
	;;
install) # NAME [-z]: an archive with the programs is the input; only the first ones are linked
	receive ${2:+"$2"}
	alone
	[ -d "$1" ] || mv "$new" "$1" || exit 1
	[ -L program ] || ln -s "$1" program || exit 1
	prune "$1"
	;;
address) # ADDRESS: by which users reach the server
	echo "$1" >address
	;;
link) # NAME: of installed programs
	alone
	[ -d "$1" ] && ln -sfn "$1" program || exit 1
	prune "$1"
	boot || { echo "the manager cannot be started with the host" >&2; [ ! -f address ]; }
	;;
forget) # APPLICATION: with the last one, everything goes
	alone
	rm -rf "applications/$1" "applications/$1%draft" "keys/$1"
	rmdir "applications/${1%%/*}" "keys/${1%%/*}" keys 2>/dev/null
	if [ ! -d applications ] || rmdir applications 2>/dev/null; then
		# shellcheck disable=SC2016 # the shell of root expands it
		[ ! -f "$unit" ] || as_root sh -c 'systemctl --quiet disable --now "${0##*/}"; rm -f "$0"; systemctl daemon-reload' "$unit"
		! crontab -l 2>/dev/null | grep -qF "$root/" || jobs | crontab -
		cd "$HOME" && rm -rf "$root"
		# Only empty folders go: the account may have deployments of its own, secrets, or lines that it trusts.
		rmdir "$state/sites" 2>/dev/null
		# Without a deployment, the revisions of removed secrets mean nothing.
		if [ ! -d "$state/sites" ] && [ -d "$state/application-secrets" ]; then
			find "$state/application-secrets" -type f -path '*/.revisions-*/*' -exec rm -f {} +
			find "$state/application-secrets" -depth -type d -exec rmdir {} + 2>/dev/null
		fi
		rmdir "$state/trusted" "$state" .local/share/roboconf .local/share .local/state .local 2>/dev/null
	fi
	exit 0
	;;
holds) # says what the account has besides programs and copies
	any() { find "$@" -type f ! -name '*lock' 2>/dev/null | head -n 1; }
	echo "deployments=$(any "$state/sites" -name site.json)"
	# The key of the backups is needed for the next backup, and only the manager has it until a user has asked for it.
	backed_up=$(grep -ls '"last":' "$state"/data/*.json | head -n 1)
	echo "backups=$backed_up"
	echo "backup_key=$([ -z "$backed_up" ] || grep -L '"keyGiven":true' "$backed_up")"
	echo "generated=$(any "$state/generated")"
	shared=${XDG_CONFIG_HOME:-$HOME/.config}/roboconf/secrets
	echo "secrets=$(any "$shared" "$state/application-secrets" "$state/trusted" ! -path '*/.revisions-*')"
	# A push sends the keys of sealed values again, see secret.IsSealingKey.
	typed() { find "$@" -name '.*' -prune -o -type f ! -name 'sealing-key-*' -print 2>/dev/null | head -n 1; }
	echo "typed=$(typed "$shared" "$state/application-secrets")"
	;;
run) # NAME USER ARGUMENTS...: runs installed programs for a user
	roboconf=$root/$1/roboconf
	export ROBOCONF_BY="$2" ROBOCONF_ADDRESS_FILE="$root/address"
	shift 2
	exec "$roboconf" "$@"
	;;
esac

#!/bin/sh
# Runs on the host of a manager: sh -c SCRIPT sh COMMAND ARGUMENTS...
# Its folder has programs, and for each application by ENVIRONMENT/NAME its files and the SSH key of the manager.
# The link "program" names the programs that start with the host. ENVIRONMENT/NAME%draft has what clients sent.
set -u
umask 077
root=$HOME/.local/share/roboconf/manager
printf '\036roboconf\036' # what start-up files of the account printed ends here
if [ "$1" = inspect ]; then # APPLICATION: says what is there
	echo "system=$(uname -s) $(uname -m)"
	echo "root=$root"
	cd "$root" 2>/dev/null || exit 0
	echo "hosts=$(cut -d ' ' -f 1 "keys/$2/known_hosts" 2>/dev/null | sed 's/^\[\([^:]*\)\]/\1/' | sort -u | paste -s -d , -)"
	[ ! -L program ] || echo "program=$(readlink program)"
	echo "programs=$(echo program-*)"
	exit 0
fi
mkdir -p "$root" || exit 1
cd "$root" || exit 1

# alone waits until no other call changes the folder.
alone() { exec 9<"$root" && flock 9 || exit 1; }

# receive unpacks the archive in the input into a new folder, $new.
receive() {
	new=$(mktemp -d "$root/new.XXXXXX") || exit 1
	trap 'rm -rf "$new"' EXIT
	tar -x --no-same-owner -C "$new" || exit 1
	rm "$new/.roboconf-complete" 2>/dev/null || { echo "the archive is incomplete" >&2; exit 1; }
}

# boot makes the managers start with the host: by systemd for root, by cron for others.
unit=/etc/systemd/system/roboconf-manager.service
boot() {
	if [ "$(id -u)" = 0 ] && [ -d /run/systemd/system ]; then
		[ ! -f $unit ] || return 0
		cat >$unit.new <<END && mv $unit.new $unit && systemctl daemon-reload && systemctl --quiet enable "${unit##*/}"
[Unit]
Description=Managers of Roboconf
Wants=network-online.target
After=network-online.target

[Service]
Type=oneshot
RemainAfterExit=yes
Environment=HOME=$HOME
ExecStart=$root/program/roboconf manage

[Install]
WantedBy=multi-user.target
END
	elif command -v crontab >/dev/null; then
		{ jobs; echo "@reboot $root/program/roboconf manage"; } | crontab -
	fi
}

# jobs prints the jobs of cron without ours.
jobs() { crontab -l 2>/dev/null | grep -vF "$root/program/roboconf manage"; }

# prune removes all programs but the given and the linked ones. A manager that runs still starts agents with its own.
prune() {
	for old in program-*; do
		[ "$old" = "$1" ] || [ "$old" = "$(readlink program)" ] ||
			find /proc/[0-9]*/exe -lname "$root/$old/*" 2>/dev/null | grep -q . || rm -rf "$old"
	done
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
install) # NAME: an archive with the programs is the input; only the first ones are linked
	receive
	alone
	[ -d "$1" ] || mv "$new" "$1" || exit 1
	[ -L program ] || ln -s "$1" program || exit 1
	prune "$1"
	;;
link) # NAME: of installed programs
	alone
	[ -d "$1" ] && ln -sfn "$1" program || exit 1
	prune "$1"
	boot || echo "the manager will not start with the host" >&2
	;;
forget) # APPLICATION: with the last one, everything goes
	alone
	rm -rf "applications/$1" "applications/$1%draft" "keys/$1"
	rmdir "applications/${1%%/*}" "keys/${1%%/*}" keys 2>/dev/null
	if [ ! -d applications ] || rmdir applications 2>/dev/null; then
		[ ! -w $unit ] || { systemctl --quiet disable "${unit##*/}"; rm -f $unit; systemctl daemon-reload; }
		! crontab -l 2>/dev/null | grep -qF "$root/" || jobs | crontab -
		cd "$HOME" && rm -rf "$root"
		# Only empty folders go: the account may have deployments of its own, secrets, or lines that it trusts.
		state=${XDG_STATE_HOME:-$HOME/.local/state}/roboconf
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
	state=${XDG_STATE_HOME:-$HOME/.local/state}/roboconf
	any() { find "$@" -type f ! -name '*lock' 2>/dev/null | head -n 1; }
	echo "deployments=$(any "$state/sites" -name site.json)"
	echo "generated=$(any "$state/generated")"
	shared=${XDG_CONFIG_HOME:-$HOME/.config}/roboconf/secrets
	echo "secrets=$(any "$shared" "$state/application-secrets" "$state/trusted" ! -path '*/.revisions-*')"
	# A push sends the keys of sealed values again, see secret.IsSealingKey.
	typed() { find "$@" -name '.*' -prune -o -type f ! -name 'sealing-key-*' -print 2>/dev/null | head -n 1; }
	echo "typed=$(typed "$shared" "$state/application-secrets")"
	;;
run) # NAME USER ARGUMENTS...: runs installed programs for a user
	roboconf=$root/$1/roboconf
	export ROBOCONF_BY="$2"
	shift 2
	exec "$roboconf" "$@"
	;;
esac

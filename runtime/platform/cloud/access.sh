#!/bin/sh
# Lets the manager into a new machine: sh access.sh COMMAND ARGUMENTS...
set -eu
umask 077
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
first=/etc/ssh/ssh_host_ecdsa_key

# reload makes the server read its keys again (sshd(8), SIGHUP). Its unit has two names.
reload() {
	if [ -d /run/systemd/system ]; then
		systemctl try-reload-or-restart ssh.service 2>/dev/null || systemctl try-reload-or-restart sshd.service
	elif [ -f /run/sshd.pid ]; then
		kill -HUP "$(cat /run/sshd.pid)"
	fi
}

case $1 in
open) # ACCOUNT AUTHORIZED-KEY HOST-KEY: cloud-init runs this last, so the manager gets in when the machine is ready
	command -v sudo >/dev/null || { echo "roboconf: the image has no sudo" >&2; exit 1; }
	command -v sshd >/dev/null || { echo "roboconf: the image has no SSH server" >&2; exit 1; }
	# sshd refuses an account whose password is locked with "!" (sshd(8), AUTHENTICATION).
	id "$2" >/dev/null 2>&1 || useradd --create-home --shell /bin/sh --password '*' "$2"
	home=$(getent passwd "$2" | cut -d : -f 6)
	mkdir -p "$home/.ssh"
	printf '\n%s\n' "$3" >>"$home/.ssh/authorized_keys"
	chown -R "$2:" "$home/.ssh"
	echo "$2 ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/roboconf
	chmod 440 /etc/sudoers.d/roboconf
	printf '%s' "$4" >"$first.new" && mv "$first.new" "$first"
	ssh-keygen -y -f "$first" >"$first.pub"
	! command -v restorecon >/dev/null || restorecon -R "$home/.ssh" /etc/ssh || true
	reload
	echo "roboconf: waiting for the manager"
	;;
show) # prints a host key that the machine made itself
	[ -f /etc/ssh/ssh_host_ed25519_key.pub ] || { ssh-keygen -A >/dev/null && reload; }
	cat /etc/ssh/ssh_host_ed25519_key.pub 2>/dev/null || cat /etc/ssh/ssh_host_rsa_key.pub
	;;
replace) # PUBLIC-KEY: replaces the host key of the user data, which others may have read
	if grep -qsF "$2" "$first.pub"; then
		rm -f "$first.new" "$first.new.pub"
		ssh-keygen -q -t ecdsa -N '' -f "$first.new"
		mv "$first.new" "$first"
		reload
		mv "$first.new.pub" "$first.pub" # last, so that an interrupted run is repeated
	fi
	;;
esac

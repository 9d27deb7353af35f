#!/bin/sh
# Sets when the machine powers off by itself: sh timer.sh SECONDS-SINCE-1970, or 0 for never. It may be repeated.
set -eu
umask 022
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
file=/var/lib/roboconf-end program=/usr/local/sbin/roboconf-end unit=/etc/systemd/system/roboconf-end.service

[ "$1" != 0 ] || [ -f $file ] || exit 0
echo "$1" >$file.new && mv $file.new $file

# The program compares with the clock, because a machine may be paused for long. If it starts after the end, a user or
# the manager has started the machine again, and gets ten minutes to set a later end.
mkdir -p "${program%/*}"
cat >$program.new <<END
#!/bin/sh
exec 9>/run/roboconf-end.lock && flock -n 9 || exit 0
over() { read -r end <$file && [ "\$end" != 0 ] && [ "\$(date +%s)" -ge "\$end" ]; }
! over || sleep 600 9>&-
until over; do sleep 5 9>&-; done
exec poweroff
END
chmod 755 $program.new && mv $program.new $program

if [ ! -d /run/systemd/system ]; then
	setsid $program </dev/null >/dev/null 2>&1 &
elif ! systemctl --quiet is-active "${unit##*/}"; then
	cat >$unit <<END
[Unit]
Description=Power off at the end of the environment of Roboconf

[Service]
ExecStart=$program
Restart=on-failure
RestartSec=10

[Install]
WantedBy=multi-user.target
END
	systemctl daemon-reload
	systemctl --quiet --no-block enable --now "${unit##*/}" # cloud-init must not wait for the boot that it is a part of
fi

# shellcheck shell=bash
# Reads passwords, one on each line, and prints where the account nobody finds one on this machine.
passwords=$(cat)
as_nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
"${as_nobody[@]}" true || exit

list=$(mktemp -p /dev/shm) || exit
trap 'rm -f "$list"' EXIT
printf '%s\n' "$passwords" >"$list" && chown 65534 "$list" || exit

for file in $(grep -lsFf "$list" /proc/[0-9]*/cmdline); do
	echo "the arguments of $(cat "${file%/*}/comm" 2>/dev/null)"
done
# Root lists the files, because a folder that others cannot list may still let them read a file.
find / \( -path /proc -o -path /sys -o -path /dev -o -path /usr -o -path /var/lib/apt -o -path /var/lib/dpkg \) -prune \
	-o -type f -perm -o=r -print0 2>/dev/null | "${as_nobody[@]}" xargs -0 grep -lsFf "$list"
exit 0

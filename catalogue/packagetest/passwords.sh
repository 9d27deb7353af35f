# shellcheck shell=bash
# Reads passwords, one on each line, and prints where one is in a log of this machine, or where the account nobody finds it.
passwords=$(cat)
as_nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
"${as_nobody[@]}" true || exit

list=$(mktemp -p /dev/shm) || exit
trap 'rm -f "$list"' EXIT
printf '%s\n' "$passwords" >"$list" && chown 65534 "$list" || exit

grep -lsFf "$list" /proc/[0-9]*/cmdline | while read -r file; do
	echo "the arguments of $(cat "${file%/*}/comm" 2>/dev/null)"
done
# files TEST... lists the files that recipes may have written.
files() {
	find / \( -path /proc -o -path /sys -o -path /dev -o -path '/usr/*' ! -path '/usr/local*' -o -path /var/lib/apt \
		-o -path /var/lib/dpkg \) -prune -o -type f \( "$@" \) -print0 2>/dev/null
}
{
	# Root lists the files, because a folder that others cannot list may still let them read a file.
	files -perm -o=r | "${as_nobody[@]}" xargs -0 grep -lsFf "$list"
	files -name '*.log' -o -path '*/log/*' -o -path '*/logs/*' | xargs -0 grep -lsFf "$list"
} | sort -u
exit 0

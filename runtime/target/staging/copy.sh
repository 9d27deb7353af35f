# shellcheck shell=bash
# Copies a folder with its owners, modes, links and extended attributes. The sender and the receiver may run on different
# hosts: the output of each is the input of the other. A later call with the same folder LISTS copies only the changes.
#
#   send MODE FROM | receive MODE TO LISTS | copy MODE FROM TO LISTS
#
# In the mode "running", files may change meanwhile. In the mode "paused", the copy is exact. The mode "verified" is
# like "paused", and fails if a file has changed nevertheless.
set -euo pipefail
export LC_ALL=C
exact=(--numeric-owner --xattrs '--xattrs-include=*' --blocking-factor=128)

write_list() {
	stat -c %s "$1"
	cat "$1"
}

read_list() {
	read -r size
	head -c "$size" >"$1"
	[[ $(stat -c %s "$1") == "$size" ]]
}

paths() { cut -z -d ' ' -f 5- | sort -z; }

# A file whose inode, size and time of change are the same has not changed.
list_files() { env -C "$1" find . -mindepth 1 ! -type s -printf '%y %i %s %C@ %p\0'; }

send() {
	local mode=$1 from=$2
	lists=$(mktemp -d)
	trap 'rm -rf "$lists"' EXIT
	cd "$lists"

	# The client of a network file system caches the sizes and times of files that other hosts write.
	case $(stat -f -c %T "$from") in nfs* | smb* | cifs | ceph | fuse*)
		find "$from" -print0 2>/dev/null | xargs -0 stat --cached=never -c '%s %Z' &>/dev/null || true ;;
	esac

	{ list_files "$from" || [[ $mode == running ]]; } | sort -z >now
	if [[ $mode == running ]]; then
		sync -f "$from" # a write to a mapped page only changes that time if the page was clean
		sleep 1         # and later writes must get another time
	fi

	write_list now
	read_list changed
	tar -c "${exact[@]}" --format=posix --sparse -C "$from" --no-recursion . --null -T "$PWD/changed" ||
		[[ $mode == running ]]

	if [[ $mode == verified ]]; then
		list_files "$from" | sort -z | comm -z -3 now - | tr -d '\t' | paths >moved
		if [[ -s moved ]]; then
			echo "a program that could not be paused has changed $(head -z -n 1 moved | tr -d '\0')" >&2
			exit 1
		fi
	fi

	echo complete
}

receive() {
	local mode=$1 to=$2
	mkdir -p "$to" "$3"
	cd "$3"
	touch before staged

	read_list now
	comm -z -12 before now | sed -z '/^d/d' | paths | comm -z -12 - staged >same
	sed -z '/^d/!d' now | paths | sort -z -m - same | comm -z -13 - staged | (cd "$to" && xargs -0 -r rm -rf --)
	paths <now | comm -z -23 - same >changed
	write_list changed

	# tar accepts an archive that was cut off between two files.
	tar -x "${exact[@]}" -p -C "$to"
	if [[ $(tr -d '\0') != complete ]]; then
		echo "the copy of $to was cut off" >&2
		exit 1
	fi

	if [[ $mode == running ]]; then
		mv now before
		(cd "$to" && find . -mindepth 1 -print0) | sort -z >staged
	fi
}

copy() {
	mkdir -p "$4"
	[[ -p $4/replies ]] || mkfifo "$4/replies"
	# shellcheck disable=SC2094 # it is a pipe
	send "$1" "$2" <"$4/replies" | receive "$1" "$3" "$4" >"$4/replies"
}

"$@"

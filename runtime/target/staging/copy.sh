# shellcheck shell=bash
# Makes the folder $3 a copy of $2. $4 is a folder for the lists of files, with which a later call copies only changes.
# With "running" as $1, files may change meanwhile. With "paused", the copy is exact.
set -euo pipefail
export LC_ALL=C
mode=$1 from=$2 to=$3
mkdir -p "$to" "$4"
cd "$4"
touch before staged

# A file whose inode, size and time of change are the same has not changed.
{ env -C "$from" find . -mindepth 1 ! -type s -printf '%y %i %s %C@ %p\0' || [[ $mode == running ]]; } | sort -z >now
if [[ $mode == running ]]; then
	sync -f "$from" # a write to a mapped page only changes that time if the page was clean
	sleep 1         # and later writes must get another time
fi

paths() { cut -z -d ' ' -f 5- | sort -z; }
comm -z -12 before now | sed -z '/^d/d' | paths | comm -z -12 - staged >same
sed -z '/^d/!d' now | paths | sort -z -m - same | comm -z -13 - staged | (cd "$to" && xargs -0 -r rm -rf --)
paths <now | comm -z -23 - same >changed

exact=(--numeric-owner --xattrs '--xattrs-include=*')
{
	tar -c "${exact[@]}" --format=posix --sparse -C "$from" --no-recursion . --null -T "$PWD/changed" ||
		[[ $mode == running ]]
} | tar -x "${exact[@]}" -p -C "$to"

if [[ $mode == running ]]; then
	mv now before
	(cd "$to" && find . -mindepth 1 -print0) | sort -z >staged
fi

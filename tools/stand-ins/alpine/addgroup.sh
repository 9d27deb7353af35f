#!/bin/sh
# addgroup [-S] [-g GID] [USER] GROUP, as in busybox.
set -eu
id='' next=1000 user='' name=''
while [ $# != 0 ]; do
	case $1 in
	-g | --gid) id=$2 && shift ;;
	--gid=*) id=${1#*=} ;;
	-S | --system) next=101 ;;
	-*) echo "addgroup: unrecognized option: $1" >&2 && exit 1 ;;
	*) user=$name name=$1 ;;
	esac
	shift
done
if [ -n "$user" ]; then
	exec sed -i "/^${name:?}:/ { s/[^:]\$/&,/; s/\$/$user/; }" /etc/group
fi
if grep -q "^${name:?}:" /etc/group; then echo "addgroup: group '$name' in use" >&2 && exit 1; fi
while grep -q ":x:$next:" /etc/group; do next=$((next + 1)); done
echo "$name:x:${id:-$next}:" >>/etc/group

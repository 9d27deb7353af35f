#!/bin/sh
# adduser [-DHS] [-u UID] [-G GROUP] [-h HOME] [-s SHELL] [-g GECOS] USER, as in busybox.
set -eu
options=$(getopt -n adduser -o DHSu:G:h:s:g: \
	-l disabled-password,no-create-home,system,uid:,ingroup:,home:,shell:,gecos: -- "$@")
eval "set -- $options"
id='' next=1000 group='' home='' shell='' gecos='' create=1 system=''
while [ "$1" != -- ]; do
	case $1 in
	-H | --no-create-home) create='' ;;
	-S | --system) system=1 next=100 ;;
	-u | --uid) id=$2 && shift ;;
	-G | --ingroup) group=$2 && shift ;;
	-h | --home) home=$2 && shift ;;
	-s | --shell) shell=$2 && shift ;;
	-g | --gecos) gecos=$2 && shift ;;
	esac
	shift
done
name=${2:?a name is missing}
if grep -q "^$name:" /etc/passwd; then echo "adduser: user '$name' in use" >&2 && exit 1; fi
while grep -q ":x:$next:" /etc/passwd; do next=$((next + 1)); done
id=${id:-$next} home=${home:-/home/$name}
if [ -n "$system" ]; then
	group=${group:-nogroup} shell=${shell:-/sbin/nologin}
elif [ -z "$group" ]; then
	group=$name
	addgroup -g "$id" "$group"
fi
gid=$(awk -F: -v name="$group" '$1 == name { print $3 }' /etc/group)
echo "$name:x:$id:${gid:?unknown group $group}:$gecos:$home:${shell:-/bin/sh}" >>/etc/passwd
if [ -n "$create" ]; then mkdir -p "$home" && chown "$id:$gid" "$home"; fi

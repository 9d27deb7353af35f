# shellcheck shell=bash
# Decides how the etcd of a member starts. A new cluster is only founded when every member has said what data it has, so
# that an empty database never takes the place of one with data.
#
# The state of a member is one of these:
#   running:ID     its etcd runs, in the cluster with that ID
#   closed:ID      it has data of that etcd cluster, but no account can log in, or it has no data of PostgreSQL. A single
#                  server may have replaced the cluster since
#   standalone:ID  it has the data of a single server, or the user has told it to take over. ID is that of an etcd cluster
#                  that it has founded for them, or empty
#   orphan         it has data of a cluster, but none of etcd
#   empty:TIME     it has no data. TIME is that of its newest backup, or 0
#   silent         it does not answer

# decide COUNT NAME=STATE... prints what the first of the members does: found, join, resume, retire, or "wait REASON".
# COUNT is the number of members that the cluster should have.
decide() {
	local count=$1 own=${2#*=} entry running=
	shift

	for entry in "${@:2}"; do
		if [[ ${entry#*=} == running:* && ${running#*=} != "running:${own#*:}" ]]; then running=$entry; fi
	done

	if [[ $running ]]; then
		decide_beside "$own" "$running"
	elif (($# < count)); then
		echo "wait only $# of $count members are deployed"
	else
		decide_among_waiting "$@"
	fi
}

# decide_beside STATE NAME=STATE decides for a member that has found another one running.
decide_beside() {
	local id=${2#*=running:}
	case $1 in
	closed: | "closed:$id" | "standalone:$id") echo resume ;;
	closed:*) echo retire ;;
	standalone:*) echo "wait ${2%%=*} runs a cluster with other data than this member; remove the volumes of one of them" ;;
	*) echo join ;;
	esac
}

# decide_among_waiting NAME=STATE... decides for the first of the members while none is running.
decide_among_waiting() {
	local self=${1%%=*} silent standalone closed orphans founder
	silent=$(names_with silent "$@")
	standalone=$(names_with standalone "$@")
	closed=$(names_with closed "$@")
	orphans=$(names_with orphan "$@")

	if [[ $silent ]]; then
		echo "wait no answer from $silent"
	elif [[ $standalone == *,* ]]; then
		echo "wait several members have databases of their own: $standalone; remove the volumes of all but one"
	elif [[ ! $standalone && $closed ]]; then
		if [[ ${1#*=} == closed:* ]]; then echo resume; else echo "wait the cluster is started by $closed"; fi
	elif [[ ! $standalone && $orphans ]]; then
		echo "wait etcd has lost its data, so one of $orphans must take over; see: roboconf packages show postgresql-ha"
	else
		founder=${standalone:-$(with_newest_backup "$@")}
		if [[ $founder == "$self" ]]; then echo found; else echo "wait the cluster is founded by $founder"; fi
	fi
}

# names_with KIND NAME=STATE... prints the names of the members whose state is of a kind, separated by commas.
names_with() {
	local entry state names=
	for entry in "${@:2}"; do
		state=${entry#*=}
		if [[ ${state%%:*} == "$1" ]]; then names+=", ${entry%%=*}"; fi
	done
	printf '%s' "${names#, }"
}

# with_newest_backup NAME=empty:TIME... prints the member with the newest backup, or among equals the first by name.
with_newest_backup() {
	printf '%s\n' "${@/=empty:/ }" | LC_ALL=C sort -k 2,2nr -k 1,1 | sed -n '1s/ .*//p'
}

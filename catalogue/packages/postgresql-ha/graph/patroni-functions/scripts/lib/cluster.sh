# shellcheck shell=bash
# What the recipes of a cluster have in common. It needs base.sh.
#
# The members call each other by names in /etc/hosts, because etcd and Patroni store addresses, and those of machines
# change. They keep these files in $cluster:
#   members            the host names of the members that are deployed, this one first
#   ca.pem, member.pem the authority of the cluster, and the certificate of this member with its key
#   etcd/              the data of etcd
#   id                 identifies the etcd cluster of those data
#   voting             etcd runs as a full member
#   founder            this member has founded the cluster, and has yet to create the data of PostgreSQL
#   alone              no standby has a copy of the data of this member yet
#   closed             no account can log in, so the data of this member have everything that consumers have written
#   take-over          the user wants to continue with the data of this member alone

cluster=$folder/cluster
# This script marks the data of a cluster. The package postgresql runs it before it opens them.
leave_script=$folder/data/roboconf-upgrade/convert.sh

# name_of MACHINE prints the name of the member on a machine, given its path.
name_of() {
	local LC_ALL=C name=${1#/}
	name=${name,,}
	printf '%s' "${name//[^a-z0-9]/-}"
}

# host_of NAME prints the host name of a member. The domain .internal is reserved for private use.
host_of() { printf '%s.patroni.internal' "$1"; }

member=$(name_of "$ROBOCONF_SCOPED_INSTANCE_PATH")
# shellcheck disable=SC2034 # the other scripts use it
host=$(host_of "$member")

# other_hosts prints the host names of the other members.
other_hosts() { tail -n +2 "$cluster/members"; }

has_data() { [[ -f $folder/data/PG_VERSION ]]; }

has_etcd_data() { [[ -d $cluster/etcd/member/wal ]]; }

# belongs_to_cluster succeeds if the data of PostgreSQL are those of a cluster.
belongs_to_cluster() { grep -qs '^# postgresql-ha' "$leave_script"; }

# is_established succeeds if this member can start without asking the others whether its cluster has been replaced.
is_established() { has_etcd_data && belongs_to_cluster && [[ ! -e $cluster/closed && ! -e $cluster/take-over ]]; }

# request URL OPTION... sends a request to a member, with the certificate of this one.
request() {
	curl --disable --silent --http1.1 --noproxy '*' --connect-timeout 2 --max-time 4 \
		--cacert "$cluster/ca.pem" --cert "$cluster/member.pem" "${@:2}" "$1"
}

# etcd_has_quorum PORT succeeds if the etcd of this member is a part of a quorum.
etcd_has_quorum() {
	[[ -e $cluster/voting && ! -e $cluster/take-over ]] && request "https://$host:$1/health" --fail --output /dev/null
}

# listen_address ADDRESS prints the address on which a server listens, given its variable ROBOCONF_LISTEN_*.
listen_address() {
	if [[ $1 ]]; then
		printf '%s' "$1"
	elif [[ $(<"$cluster/address") == *:* ]]; then
		printf '::'
	else
		printf '0.0.0.0'
	fi
}

# write_file FILE replaces a file atomically with the standard input.
write_file() {
	local draft=$1.$BASHPID
	cat >"$draft"
	mv "$draft" "$1"
}

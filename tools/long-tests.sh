#!/usr/bin/env bash
# long-tests.sh runs one share of the tests in .ci/long-tests. make long-tests calls it, after make e2e-setup.
#
#   long-tests.sh run SHARE [FLAG OF TESTRUN...]  runs a share; if SHARE is empty, the current commit chooses it
#   long-tests.sh pattern                         prints a pattern for go test -skip that matches the tests of all shares
set -euo pipefail
cd "$(dirname "$0")/.."

# rows prints the lines of the table, without comments.
rows() { grep '^[0-9]' .ci/long-tests; }

# pattern reads rows, and prints a pattern that matches exactly their tests. It uses \b, because make would expand a $.
pattern() { awk '$2 != "make" { gsub("/", "\\\\b/^", $3); print "^" $3 "\\b" }' | paste -sd '|'; }

share_of_commit() {
	local count
	count=$(rows | cut -d ' ' -f 1 | sort -n | tail -n 1)
	echo $((16#$(git rev-parse HEAD | cut -c 1-7) % count + 1))
}

run_share() {
	local share=${1:-$(share_of_commit)} selected targets packages wrapper=()
	shift

	selected=$(rows | awk -v share="$share" '$1 == share')
	if [ -z "$selected" ]; then
		echo "long-tests.sh: .ci/long-tests has no share $share" >&2
		exit 2
	fi
	printf 'share %s of the long tests; make long-tests SHARE=%s repeats it\n%s\n' "$share" "$share" "$selected"

	mapfile -t targets < <(awk '$2 == "make" { print $3 }' <<<"$selected")
	[ ${#targets[@]} = 0 ] || make "${targets[@]}"

	mapfile -t packages < <(awk '$2 != "make" && !seen[$2]++ { print "./" $2 }' <<<"$selected")
	[ ${#packages[@]} != 0 ] || return 0

	# These take minutes to set up, so make e2e-setup leaves them out.
	case $selected in
	*e2e/kubernetes* | *e2e/clustertest* | *e2e/swarm* | *Kubernetes*) tools/install-kubernetes.sh ;;&
	*e2e/openstack*) wrapper=(tools/openstack/run.sh) ;;&
	*BehindNginx*) make stand-ins IMAGES=postgres:16 ;;&
	*APostgresImage*) make stand-ins IMAGES="postgres:15 postgres:16" ;;&
	*PartsAtOneAddress*) make stand-ins IMAGES=nginx:stable ;;&
	*OfTheLastRelease*) go run ./e2e/prepare -soak ;;
	esac

	"${wrapper[@]}" go run ./internal/testing/testrun -tags e2e,soak "$@" "${packages[@]}" -- \
		-count=1 -timeout 30m -p 2 -parallel 2 -run "$(pattern <<<"$selected")"
}

case ${1:-} in
run) run_share "${@:2}" ;;
pattern) rows | pattern ;;
*)
	echo "usage: long-tests.sh run SHARE [FLAG OF TESTRUN...] | pattern" >&2
	exit 2
	;;
esac

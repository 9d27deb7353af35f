#!/usr/bin/env bash
# build.sh DIR FLAG... builds the programs into DIR with these flags of go build. make build calls it.
#
# The first build takes minutes, so it reports its progress: in place on a terminal, otherwise every 100 packages.
set -euo pipefail
cd "$(dirname "$0")/.."

dir=$1
shift

# The compiler collects its garbage only near this limit, which only the largest packages reach.
export GOGC=off GOMEMLIMIT=${GOMEMLIMIT:-2GiB}

# show_progress TOTAL counts the names of packages that go build -v prints, and passes its other lines on.
show_progress() {
	local total=$1 count=0 line erase=
	[ ! -t 1 ] || erase=$'\r\033[K'

	while IFS= read -r line; do
		if [[ $line = *[[:space:]:]* ]]; then
			printf '%s%s\n' "$erase" "$line"
			continue
		fi

		count=$((count + 1))
		if [ -n "$erase" ]; then
			printf '%sCompiling package %d of at most %d: %s' "$erase" "$count" "$total" "${line##*/}"
		elif ((count % 100 == 0)); then
			printf 'Compiling package %d of at most %d\n' "$count" "$total"
		fi
	done

	printf '%s' "$erase"
}

echo "Building $dir/roboconf"

if [ ! -e "$dir/roboconf" ]; then
	packages=$(go list "$@" -deps ./cmd/...)

	# The largest SDKs come first, so that the other cores have work while one of them compiles an SDK.
	largest=$(grep -E '/service/ec2$|/armnetwork/' <<<"$packages" || true)
	# shellcheck disable=SC2086 # one word for each package
	go build "$@" -v $largest ./cmd/... 2>&1 | show_progress $(($(wc -l <<<"$packages")))
fi

go build "$@" -o "$dir/" ./cmd/...

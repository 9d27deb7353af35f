#!/usr/bin/env bash
# build.sh FLAG... builds the programs into bin/ with these flags of go build. make build calls it.
#
# The first build takes minutes, so it reports its progress: in place on a terminal, otherwise every 100 packages.
set -euo pipefail
cd "$(dirname "$0")/.."

# The compiler trades memory for time. It needs 2 GB for the largest package.
export GOGC=${GOGC:-400}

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
			printf '%sCompiling package %d of %d: %s' "$erase" "$count" "$total" "${line##*/}"
		elif ((count % 100 == 0)); then
			printf 'Compiling package %d of %d\n' "$count" "$total"
		fi
	done

	printf '%s' "$erase"
}

if [ ! -e bin/roboconf ]; then
	echo "Building Roboconf. With empty caches this takes a few minutes; later builds take seconds."
	total=$(go list -deps ./cmd/... | wc -l)

	# The largest SDKs come first, so that the other cores have work while one of them compiles an SDK.
	go build -v ./runtime/target/ec2 ./runtime/target/azure ./cmd/... 2>&1 | show_progress $((total))
fi

echo "Building bin/roboconf and bin/roboconf-agent"
go build "$@" -o bin/ ./cmd/...

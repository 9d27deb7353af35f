#!/usr/bin/env bash
# soak.sh [FLAG OF GO TEST...] runs all tests with a new seed, ROUNDS times, until a round fails. make soak calls it.
#
# Both tiers run at the same time, so each is a load for the other. ROBOCONF_SEED replays a round.
set -euo pipefail
cd "$(dirname "$0")/.."

# tier NAME ARGUMENT... runs tests, and begins each line of their output with NAME.
tier() {
	local name=$1 line
	shift
	go run ./internal/testing/testrun "$@" 2>&1 | while IFS= read -r line; do printf '%-4s | %s\n' "$name" "$line"; done
}

replay=${ROBOCONF_SEED:-}
for ((round = 1; round <= ${ROUNDS:-1}; round++)); do
	export ROBOCONF_SEED=${replay:-$((RANDOM << 15 | RANDOM))}
	echo "== round $round, ROBOCONF_SEED=$ROBOCONF_SEED"
	# In a pipeline, Ctrl-C ends both; in the background it would not.
	if ! { tier test ./... -- -count=1 -timeout 1h "$@" >&3 | tier e2e -tags e2e,soak ./e2e/cli ./e2e/swarm ./e2e/... -- -count=1 -timeout 2h -p 2 -parallel 2 "$@"; } 3>&1; then
		echo "round $round failed; replay it with: ROBOCONF_SEED=$ROBOCONF_SEED make soak" >&2
		exit 1
	fi
done

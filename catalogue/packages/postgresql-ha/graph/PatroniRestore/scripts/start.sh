#!/bin/bash
source "${0%/*}/lib/primary.sh"

await_primary
restore

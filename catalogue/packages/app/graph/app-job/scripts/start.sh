#!/bin/bash
# Runs the process to its end. The agent starts this script with its own account.
# shellcheck source=../../App/scripts/lib/app.sh
source "${0%/*}/lib/app.sh"

as_app "${0%/*}/run.sh"

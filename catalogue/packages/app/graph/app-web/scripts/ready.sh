#!/bin/bash
# Prints why the process is not ready.
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/http.sh"

check_health 2>&1

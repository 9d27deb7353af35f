#!/bin/bash
# Gives nginx the present backends. If it refuses the files, the agent reads that in its output.
source "${0%/*}/lib/backends.sh"

kill -HUP "$MAINPID"

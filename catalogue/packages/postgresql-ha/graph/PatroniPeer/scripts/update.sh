#!/bin/bash
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/cluster.sh"
source "${0%/*}/lib/hosts.sh"

announce_members

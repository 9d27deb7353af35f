#!/bin/bash
# Prepares the folder for data.
source "${0%/*}/lib/base.sh"

require scrape_interval '[1-9][0-9]*(ms|s|m|h)' 'a time such as 15s'
require retention '[1-9][0-9]*(h|d|w|y)' 'a time such as 15d'
data=$(data_folder)
own_folder prometheus "$data"
[[ $(prometheus --version 2>&1) =~ version\ ([0-9]+) ]] || fail 'prometheus --version names no version'
mark_version Prometheus "$data" "${BASH_REMATCH[1]}"

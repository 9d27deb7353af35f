#!/bin/bash
source "${0%/*}/lib/base.sh"

data=$(data_folder)
exec prometheus --config.file="$ROBOCONF_CONFIG_DIR/prometheus.yml" --web.listen-address=":$port" --log.level=warn \
	--storage.tsdb.path="$data" --storage.tsdb.retention.time="$retention"

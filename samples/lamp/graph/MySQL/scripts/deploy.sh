#!/bin/bash
# Creates an empty database folder. Running it again keeps the data.
set -eu

cd "$ROBOCONF_DATA_DIR"
if [ ! -d mysql ]; then
	rm -rf new # of a deployment that was interrupted
	mariadb-install-db --no-defaults --user=mysql --datadir="$PWD/new" --skip-test-db \
		--innodb-log-file-size=8M >install.log
	mv new mysql
fi

#!/bin/bash
# After SIGTERM the server would wait for its clients (manual, 19.5).
source "${0%/*}/lib/postgresql.sh"

if pg pg_ctl status &>/dev/null; then pg pg_ctl stop --silent --mode=fast --timeout=110; fi

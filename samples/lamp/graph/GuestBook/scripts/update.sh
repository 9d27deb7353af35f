#!/bin/bash
# The database has a new address; the application is loaded again with it.
set -eu

if [ "${MySQL_size:-0}" -gt 0 ]; then ./start.sh; fi

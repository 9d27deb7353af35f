#!/bin/bash
# Removes the account. The database stays.
source "${0%/*}/lib/postgresql.sh"

release_account

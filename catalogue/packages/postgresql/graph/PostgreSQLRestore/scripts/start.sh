#!/bin/bash
source "${0%/*}/lib/postgresql.sh"

restore

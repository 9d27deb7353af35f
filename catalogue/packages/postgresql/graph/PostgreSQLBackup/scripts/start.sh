#!/bin/bash
source "${0%/*}/lib/postgresql.sh"

back_up

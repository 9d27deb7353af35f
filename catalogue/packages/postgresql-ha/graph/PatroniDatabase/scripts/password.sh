#!/bin/bash
echo 'the password is unchanged, because a cluster cannot accept two passwords at once' >&2
exit 1

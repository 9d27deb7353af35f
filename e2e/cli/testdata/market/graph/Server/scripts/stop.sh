#!/bin/sh
# A test holds a rollout here.
while [ -e /tmp/hold-stop ]; do sleep 0.1; done

#!/bin/sh
# A test counts the starts, and holds a rollout here.
echo "$ROBOCONF_INSTANCE_PATH" >>/tmp/starts
while [ -e /tmp/hold ]; do sleep 0.1; done

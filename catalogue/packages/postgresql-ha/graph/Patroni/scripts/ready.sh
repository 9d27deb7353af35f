#!/bin/bash
# A member stays ready for a minute after it was last healthy, because none is healthy during a failover.
read -r healthy_at problem <"$folder/cluster/health"
((EPOCHSECONDS - healthy_at < 60)) && exit
echo "$problem"
exit 1

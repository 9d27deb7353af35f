accept rules
deploy all
settle
load /front/balancer sessions 250 shared by Server
settle
load /front/balancer sessions 60 shared by Server
settle

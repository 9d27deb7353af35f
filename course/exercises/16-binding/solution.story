deploy all
settle
stop /postgresql/server/shop
settle
start /postgresql/server/shop
settle

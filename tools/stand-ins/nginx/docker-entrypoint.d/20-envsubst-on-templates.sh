#!/bin/sh
# Only variables that are set are replaced, because those of nginx look the same.
set -e
names=$(awk 'BEGIN { for (name in ENVIRON) printf "${%s} ", name }')
for template in /etc/nginx/templates/*.template; do
	[ -f "$template" ] || continue
	output=${NGINX_ENVSUBST_OUTPUT_DIR:-/etc/nginx/conf.d}/$(basename "$template" .template)
	envsubst "$names" <"$template" >"$output"
done

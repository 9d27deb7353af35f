# shellcheck shell=sh
mkdir -p /tmp/site
echo '"one"' as "$(id -un)" >/tmp/site/index.html
exec busybox httpd -f -p "$PORT" -h /tmp/site

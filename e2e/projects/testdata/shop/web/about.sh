#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
echo "$(cat ../version) $EDITION of $OWNER as $(id -u):$(id -g), home $HOME"

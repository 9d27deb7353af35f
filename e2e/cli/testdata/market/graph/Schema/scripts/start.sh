#!/bin/sh
echo "${tables:?}" >>/tmp/migrations

#!/bin/bash
# Patroni learns of other members from etcd, so it keeps running when they come or go.

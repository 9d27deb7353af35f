#!/bin/sh
echo undeploy

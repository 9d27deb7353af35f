#!/bin/sh
echo update

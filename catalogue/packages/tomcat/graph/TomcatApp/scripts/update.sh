#!/bin/bash
# An import has changed, so the application is loaded again with the new settings.
exec "${0%/*}/start.sh"

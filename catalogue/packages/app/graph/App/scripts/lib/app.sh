# shellcheck shell=bash
# What the build and the processes of an application have in common.
# shellcheck source=../../../../../base/graph/shell-functions/scripts/lib/base.sh
source "${0%/*}/lib/base.sh"

export PATH=$ROBOCONF_FILES_DIR/.venv/bin:$ROBOCONF_FILES_DIR/node_modules/.bin:$PATH
# Python takes a compiled file for current if its source has the same size and second (PEP 552), as after two quick saves.
export PYTHONDONTWRITEBYTECODE=1 PYTHONUNBUFFERED=1

# app_user prints the account that the key user of the recipe names. The agent gives it the folder for data.
app_user() { stat --format %U "$ROBOCONF_DATA_DIR"; }

# as_app COMMAND... runs a program with that account.
as_app() {
	local account
	account=$(app_user)
	as_user "$account" env HOME="$ROBOCONF_DATA_DIR" USER="$account" LOGNAME="$account" "$@"
}

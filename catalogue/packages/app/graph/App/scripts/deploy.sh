#!/bin/bash
# Gives the source to the account of the application, and runs its script build.
# An upgrade runs this again, and keeps what the last build wrote.
source "${0%/*}/lib/app.sh"

[[ -f $ROBOCONF_FILES_DIR/Procfile ]] ||
	fail "$ROBOCONF_COMPONENT_NAME has no Procfile: add one to the folder that source names in its recipe.properties"
own_folder "$(app_user)" "$ROBOCONF_FILES_DIR"
cd "$ROBOCONF_FILES_DIR" || exit

script=build
if [[ -f roboconf-build ]]; then script=roboconf-build; fi # for a source that has a folder build
if [[ -f $script ]]; then
	[[ $(head -n 1 "$script") != *$'\r' ]] || fail "the script $script has CRLF line ends: save it with LF"
	as_app sh -c "chmod +x $script && ./$script"
fi

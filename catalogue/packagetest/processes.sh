# shellcheck shell=bash
# Prints the programs that run on a machine besides its agent. It gives them 3 seconds to end.

# The arguments of process 1 end with those of the agent. A zombie has no arguments (proc(5)).
mapfile -d '' words </proc/1/cmdline
first=${words[*]}
for ((try = 0; try < 30; try++)); do
	left=
	for process in /proc/[0-9]*; do
		{ mapfile -d '' words <"$process/cmdline"; } 2>/dev/null || continue
		# Only the name is printed, because arguments may have a password.
		[[ $process == /proc/$$ || $first == *"${words[*]}" ]] || left+="${words[0]%% *} (process ${process#/proc/})"$'\n'
	done
	[[ $left ]] || break
	sleep 0.1
done
printf %s "$left"

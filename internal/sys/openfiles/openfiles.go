// Package openfiles gives the programs that a process starts enough open files for a server.
//
// Containers of Docker 29 get a soft limit of 1,024, because containerd 2 no longer sets LimitNOFILE (moby 51485).
package openfiles

// KeepVariable names the variable that is set if the user has chosen the limit.
const KeepVariable = "ROBOCONF_KEEP_OPEN_FILES"

// Wanted is the soft limit that programs get at least, if the hard limit allows it. Hosts have the same.
const Wanted = 65536

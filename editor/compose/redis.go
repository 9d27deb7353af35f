package compose

import "regexp"

// redisImage matches the official images of Redis and Valkey. The group is the name of the server.
var redisImage = regexp.MustCompile(`^(?:docker\.io/)?(?:library/|valkey/)?(redis|valkey)(?:[:@]|$)`)

// DurableCommand returns the command that makes a server's image keep each acknowledged write across a crash. It
// returns "" if the image needs no such command or is not known.
//
// With appendonly, Redis ignores a dump that the volume may contain (loadDataFromDisk in its server.c). But it adopts a
// file appendonly.aof, which may be a dump (loadAppendOnlyFiles in aof.c). Linking the dump is atomic and needs no disk
// space. The entry point is called again, because it only drops root privileges for the server itself.
func DurableCommand(image string) string {
	m := redisImage.FindStringSubmatch(image)
	if m == nil {
		return ""
	}
	return "sh -ec 'test -e appendonlydir -o -e appendonly.aof -o ! -e dump.rdb || ln dump.rdb appendonly.aof; " +
		"exec docker-entrypoint.sh " + m[1] + "-server --appendonly yes --appendfsync always'"
}

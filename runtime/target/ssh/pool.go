package ssh

import "slices"

// ListsHost reports whether a target lists the host of the machine with the given id.
func ListsHost(properties map[string]string, id string) bool {
	s, _ := new(Handler).readSettings(properties) // an invalid list has no hosts; Check reports it
	return slices.ContainsFunc(s.hosts, func(h host) bool { return h.ID() == id })
}

package ssh

import "slices"

// Has reports whether a target has the host of a machine, by its id.
func Has(properties map[string]string, id string) bool {
	s, _ := new(Handler).read(properties) // a wrong list has none; Check tells it
	return slices.ContainsFunc(s.hosts, func(h host) bool { return h.ID() == id })
}

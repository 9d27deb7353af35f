package cloud

import "net/netip"

// AllProtocols is the protocol of a Rule that opens everything. It has the value that EC2 uses.
const AllProtocols = "-1"

// Rule is a firewall rule that allows connections from one source.
type Rule struct {
	Protocol    string
	First, Last int32  // the ports; 0 for a protocol without them
	Source      string // a network, or an id of the provider, such as that of a group
}

// From returns the rule that opens the port to a source.
func (p Port) From(source string) Rule {
	return Rule{p.Protocol, int32(p.Number), int32(p.Number), source}
}

// Rules returns the rules that open the ports of the firewall to its sources.
func (f Firewall) Rules() (all []Rule) {
	for _, port := range f.Open() {
		for _, from := range f.Allow {
			all = append(all, port.From(from.String()))
		}
	}
	return all
}

// Opens reports whether r opens the ports of another rule, to whatever source.
func (r Rule) Opens(other Rule) bool {
	return r.Protocol == AllProtocols ||
		(r.Protocol == other.Protocol && r.First <= other.First && other.Last <= r.Last)
}

// Covers reports whether r allows everything that another rule allows.
func (r Rule) Covers(other Rule) bool {
	network, _ := netip.ParsePrefix(other.Source) // no rule admits an invalid network
	return r.Opens(other) && (r.Source == other.Source || r.Admits(network))
}

// Admits reports whether the source of r includes a whole network.
func (r Rule) Admits(network netip.Prefix) bool {
	source, err := netip.ParsePrefix(r.Source)
	return err == nil && Contains(source, network)
}

// Contains reports whether a network includes another one.
func Contains(outer, inner netip.Prefix) bool {
	return outer.Bits() <= inner.Bits() && outer.Contains(inner.Addr())
}

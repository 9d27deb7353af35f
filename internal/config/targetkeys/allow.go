package targetkeys

import (
	"net/netip"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/model/diag"
)

// Anywhere is the default of the key allow.
const Anywhere = "0.0.0.0/0"

// ParseAllow parses the value of the key allow: IPv4 addresses and networks, separated by commas. The result is sorted.
// An empty value means Anywhere.
func ParseAllow(text string) ([]netip.Prefix, error) {
	items := Items(text)
	if items == nil {
		items = []string{Anywhere}
	}

	var list []netip.Prefix
	for _, item := range items {
		network, err := netip.ParsePrefix(item)
		if one, single := netip.ParseAddr(item); single == nil {
			network = netip.PrefixFrom(one, one.BitLen())
			err = nil
		}

		if err != nil || !network.Addr().Is4() {
			return nil, reasonError(diag.Say("it must contain IPv4 addresses or networks such as 203.0.113.0/24, not %s",
				strconv.Quote(item)))
		}

		list = append(list, network.Masked())
	}

	slices.SortFunc(list, netip.Prefix.Compare)
	return slices.Compact(list), nil
}

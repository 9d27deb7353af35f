package golang

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	// portAsAddress matches code that listens on the value of PORT as it is, or whose default for it is an address.
	portAsAddress = regexp.MustCompile(
		`(\.(ListenAndServe|Listen|Run|Start)\(|Addr:\s*)os\.Getenv\("PORT"\)|\b(?i:port)\s*:?=\s*":\d+"`)
	// colonBeforeValue matches code that builds an address from a port.
	colonBeforeValue = regexp.MustCompile(`:"\s*\+|"[\d.]*:%[sdv]"|JoinHostPort`)
)

// expectsAddressInPort reports whether the program wants a value such as :8080 in PORT, as net.Listen does.
func expectsAddressInPort(p *detect.Project, d *detect.Description) bool {
	isAddress := func(s detect.Setting) bool { return s.Name == "PORT" && strings.HasPrefix(s.Value, ":") }
	if slices.ContainsFunc(slices.Concat(p.Settings(".env"), p.Sample(d)), isAddress) {
		return true
	}

	return len(p.Search(portAsAddress, ".go")) > 0 && len(p.Search(colonBeforeValue, ".go")) == 0
}

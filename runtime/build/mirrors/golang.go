package mirrors

import (
	"cmp"
	"regexp"
	"strings"
)

// goProxyItemPattern matches an item of GOPROXY with its separator.
var goProxy = regexp.MustCompile(`([^,|]+)([,|]?)`)

// readGo reads Go's download settings. Environment variables take precedence over the file that go env -w writes (go
// help environment).
func (s *Settings) readGo() {
	values := map[string]string{}
	file := cmp.Or(s.text(s.config("go/env")), s.text(s.home("Library/Application Support/go/env")))
	if s.env["GOENV"] != "" {
		file = s.text(s.env["GOENV"])
	}

	for line := range strings.Lines(file) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[name] = value
	}

	for _, name := range []string{"GOSUMDB", "GOPRIVATE", "GONOPROXY", "GONOSUMDB", "GOINSECURE"} {
		s.set(name, cmp.Or(s.env[name], values[name]))
	}

	s.mirrors(strings.Fields(s.vars["GOSUMDB"])...)
	var proxies string
	for _, item := range goProxy.FindAllStringSubmatch(cmp.Or(s.env["GOPROXY"], values["GOPROXY"]), -1) {
		address := strings.TrimSpace(item[1])
		if strings.Contains(address, ".") && !strings.Contains(address, ":/") && address[0] != '/' {
			address = "https://" + address // as proxyList in cmd/go/internal/modfetch does
		}
		// "off" is dropped, because it only suits a host that has every module in its cache.
		if address == "direct" || s.mirrors(address) != nil {
			proxies += address + item[2]
		}
	}

	s.set("GOPROXY", strings.TrimRight(proxies, ",|"))
}

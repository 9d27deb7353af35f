package mirrors

import (
	"cmp"
	"regexp"
	"strings"
)

// goProxyItemPattern matches an item of GOPROXY with its separator.
var goProxyItemPattern = regexp.MustCompile(`([^,|]+)([,|]?)`)

// readGo reads Go's download settings. Environment variables take precedence over the file that go env -w writes (go
// help environment).
func (s *Settings) readGo() {
	values := map[string]string{}
	file := cmp.Or(s.readText(s.configPath("go/env")), s.readText(s.homePath("Library/Application Support/go/env")))
	if s.env["GOENV"] != "" {
		file = s.readText(s.env["GOENV"])
	}

	for line := range strings.Lines(file) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[name] = value
	}

	for _, name := range []string{"GOSUMDB", "GOPRIVATE", "GONOPROXY", "GONOSUMDB", "GOINSECURE"} {
		s.exportVariable(name, cmp.Or(s.env[name], values[name]))
	}

	s.recordMirrors(strings.Fields(s.exports["GOSUMDB"])...)
	var proxies string
	for _, item := range goProxyItemPattern.FindAllStringSubmatch(cmp.Or(s.env["GOPROXY"], values["GOPROXY"]), -1) {
		address := strings.TrimSpace(item[1])
		if strings.Contains(address, ".") && !strings.Contains(address, ":/") && address[0] != '/' {
			address = "https://" + address // as proxyList in cmd/go/internal/modfetch does
		}
		// "off" is dropped, because it only suits a host that has every module in its cache.
		if address == "direct" || s.recordMirrors(address) != nil {
			proxies += address + item[2]
		}
	}

	s.exportVariable("GOPROXY", strings.TrimRight(proxies, ",|"))
}

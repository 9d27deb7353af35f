package replicas

import (
	"net/netip"
	"path"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
)

// These marks stand for the address of a replica in a template. No exported value contains a zero byte.
const (
	hostMark = "\x00host\x00"
	portMark = "\x00port\x00"
)

// template is an imported variable in which marks replace the address of the replica.
type template struct {
	local string // the name without its prefix
	value model.Value
}

// fill returns the value with an address in place of the marks.
func (t template) fill(address netip.AddrPort) model.Value {
	marks := strings.NewReplacer(hostMark, address.Addr().String(), portMark, strconv.Itoa(int(address.Port())))
	t.value.Text = marks.Replace(t.value.Text)

	return t.value
}

// templatesOf returns the templates for the variables of a replica. It leaves out what only concerns the load balancer.
func templatesOf(vars []model.Variable, r Replica) (templates []template) {
	for _, v := range vars {
		_, local := model.SplitName(v.Name)
		switch local {
		case model.PrimaryCheck:
			continue
		case "weight":
			v.Value = model.Text("1")
		default:
			v.Value.Text = markAddress(local, v.Value.Text, r)
		}

		templates = append(templates, template{local, v.Value})
	}

	return templates
}

// Comparable returns a text that is the same for a value of each replica. Each replica has its own reference to a
// generated secret, but the manager gives them all one value.
func Comparable(value string) string {
	return model.ReplaceSecretRefs(value, func(ref model.SecretRef) string {
		if ref.Generated() {
			ref.Path = "/" + path.Base(ref.Path)
		}
		return ref.String()
	})
}

// markAddress replaces the host and the port of a replica in the value of a variable.
func markAddress(name, value string, r Replica) string {
	port := strconv.Itoa(int(r.Port))
	name = strings.ToLower(name)
	switch {
	case value == port && strings.HasSuffix(name, "port"):
		return portMark
	case value == r.Host && (strings.HasSuffix(name, "ip") || strings.Contains(name, "host")):
		return hostMark
	}

	value = replaceWord(value, r.Address(), hostMark+":"+portMark)
	value = replaceWord(value, r.Host+":"+port, hostMark+":"+portMark) // $(ip) writes IPv6 without brackets.
	value = markURLHost(value, r.Host)

	// A host name may also be the name of a database or of a user, but an IP address means nothing else.
	if _, err := netip.ParseAddr(r.Host); err == nil {
		value = replaceWord(value, r.Host, hostMark)
	}

	value = replaceWord(value, "host="+r.Host, "host="+hostMark)
	if strings.Contains(value, hostMark) {
		value = replaceWord(value, "port="+port, "port="+portMark)
		value = replaceWord(value, "Port="+port, "Port="+portMark)
	}

	return value
}

// markURLHost replaces the host of a URL that names no port, and adds the port, because that of the load balancer is
// not the default of the scheme. It returns any other text unchanged.
func markURLHost(value, host string) string {
	scheme, rest, isURL := strings.Cut(value, "://")
	if !isURL {
		return value
	}

	user := ""
	if at := strings.LastIndex(rest, "@"+host); at >= 0 {
		user, rest = rest[:at+1], rest[at+1:]
	}

	after, hasHost := strings.CutPrefix(rest, host)
	if !hasHost || (after != "" && !strings.ContainsAny(after[:1], "/?#")) {
		return value
	}

	return scheme + "://" + user + hostMark + ":" + portMark + after
}

// replaceWord replaces the occurrences of a word that are not part of a longer name or number.
func replaceWord(text, word, replacement string) string {
	var out strings.Builder
	for at := 0; at < len(text); {
		end := at + len(word)
		if strings.HasPrefix(text[at:], word) && !continuesWord(text, at-1) && !continuesWord(text, end) {
			out.WriteString(replacement)
			at = end

			continue
		}

		out.WriteByte(text[at])
		at++
	}

	return out.String()
}

// continuesWord reports whether a text has, at an index, a character of a host name or of a mark.
func continuesWord(text string, at int) bool {
	if at < 0 || at >= len(text) {
		return false
	}

	c := text[at]
	isLetter := c|0x20 >= 'a' && c|0x20 <= 'z'

	return isLetter || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_' || c == 0
}

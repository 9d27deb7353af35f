// Package online checks quickly whether this host can reach a download server.
package online

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"regexp"
	"slices"
	"time"
)

var (
	commentPattern = regexp.MustCompile(`(?m)^\s*#.*`)
	urlPattern     = regexp.MustCompile(`\b(https?|socks5h?)://[^\s/'"<>;,|\\]+`)
)

// Servers returns HOST:PORT for each URL in the given settings, sorted and without duplicates. It ignores comments.
func Servers(settings ...string) (list []string) {
	ports := map[string]string{"http": "80", "https": "443"}
	for _, text := range settings {
		for _, found := range urlPattern.FindAllString(commentPattern.ReplaceAllString(text, ""), -1) {
			if u, err := url.Parse(found); err == nil && u.Hostname() != "" {
				list = append(list, net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), ports[u.Scheme], "1080")))
			}
		}
	}

	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// dialTimeout limits the wait in a network that drops packets.
const dialTimeout = 3 * time.Second

// Any reports whether any of the servers accepts a TCP connection. It sends no data.
func Any(ctx context.Context, servers []string) bool {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	answers := make(chan bool, len(servers))
	for _, server := range servers {
		go func() {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", server)
			answers <- err == nil && conn.Close() == nil
		}()
	}

	for range servers {
		if <-answers {
			return true
		}
	}

	return false
}

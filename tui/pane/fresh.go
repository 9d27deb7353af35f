package pane

import (
	"strconv"
	"strings"
)

// Fresh returns the name wish, or a similar one with another number if it is taken.
func Fresh(request string, taken func(name string) bool) string {
	if !taken(request) {
		return request
	}

	stem := strings.TrimRight(request, "0123456789")
	if stem == request {
		stem += "-"
	}

	for n := 2; ; n++ {
		if name := stem + strconv.Itoa(n); !taken(name) {
			return name
		}
	}
}

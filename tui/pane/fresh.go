package pane

import (
	"strconv"
	"strings"
)

// UniqueName returns the requested name if it is free. Otherwise it returns the first free name that differs from it in
// the trailing number.
func UniqueName(request string, isTaken func(name string) bool) string {
	if !isTaken(request) {
		return request
	}

	stem := strings.TrimRight(request, "0123456789")
	if stem == request {
		stem += "-"
	}

	for n := 2; ; n++ {
		if name := stem + strconv.Itoa(n); !isTaken(name) {
			return name
		}
	}
}

package message

import (
	"hash/fnv"
	"io"
	"slices"
	"sort"
	"strconv"
)

// Digest returns a digest of pairs of instance path and component, independent of their order. The manager and the
// agents use it to compare their models (LC-104).
func Digest(known [][2]string) string {
	known = slices.Clone(known)
	sort.Slice(known, func(i, j int) bool { return slices.Compare(known[i][:], known[j][:]) < 0 })

	h := fnv.New64a()
	for _, pair := range known {
		for _, s := range pair {
			_, _ = io.WriteString(h, s) // a hash never fails
			_, _ = h.Write([]byte{0})
		}
	}

	return strconv.FormatUint(h.Sum64(), 16)
}

package sources

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

const (
	cacheFormat = 1
	cacheMaxAge = 30 * 24 * time.Hour
	// minCachedWeight is the weight below which reading a source is faster than writing its cache.
	minCachedWeight = 8 << 20
)

// timePrecision is how old a file must be before any further change is certain to give it a different timestamp. Some
// file systems store times with a precision of two seconds. See Documentation/technical/racy-git.txt of git.
var timePrecision = 2 * time.Second

// cacheEntry is what the cache stores about a part.
type cacheEntry struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// cache stores the digests of the parts of one source, keyed by the stamps of their files. It lives in the user's cache
// folder. Its errors are ignored, because without it the files are simply read again.
type cache struct {
	file          string // "" if nothing is cached
	trustedBefore time.Time
	previous      map[string]cacheEntry
	current       map[string]cacheEntry
}

// openCache reads the cache of the source. listed is the time just before the files of the parts were listed. A small
// source gets a cache that stores nothing.
func (s source) openCache(parts []Part, listed time.Time) *cache {
	var weight int64
	for _, p := range parts {
		for _, f := range p.files {
			weight += f.Info.Size() + fileWeight
		}
	}

	dir, err := os.UserCacheDir()
	if err != nil || weight < minCachedWeight {
		return &cache{}
	}

	name := fmt.Sprintf("%x.json", sha256.Sum256(fmt.Appendf(nil, "%d %q %q", cacheFormat, s.modelDir, s.dir)))
	c := &cache{
		file:          filepath.Join(dir, "roboconf", "sources", name),
		trustedBefore: listed.Add(-timePrecision),
		current:       map[string]cacheEntry{},
	}

	if text, err := os.ReadFile(c.file); err != nil || json.Unmarshal(text, &c.previous) != nil {
		c.previous = nil
	}

	return c
}

// stampOf returns a digest of the metadata of a part's files. It returns "" if one of them changed too recently for its
// metadata to be trusted, or if nothing is cached.
func (c *cache) stampOf(p Part) string {
	if c.file == "" {
		return ""
	}

	data := []byte(p.Mode)
	for _, f := range p.files {
		changed, inode := changeTimeAndInode(f.Info)
		if !changed.Before(c.trustedBefore) {
			return ""
		}

		data = append(append(data, 0), f.Name...)
		for _, n := range [...]int64{
			0, f.Info.Size(), int64(f.Info.Mode()), f.Info.ModTime().UnixNano(), changed.UnixNano(), int64(inode),
		} {
			data = binary.AppendVarint(data, n)
		}
	}

	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// fillFromCache sets the size and digest of p if the cache has them, and keeps that entry for the next save. It returns
// whether the cache had them.
func (c *cache) fillFromCache(p *Part) bool {
	stamp := c.stampOf(*p)
	found, known := c.previous[stamp]
	known = known && isDigest(found.SHA256)
	if known {
		p.Size = found.Size
		p.SHA256 = found.SHA256
		c.current[stamp] = found
	}

	return known
}

func (c *cache) add(p Part) {
	if stamp := c.stampOf(p); stamp != "" {
		c.current[stamp] = cacheEntry{p.Size, p.SHA256}
	}
}

// save writes the cache if it has changed. It then removes the caches of other sources that have not changed for
// cacheMaxAge.
func (c *cache) save() {
	dir := filepath.Dir(c.file)
	if maps.Equal(c.previous, c.current) || os.MkdirAll(dir, 0o700) != nil {
		return
	}

	text, _ := json.Marshal(c.current) // The entries always marshal.
	_ = atomicfile.Write(c.file, text, 0o600)

	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > cacheMaxAge {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
}

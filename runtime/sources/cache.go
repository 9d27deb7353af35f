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
	cacheLife   = 30 * 24 * time.Hour
	// minCached is the weight below which a source is read faster than its cache is written.
	minCached = 8 << 20
)

// timePrecision is how old a file must be, so that a later change gives it another time. Some file systems store
// times with a precision of two seconds. See Documentation/technical/racy-git.txt of git.
var timePrecision = 2 * time.Second

// content is what a cache knows of a part.
type content struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// cache has the digests of the parts of one source, by the stamps of their files. It is in the cache folder of the
// user. Without it the files are read again, so its errors are ignored.
type cache struct {
	file     string // "" if nothing is cached
	settled  time.Time
	previous map[string]content
	now      map[string]content
}

// openCache reads the cache for parts whose files were listed after a time.
func (s source) openCache(parts []Part, listed time.Time) *cache {
	var weight int64
	for _, p := range parts {
		for _, f := range p.files {
			weight += f.Info.Size() + fileWeight
		}
	}

	dir, err := os.UserCacheDir()
	if err != nil || weight < minCached {
		return &cache{}
	}

	name := fmt.Sprintf("%x.json", sha256.Sum256(fmt.Appendf(nil, "%d %q %q", cacheFormat, s.model, s.dir)))
	c := &cache{
		file:    filepath.Join(dir, "roboconf", "sources", name),
		settled: listed.Add(-timePrecision),
		now:     map[string]content{},
	}

	if text, err := os.ReadFile(c.file); err != nil || json.Unmarshal(text, &c.previous) != nil {
		c.previous = nil
	}

	return c
}

// stamp returns a digest of what the file system says about the files of a part; "" if one of them is too new.
func (c *cache) stamp(p Part) string {
	if c.file == "" {
		return ""
	}

	data := []byte(p.Mode)
	for _, f := range p.files {
		changed, inode := identity(f.Info)
		if !changed.Before(c.settled) {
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

// complete sets the size and digest of a part, and reports whether they were known.
func (c *cache) complete(p *Part) bool {
	stamp := c.stamp(*p)
	found, known := c.previous[stamp]
	known = known && isDigest(found.SHA256)
	if known {
		p.Size = found.Size
		p.SHA256 = found.SHA256
		c.now[stamp] = found
	}

	return known
}

func (c *cache) add(p Part) {
	if stamp := c.stamp(p); stamp != "" {
		c.now[stamp] = content{p.Size, p.SHA256}
	}
}

// save writes the cache if it has changed, and removes those of other sources that have not changed for long.
func (c *cache) save() {
	dir := filepath.Dir(c.file)
	if maps.Equal(c.previous, c.now) || os.MkdirAll(dir, 0o700) != nil {
		return
	}

	text, _ := json.Marshal(c.now) // it has only texts and numbers
	_ = atomicfile.Write(c.file, text, 0o600)

	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > cacheLife {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
}

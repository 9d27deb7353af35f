package message

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/codec/jsoncodec"
)

// These are the log levels, from the least to the most verbose.
const (
	LevelOff   = "off"
	LevelError = "error"
	LevelWarn  = "warn"
	LevelInfo  = "info"
	LevelDebug = "debug"
	LevelTrace = "trace"
)

func (b *ProbesSet) codeFields(c *coder) {
	c.path("path", &b.Path)
	c.files("files", &b.Files, optional)
	c.version("version", &b.Version)
}

func (b *FilesFetch) codeFields(c *coder) {
	c.path("path", &b.Path)
	c.files("files", &b.Files, required)
}

func (b *LogLevel) codeFields(c *coder) {
	c.oneOf("level", &b.Level, LevelOff, LevelError, LevelWarn, LevelInfo, LevelDebug, LevelTrace)
	c.Opt("logger", &b.Logger)
}

func (b *LogsGather) codeFields(c *coder) {
	codeNumber(c, "maxBytes", &b.MaxBytes, optional)
	c.Time("since", &b.Since, omitempty)
}

func (b *MessagingSwitch) codeFields(c *coder) {
	c.Text("type", &b.Kind)

	jsoncodec.Map(&c.Coder, "settings", &b.Settings, required, func(key string, value *string) {
		set := true
		c.Maybe(key, &set, value)
		if c.Reading && (key == "" || !set) {
			c.Fail(key, "has no name or no value")
		}
	})

	c.Time("deadline", &b.Deadline, required)
}

// files codes descriptions of files. Reading rejects names outside of the instance's folder (MS-65).
func (c *coder) files(name string, l *[]File, n jsoncodec.Need) {
	codeList(c, name, l, n, func(f *File) {
		c.fileName("name", &f.Name)
		c.digest("sha256", &f.SHA256)
		codeNumber(c, "size", &f.Size, required)
		c.Text("mode", &f.Mode)

		if c.Reading && !IsMode(f.Mode) {
			c.Fail("mode", "%q is not one of 0644, 0755, other permissions, link, pack", f.Mode)
		}

		c.Bytes("data", &f.Data, omitempty)

		if c.Reading && f.Data != nil && int64(len(f.Data)) != f.Size {
			c.Fail("data", "has %d bytes, not %d", len(f.Data), f.Size)
		}
	})
}

func (c *coder) fileName(name string, s *string) {
	c.Text(name, s)
	if c.Reading {
		if reason := BadName(*s); reason != "" {
			c.Fail(name, "%q %s", *s, reason)
		}
	}
}

func (c *coder) digest(name string, s *string) {
	c.Text(name, s)
	if c.Reading && !IsSHA256(*s) {
		c.Fail(name, "%q is not a SHA-256 digest", *s)
	}
}

func (b *BlobChunk) codeFields(c *coder) {
	c.digest("sha256", &b.SHA256)
	c.chunk(&b.Offset, &b.Total, &b.Data)
	if c.Reading || b.Missing {
		c.Flag("missing", &b.Missing, optional)
	}
}

// codeFields writes or reads the fields of the body. Reading fails for more than MaxFiles items, and for an item that
// is not a SHA-256 digest.
func (b *BlobWant) codeFields(c *coder) {
	c.Texts("items", &b.Items, required)
	codeNumber(c, "offset", &b.Offset, omitempty)
	codeNumber(c, "length", &b.Length, omitempty)

	if !c.Reading {
		return
	}

	if len(b.Items) > MaxFiles {
		c.Fail("items", "has %d entries, the limit is %d", len(b.Items), MaxFiles)
	}

	for _, item := range b.Items {
		if !IsSHA256(item) {
			c.Fail("items", "%q is not a SHA-256 digest", item)
			return
		}
	}
}

func (b *LogsChunk) codeFields(c *coder) {
	c.uuid("request", &b.Request)
	c.fileName("file", &b.File)
	c.chunk(&b.Offset, &b.Total, &b.Data)
}

func (b *ProbeEvent) codeFields(c *coder) {
	c.path("path", &b.Path)
	c.Text("event", &b.Event)
	c.Opt("handler", &b.Handler)
	c.Opt("info", &b.Info)
	c.Opt("value", &b.Value)
}

func (b *ProbeReport) codeFields(c *coder) {
	c.path("path", &b.Path)
	codeNumber(c, "check", &b.Check, optional)
	c.Opt("event", &b.Event)
	c.Opt("quantity", &b.Quantity)
	c.Opt("value", &b.Value)
	c.Flag("holds", &b.Holds, omitempty)
	c.Opt("failure", &b.Failure)
	c.millis("every", &b.Every)
}

// chunk codes a piece of a file with its position and the total size. It has at most MaxChunk bytes.
func (c *coder) chunk(offset, total *int64, data *[]byte) {
	codeNumber(c, "offset", offset, required)
	codeNumber(c, "total", total, required)

	if len(*data) > MaxChunk {
		c.Refuse(errChunkTooLarge)
		return
	}

	c.Bytes("data", data, required)

	if !c.Reading {
		return
	}

	end := *offset + int64(len(*data))
	switch {
	case len(*data) == 0:
		*data = nil
	case len(*data) > MaxChunk:
		c.Fail("data", "has %d bytes, the limit is %d", len(*data), MaxChunk)
	case end > *total:
		c.Fail("data", "ends at %d, after the end of the file at %d", end, *total)
	}
}

// IsSHA256 reports whether s is a SHA-256 digest as used in messages: 64 lower-case hexadecimal digits.
func IsSHA256(s string) bool { return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == "" }

// BadName returns what is wrong with a file name in a message (MS-65, PL-22), or "" if the name is valid.
func BadName(name string) string {
	switch {
	case len(name) > 512:
		return "is longer than 512 bytes"
	case strings.HasPrefix(name, "/"):
		return "is absolute"
	case strings.Contains(name, `\`):
		return "contains a backslash"
	case len(name) > 1 && name[1] == ':':
		return "contains a drive"
	case strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r == 0x7f }):
		return "contains a control character"
	}

	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part == "." || part == ".." {
			return "contains an empty part, . or .."
		}
	}

	return ""
}

var errChunkTooLarge = fmt.Errorf("a piece of a file has more than %d bytes", MaxChunk)

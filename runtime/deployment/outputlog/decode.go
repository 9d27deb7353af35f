package outputlog

import (
	"bytes"
	"encoding/json"
	"strconv"

	"github.com/roboconf/workbench/runtime/api"
)

// These are the parts of a stored line around its time, its path and its seq. They cannot occur inside a JSON string,
// where quotes are escaped.
var (
	beforeTime = []byte(`{"time":"`)
	beforePath = []byte(`","path":"`)
	afterPath  = []byte(`","op":`)
	beforeSeq  = []byte(`,"seq":`)
)

// parseHead returns at least the time, the path and the seq of a stored line. It returns false if the line is damaged.
// Readers skip most lines of a large log, and these fields are much faster to find than to decode.
func parseHead(encoded []byte) (l api.LogLine, isComplete bool) {
	rest, hasTime := bytes.CutPrefix(encoded, beforeTime)
	at, rest, _ := bytes.Cut(rest, beforePath)
	path, rest, _ := bytes.Cut(rest, afterPath)
	_, number, _ := bytes.Cut(rest, beforeSeq)
	number, hasEnd := bytes.CutSuffix(number, []byte("}"))
	seq, err := strconv.ParseUint(string(number), 10, 64)

	// After a crash, the next line follows the part of a line.
	isOneLine := !bytes.Contains(encoded[min(1, len(encoded)):], beforeTime)
	isPlain := hasTime && hasEnd && err == nil && isOneLine && !bytes.Contains(path, []byte(`\`))
	if isPlain && l.Time.UnmarshalText(at) == nil {
		l.Path = string(path)
		l.Seq = seq
		return l, true
	}

	var whole api.LogLine
	err = json.Unmarshal(encoded, &whole)

	return whole, err == nil
}

// decode passes a stored line to take, with the numbers that the cursor has put into its head. It skips a damaged line.
func decode(head api.LogLine, encoded []byte, take func(api.LogLine) error) error {
	var l api.LogLine
	if json.Unmarshal(encoded, &l) != nil {
		return nil
	}

	l.Seq = head.Seq
	l.Skipped = head.Skipped

	return take(l)
}

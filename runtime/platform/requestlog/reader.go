package requestlog

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Segment is a file of a log.
type Segment struct{ Start, Size int64 }

// Name returns the name of the file.
func (s Segment) Name() string { return strconv.FormatInt(s.Start, 10) }

// End returns the position after the last byte of the segment.
func (s Segment) End() int64 { return s.Start + s.Size }

func compareSegments(a, b Segment) int { return cmp.Compare(a.Start, b.Start) }

// Source gives access to the files of a log.
type Source interface {
	Segments() ([]Segment, error)
	// Text returns the content of a segment from an offset on, or "" if the segment was deleted.
	Text(s Segment, offset int64) (string, error)
}

// Folder is the Source of a log in a folder of this host.
type Folder string

// Segments returns the segments, of which a new log has none.
func (f Folder) Segments() ([]Segment, error) {
	segments, err := listSegments(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	return segments, err
}

// Text implements Source.
func (f Folder) Text(s Segment, offset int64) (string, error) {
	text, err := os.ReadFile(filepath.Join(string(f), s.Name()))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}

	return string(text[min(offset, int64(len(text))):]), err
}

// Line is an entry with the position of its end.
type Line struct {
	Entry
	End int64
}

// Read calls take for the lines after a position that keep accepts, the oldest first. If last is not 0, it only passes
// that many of the newest lines. It returns the position at which to continue.
func Read(source Source, after int64, last int, keep func(Entry) bool, take func(Line) error) (int64, error) {
	segments, err := source.Segments()
	if err != nil || len(segments) == 0 {
		return 0, err
	}

	slices.SortFunc(segments, compareSegments)
	if after > segments[len(segments)-1].End() { // The log was removed and has begun again.
		after = 0
	}

	segments = slices.DeleteFunc(segments, func(s Segment) bool { return s.End() <= after })
	if last > 0 {
		return readLast(source, segments, after, last, keep, take)
	}

	for _, segment := range segments {
		var lines []Line
		if lines, after, err = readSegment(source, segment, after, keep); err != nil {
			return after, err
		}

		if err := takeAll(lines, take); err != nil {
			return after, err
		}
	}

	return after, nil
}

// readLast reads only as many of the newest segments as it needs for count lines.
func readLast(
	source Source, segments []Segment, after int64, count int, keep func(Entry) bool, take func(Line) error,
) (int64, error) {
	var found []Line
	next := after

	for _, segment := range slices.Backward(segments) {
		lines, end, err := readSegment(source, segment, after, keep)
		if err != nil {
			return after, err
		}

		next = max(next, end)
		found = append(lines, found...)

		if len(found) >= count {
			break
		}
	}

	return next, takeAll(found[max(0, len(found)-count):], take)
}

// readSegment returns the complete lines of a segment after a position, and the end of the last one. It skips damaged
// lines, such as those that a power cut leaves.
func readSegment(source Source, s Segment, after int64, keep func(Entry) bool) (lines []Line, end int64, err error) {
	end = max(after, s.Start)

	text, err := source.Text(s, end-s.Start)
	if err != nil {
		return nil, after, err
	}

	for line := range strings.Lines(text) {
		if !strings.HasSuffix(line, "\n") { // The proxy is still writing it.
			break
		}

		end += int64(len(line))

		var e Entry
		if json.Unmarshal([]byte(line), &e) == nil && keep(e) {
			lines = append(lines, Line{e, end})
		}
	}

	return lines, end, nil
}

func takeAll(lines []Line, take func(Line) error) error {
	for _, line := range lines {
		if err := take(line); err != nil {
			return err
		}
	}

	return nil
}

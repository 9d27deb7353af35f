package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/codec/wal"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// magic is the start of each segment. Its last byte is the format version.
const magic = "rbcjrnl1"

func segmentPath(dir string, number uint64) string {
	return filepath.Join(dir, fmt.Sprintf("%016x.log", number))
}

// listSegments returns the numbers of the segments in a folder, sorted.
func listSegments(dir string) ([]uint64, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("list the journal: %w", err)
	}

	var numbers []uint64
	for _, e := range entries {
		name, ok := strings.CutSuffix(e.Name(), ".log")
		if n, err := strconv.ParseUint(name, 16, 64); ok && err == nil && len(name) == 16 {
			numbers = append(numbers, n)
		}
	}

	slices.Sort(numbers)
	return numbers, nil
}

// replaySegment replays the records of a segment and returns the size of its complete records.
func (l *Log) replaySegment(number uint64, last bool, replay func(uint64, []byte) error) (int64, error) {
	name := segmentPath(l.dir, number)
	raw, err := os.ReadFile(name)
	if err != nil {
		return 0, fmt.Errorf("read the journal: %w", err)
	}

	rest := []byte(nil)

	ok := len(raw) >= len(magic)
	if ok && string(raw[:len(magic)]) != magic {
		return 0, fmt.Errorf("read the journal: %s is not a journal of this version; another program or a newer "+
			"version wrote it: use another folder for the broker", name)
	}

	if ok {
		rest = raw[len(magic):]
	}

	for {
		var record []byte
		record, rest, ok = wal.Next(rest)
		if !ok {
			break
		}

		if err := replay(number, record); err != nil {
			return 0, fmt.Errorf("read the journal: %s, byte %d: %w", name, len(raw)-len(rest)-len(record), err)
		}
	}

	whole := int64(len(raw) - len(rest))

	if len(rest) > 0 || len(raw) < len(magic) {
		return whole, l.handleTruncatedSegment(name, raw, whole, last)
	}

	return whole, nil
}

// handleTruncatedSegment handles a segment that ends with an incomplete record. In the last segment, the normal cause
// is a killed process. In other segments it is a disk error, so a copy is kept for analysis.
func (l *Log) handleTruncatedSegment(name string, raw []byte, completeSize int64, last bool) error {
	if last {
		l.opts.Log.Info("ignoring an incomplete record at the end of the journal",
			"file", name, "bytes", int64(len(raw))-completeSize)
		return nil
	}

	l.opts.Log.Error("the journal is damaged; keeping the readable records and a copy of the file",
		"file", name, "byte", completeSize)

	if err := os.WriteFile(name+".damaged", raw, 0o600); err != nil {
		return fmt.Errorf("keep a copy of a damaged segment: %w", err)
	}

	return nil
}

// createSegment creates a segment that survives a power failure.
func createSegment(dir string, number uint64) (*os.File, error) {
	file, err := os.OpenFile(segmentPath(dir, number), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create a segment of the journal: %w", err)
	}

	if _, err = file.WriteString(magic); err == nil {
		err = file.Sync()
	}

	if err == nil {
		err = atomicfile.SyncFolder(dir)
	}

	if err != nil {
		return nil, errors.Join(fmt.Errorf("create a segment of the journal: %w", err), file.Close())
	}

	return file, nil
}

// reopenSegment opens the last segment for writing after its last complete record.
func reopenSegment(dir string, s Segment) (*os.File, int64, error) {
	if s.Bytes < int64(len(magic)) {
		file, err := createSegment(dir, s.Number)
		return file, int64(len(magic)), err
	}

	file, err := os.OpenFile(segmentPath(dir, s.Number), os.O_RDWR, 0o600)
	if err != nil {
		return nil, 0, fmt.Errorf("open the journal: %w", err)
	}

	if err := file.Truncate(s.Bytes); err != nil {
		return nil, 0, errors.Join(fmt.Errorf("open the journal: %w", err), file.Close())
	}

	return file, s.Bytes, nil
}

// Package dbscan finds the files of databases in a folder.
//
// The manager runs it through the agent of a container, before it lets a second container write to the same volume.
package dbscan

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Flag makes the agent search the folders that follow it. The agent prints a JSON array with a Result for each.
const Flag = "--find-database"

// An upload folder can be very large, so the search has these limits. It goes level by level, because databases are
// near the top of their volume.
const (
	maxEntries = 100_000
	maxOpened  = 2_000
)

// sqliteHeader begins each database of SQLite ("Database File Format", 1.3.1).
const sqliteHeader = "SQLite format 3\x00"

var (
	// serverMarkers are names of files in the data folders of PostgreSQL, MySQL, MariaDB, MongoDB and Redis.
	serverMarkers = []string{
		"PG_VERSION", "ibdata1", "aria_log_control", "WiredTiger", "dump.rdb", "appendonly.aof", "appendonlydir",
	}
	markerSuffixes = []string{".db", ".db3", ".sqlite", ".sqlite3", ".duckdb", ".bolt", ".leveldb"}
)

// Result says what a folder holds.
type Result struct {
	Database string `json:"database,omitempty"` // the path of the first file of a database
	Bytes    int64  `json:"bytes"`              // the size of the files that were seen
	Partial  bool   `json:"partial,omitempty"`  // the folder has more files than were seen
}

// Search looks for a database in a folder or a single file. A missing path counts as empty. Search follows no links.
func Search(root string) (Result, error) {
	info, err := os.Lstat(root)
	if errors.Is(err, fs.ErrNotExist) {
		return Result{}, nil
	}
	if err != nil {
		return Result{}, err
	}

	var s search
	s.visit(root, fs.FileInfoToDirEntry(info))

	for len(s.folders) > 0 && s.entries < maxEntries {
		folder := s.folders[0]
		s.folders = s.folders[1:]

		err := s.searchFolder(folder)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the program may have removed it meanwhile
			return Result{}, err
		}
	}

	s.Partial = s.entries >= maxEntries
	return s.Result, nil
}

// search is the state of Search.
type search struct {
	Result
	folders []string // the folders that are still to be read
	entries int
	opened  int
}

// searchFolder reads at most maxEntries entries of a folder, and adds their sizes and the first database to the result.
// It queues subfolders instead of descending into them.
func (s *search) searchFolder(folder string) error {
	dir, err := os.Open(folder)
	if err != nil {
		return err
	}
	defer dir.Close()

	entries, err := dir.ReadDir(maxEntries)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}

	for _, entry := range entries {
		s.visit(filepath.Join(folder, entry.Name()), entry)
	}

	return nil
}

// visit adds a file to the result, or queues a folder.
func (s *search) visit(path string, entry fs.DirEntry) {
	s.entries++
	if s.Database == "" && hasDatabaseName(entry.Name()) {
		s.Database = path
	}

	if entry.IsDir() {
		s.folders = append(s.folders, path)
	}
	if !entry.Type().IsRegular() {
		return
	}

	if info, err := entry.Info(); err == nil {
		s.Bytes += info.Size()
	}

	if s.Database == "" && s.opened < maxOpened {
		s.opened++
		if hasSQLiteHeader(path) {
			s.Database = path
		}
	}
}

// BelongsToServer reports whether a file name marks the data of a database server. The other databases are libraries,
// which lock their files so that several programs can use them.
func BelongsToServer(name string) bool { return slices.Contains(serverMarkers, name) }

func hasDatabaseName(name string) bool {
	isLevelDB := strings.HasPrefix(name, "MANIFEST-0") // RocksDB has such a file too
	isLMDB := name == "data.mdb"
	if isLevelDB || isLMDB || BelongsToServer(name) {
		return true
	}

	name = strings.ToLower(name)
	isThumbnailCache := name == "thumbs.db"
	return !isThumbnailCache && slices.Contains(markerSuffixes, filepath.Ext(name))
}

func hasSQLiteHeader(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()

	header := make([]byte, len(sqliteHeader))
	_, err = io.ReadFull(file, header)
	return err == nil && string(header) == sqliteHeader
}

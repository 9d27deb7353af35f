package offsite

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// The files that a backup contains besides its data. ManagerFile has the format of package backup.
const (
	ManagerFile  = "manager.backup"
	manifestFile = "roboconf-data.json"
)

const manifestFormat = 1

// Manifest describes a backup.
type Manifest struct {
	Format      int       `json:"format"`
	Time        time.Time `json:"time"`
	Application string    `json:"application"`
	Environment string    `json:"environment"`
	Series      string    `json:"series"`
	Branch      string    `json:"branch,omitempty"`
	// Key lets a server that is restored from a file continue the backups.
	Key     string              `json:"key"`
	Parts   []target.BackupPart `json:"parts"`
	Unsaved i18n.Text           `json:"unsaved,omitempty"` // see target.Collected
	Omitted []i18n.Text         `json:"omitted,omitempty"`
}

// Volumes returns the named volumes in the backup.
func (m Manifest) Volumes() (list []target.NamedVolume) {
	for _, p := range m.Parts {
		if p.Kind == target.BackupVolume {
			list = append(list, p.NamedVolume)
		}
	}
	return list
}

// Write adds the manifest to a stage.
func (m Manifest) Write(ctx context.Context, to target.Stage) error {
	m.Format = manifestFormat
	return WriteFile(ctx, to, manifestFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(m) })
}

var partDirPattern = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)

func parseManifest(text []byte) (m Manifest, err error) {
	err = json.Unmarshal(text, &m)

	if m.Format > manifestFormat {
		return m, i18n.Errorf("it has the format %d, and this roboconf reads %d; use a newer one",
			m.Format, manifestFormat)
	}

	if err != nil || m.Format < 1 || m.Series == "" ||
		slices.ContainsFunc(m.Parts, func(p target.BackupPart) bool { return !partDirPattern.MatchString(p.Dir) }) {
		return m, i18n.Errorf("it is no backup of the data of a server")
	}

	return m, nil
}

// ReadManifest returns the manifest of the backup in a stage. It fails if a part is missing, or if the disk has no room
// for a copy.
func ReadManifest(ctx context.Context, from target.Stage) (Manifest, error) {
	var text, size bytes.Buffer
	unread := from.Run(ctx, target.StageScript{
		Text: `if [[ -f $1 ]]; then head -c 16M "$1"; fi`,
		Args: []string{target.StageDir + "/" + manifestFile},
		Out:  &text,
	})

	m, err := parseManifest(text.Bytes())
	if err = cmp.Or(unread, err); err != nil {
		return m, err
	}

	files := []string{target.StageDir + "/" + ManagerFile}
	for _, p := range m.Parts {
		if p.Kind != target.BackupWritten { // Such files may have just been deleted.
			files = append(files, target.StageData+"/"+p.Dir)
		}
	}

	var n int64
	if err = from.Run(ctx, target.StageScript{Text: `du -scB1 "$@" | tail -n 1`, Args: files, Out: &size}); err == nil {
		_, err = fmt.Sscan(strings.TrimSpace(size.String()), &n)
	}

	return m, cmp.Or(err, from.NeedRoom(ctx, n))
}

// Import extracts an archive of Repository.Export into a stage. The checksum of gzip detects a damaged archive.
func Import(ctx context.Context, to target.Stage, archive io.Reader) error {
	return to.Run(ctx, target.StageScript{
		Text: `mkdir -p "$1"; tar -xzp --numeric-owner --xattrs --xattrs-include='*' -C "$1"`,
		Args: []string{target.StageDir},
		In:   archive,
	})
}

// WriteFile adds a file to the backup in a stage.
func WriteFile(ctx context.Context, to target.Stage, name string, write func(io.Writer) error) error {
	return pipe(write, func(r io.Reader) error {
		return to.Run(ctx, target.StageScript{
			Text: `umask 077; mkdir -p "$1"; cat >"$1/$2"`,
			Args: []string{target.StageDir, name},
			In:   r,
		})
	})
}

// ReadFile passes the content of a file of the backup in a stage to read.
func ReadFile(ctx context.Context, from target.Stage, name string, read func(io.Reader) error) error {
	return pipe(func(w io.Writer) error {
		return from.Run(ctx, target.StageScript{Text: `cat "$1/$2"`, Args: []string{target.StageDir, name}, Out: w})
	}, read)
}

// pipe connects write to read, and returns the error of read. An error of write reaches read as a read error.
func pipe(write func(io.Writer) error, read func(io.Reader) error) error {
	in, out := io.Pipe()
	done := make(chan error)
	go func() { done <- out.CloseWithError(write(out)) }()
	return cmp.Or(read(in), in.Close(), <-done)
}

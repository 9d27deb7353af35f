package target

import (
	"context"
	"io"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// BackupHandler is a Handler that can copy the data of its machines. A Key without a scope names an application.
type BackupHandler interface {
	// NamedVolumes returns the volumes of an application that exist.
	NamedVolumes(ctx context.Context, app Key) ([]NamedVolume, error)
	// CanStage reports whether OpenStage has nothing to build first.
	CanStage(ctx context.Context) bool
	// OpenStage returns an empty stage.
	OpenStage(ctx context.Context, app Key, o StageOptions) (Stage, error)
}

// StageOptions describe a Stage.
type StageOptions struct {
	Folder    string // of the host, which scripts have at StageMount; "" for none
	Exclusive bool   // it waits for the end of another such stage of the application
}

// The folders of a Stage. StageData has a folder for each BackupPart.
const (
	StageDir   = "/stage/backup"
	StageData  = StageDir + "/data"
	StageMount = "/repository"
)

// Stage is a temporary place beside the machines, with restic and ssh. It ends with this process at the latest.
type Stage interface {
	// Run runs a script of bash that ends at its first error. The error is a *StageError if the script has failed.
	Run(ctx context.Context, s StageScript) error
	// Collect copies the data of the application into the stage, as they were at one moment.
	Collect(ctx context.Context, o CollectOptions) (Collected, error)
	// Install replaces data of the application, which must have no machines, with those in the stage.
	Install(ctx context.Context, parts []BackupPart) error
	// NeedRoom returns an error unless the disk can take some more bytes, and still has a reserve.
	NeedRoom(ctx context.Context, bytes int64) error
	// Close removes the stage, also if ctx has ended.
	Close(ctx context.Context) error
}

// StageScript is a script with its arguments. In and Out may be nil.
type StageScript struct {
	Text      string
	Args, Env []string
	In        io.Reader
	Out       io.Writer
}

// StageError is the exit code of a script with the end of its standard error.
type StageError struct {
	Code  int
	Lines []string
}

func (e *StageError) Error() string {
	const limit = 3
	return strings.Join(e.Lines[max(0, len(e.Lines)-limit):], "; ")
}

// CollectOptions say how data are copied.
type CollectOptions struct {
	// Pausing is called before machines are paused, and its result when they run again.
	Pausing func(paths []string) (resumed func())
	// Instances are the paths of those that are deployed. Their settings may have the password of a server.
	Instances []string
}

// Collected is what a stage has of the data of an application.
type Collected struct {
	Parts   []BackupPart
	Unsaved []i18n.Text // the failures of servers to write what they have in memory
	Omitted []i18n.Text // the data that the settings of the application keep out of every backup
}

// NamedVolume identifies a volume in any deployment of its application.
type NamedVolume struct {
	Path string `json:"path"` // of its machine; "/" if machines share it
	Name string `json:"name,omitempty"`
}

// BackupPart is one piece of the data of an application.
type BackupPart struct {
	NamedVolume
	Kind   BackupPartKind `json:"kind"`
	Folder string         `json:"folder"` // on the machine
	Dir    string         `json:"dir"`    // its name in StageData
}

// BackupPartKind says what a BackupPart has.
type BackupPartKind string

// The kinds.
const (
	BackupVolume    BackupPartKind = "volume"
	BackupAnonymous BackupPartKind = "anonymous" // a volume that the engine made for an image
	BackupDataDir   BackupPartKind = "data-dir"  // an archive of the data folders of the instances
	BackupWritten   BackupPartKind = "written"   // archives of the files that a program wrote beside itself
)

package target

import (
	"context"
	"io"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// BackupHandler is a Handler that can copy the data of its machines. A Key without a scope names an application.
type BackupHandler interface {
	// NamedVolumes returns the existing volumes of an application.
	NamedVolumes(ctx context.Context, app Key) ([]NamedVolume, error)
	// CanStage reports whether OpenStage can start without building anything first.
	CanStage(ctx context.Context) bool
	// OpenStage returns an empty stage.
	OpenStage(ctx context.Context, app Key, o StageOptions) (Stage, error)
}

// VolumeNamer is a BackupHandler whose machines have other properties than the model gives them.
type VolumeNamer interface {
	// NamedVolumesOf returns the named volumes that a machine mounts.
	NamedVolumesOf(machine Spec) []NamedVolume
}

// StageOptions describe a Stage.
type StageOptions struct {
	Folder    string // the host folder that scripts see at StageMount; "" for none
	Exclusive bool   // wait until no other exclusive stage of the application is open
	// Repository is set if scripts need restic and ssh. All stages have bash, gzip, and GNU's tar, find and coreutils.
	Repository bool
}

// These are the folders of a Stage. StageData has a subfolder for each BackupPart.
const (
	StageDir   = "/stage/backup"
	StageData  = StageDir + "/data"
	StageMount = "/repository"
)

// Stage is a temporary workspace next to the machines. It is removed when this process exits, at the latest.
type Stage interface {
	// Run runs a bash script that stops at its first error. If the script fails, the error is a *StageError.
	Run(ctx context.Context, s StageScript) error
	// Collect copies a snapshot of the application's data into the stage.
	Collect(ctx context.Context, o CollectOptions) (Collected, error)
	// Install replaces data of the application with the data in the stage. The application must have no machines.
	Install(ctx context.Context, parts []BackupPart) error
	// NeedRoom returns an error unless the disk can take the given number of bytes and still keep a reserve.
	NeedRoom(ctx context.Context, bytes int64) error
	// Close removes the stage, even if ctx is canceled.
	Close(ctx context.Context) error
}

// InstallChecker is a Stage that cannot install every backup.
type InstallChecker interface {
	// CheckInstall returns an error if Install would refuse the parts in the stage. It changes nothing, and the
	// application may have machines. The error may be an *UnkeptError.
	CheckInstall(ctx context.Context, parts []BackupPart) error
}

// ImagePuller is a Stage of a place whose machines pull their images when they start.
type ImagePuller interface {
	// PullImages pulls the images of the model ahead of time, and returns an error if one of them cannot be pulled.
	PullImages(ctx context.Context) error
}

// UnkeptError means that a cluster has no place for some parts of a backup.
type UnkeptError struct {
	Parts []BackupPart
	Files []i18n.Text // names some files of each part
}

func (e *UnkeptError) Error() string { return e.Words().String() }

// Words returns the reason for users.
func (e *UnkeptError) Words() i18n.Text {
	return i18n.Textf("a cluster only keeps files in named volumes, and these are in none: %s; to keep them, first "+
		"give their folder a volume on one server or in the lab, as with roboconf init --keep FOLDER",
		i18n.Join("; ", e.Files...))
}

// StageScript is a script with its arguments. In and Out may be nil.
type StageScript struct {
	Text      string
	Args, Env []string
	In        io.Reader
	Out       io.Writer
}

// StageError holds the exit code of a failed script, and the last lines of its standard error.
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
	// Pausing is called before machines are paused. The function that it returns is called when they run again.
	Pausing func(paths []string) (resumed func())
	// Instances are the paths of the deployed instances. Their settings may contain the password of a server.
	Instances []string
	// Expected are the parts of an earlier copy. A stopped server cannot say where its data are, so the folders among
	// them that are in no volume are copied again.
	Expected []BackupPart
}

// Collected describes the data of an application that were copied into a stage.
type Collected struct {
	Parts   []BackupPart
	Unsaved []i18n.Text // the failures of servers to flush their memory to disk
	Omitted []i18n.Text // the data that the settings of the application keep out of every backup
}

// NamedVolume identifies a volume in any deployment of its application.
type NamedVolume struct {
	Path string `json:"path"` // the path of its machine; "/" if machines share it
	Name string `json:"name,omitempty"`
}

// BackupPart is one piece of the data of an application.
type BackupPart struct {
	NamedVolume
	Kind   BackupPartKind `json:"kind"`
	Folder string         `json:"folder"` // on the machine
	Dir    string         `json:"dir"`    // its name in StageData
}

// BackupPartKind says what a BackupPart contains.
type BackupPartKind string

// These are the kinds of backup parts.
const (
	BackupVolume    BackupPartKind = "volume"
	BackupAnonymous BackupPartKind = "anonymous" // a volume that the engine made for an image
	BackupDataDir   BackupPartKind = "data-dir"  // an archive of the data folders of the instances
	BackupWritten   BackupPartKind = "written"   // archives of the files that a program wrote beside itself
)

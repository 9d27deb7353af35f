package target

import "github.com/roboconf/workbench/internal/i18n"

// OneOff is a command that runs in a temporary copy of the container of a service.
type OneOff struct {
	// Path is the path of the instance whose variables the command gets.
	Path string
	// Command replaces the command of the service, unless it is empty.
	Command []string
	// HasEntrypoint means that the service replaces the entry point of its image, with EntrypointLength arguments.
	HasEntrypoint    bool
	EntrypointLength int
	// IsServer means that the service is a known database, cache or queue, whose data must not get a second writer.
	IsServer bool
	// IsTest means that the command must not change the data of the service, so its container gets empty volumes.
	IsTest bool
	// Image replaces the image of the service, unless it is "".
	Image string
}

// These errors say why a service cannot run a one-off command.
var (
	ErrNoImage        = i18n.Errorf("it is installed by scripts, so it has no image to start a container from")
	ErrSecondServer   = i18n.Errorf("without a command, a second server would start on the same data")
	ErrOlderContainer = i18n.Errorf("an older version of Roboconf has created its container; " +
		"this works once an update has replaced that container")
)

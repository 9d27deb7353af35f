package api

import (
	"time"

	"github.com/roboconf/workbench/internal/trust"
)

// Orphan is a resource in the environment of a deployment that is labelled for its application, but that nobody needs
// or that the manager does not know.
type Orphan struct {
	Kind    string    `json:"kind"` // machine, volume or address
	Path    string    `json:"path"` // the path of the machine that it belonged to
	ID      string    `json:"id"`   // its id at the provider
	Created time.Time `json:"created,omitzero"`
	Kept    bool      `json:"kept,omitempty"` // it holds data for the next machine at its path
	// Certain is false if another deployment made it and may still need it, such as one whose manager was replaced.
	Certain    bool      `json:"certain"`
	Deployment string    `json:"deployment"`        // the deployment that made it
	Manager    string    `json:"manager,omitempty"` // the host of its manager
	Expires    time.Time `json:"expires,omitzero"`
}

// Expired reports whether the time is over for which it was needed.
func (o Orphan) Expired(now time.Time) bool { return !o.Expires.IsZero() && !now.Before(o.Expires) }

// CleanRequest says which orphans are removed. Those that are none any more stay.
type CleanRequest struct {
	Orphans []Orphan `json:"orphans"`        // the orphans that the user has seen
	Kept    bool     `json:"kept,omitempty"` // also remove those with data for the next machine
	Lost    string   `json:"lost,omitempty"` // also remove those of this deployment, whose manager is gone
}

// Allows reports whether an orphan is of a sort that the request may remove.
func (q CleanRequest) Allows(o Orphan) bool {
	return (q.Kept || !o.Kept) && (o.Certain || o.Deployment == q.Lost)
}

// NamesRequest names secrets.
type NamesRequest struct {
	Names []string `json:"names"`
}

// SecretRequest stores a secret. The body is its value.
type SecretRequest struct {
	Body
	Name string `json:"name"`
}

// GeneratedSecret is the value of a variable that is declared with random[secret].
type GeneratedSecret struct {
	Path  string `json:"path"` // of the instance
	Name  string `json:"name"` // of the variable, without a prefix
	Value string `json:"value"`
}

// Permission lists what the targets of an environment may use of the host of its manager.
type Permission struct {
	Folder string      `json:"folder"` // the folder for which the uses are allowed
	Uses   []trust.Use `json:"uses,omitempty"`
}

// AllowRequest allows lines of an application to use the host of its manager.
type AllowRequest struct {
	Uses []trust.Use `json:"uses"` // as in the hostUses of a plan
}

// TerminalSize is the size of a terminal in cells.
type TerminalSize struct {
	Width  int `json:"width,omitempty"`
	Height int `json:"height,omitempty"`
}

// ShellRequest runs a program on a machine; with a size, in a terminal. The body has one ShellInput per line, and ends
// with the input.
type ShellRequest struct {
	Body
	TerminalSize
	Path    string   `json:"path"`              // the path of an instance on the machine
	Command []string `json:"command,omitempty"` // the program and its arguments; the shell of the machine if missing
}

// ShellInput is a part of the body of a ShellRequest: one of its fields.
type ShellInput struct {
	Stdin []byte        `json:"stdin,omitempty"`
	Size  *TerminalSize `json:"size,omitempty"`
}

// ShellOutput is a part of the response to a ShellRequest: one of its fields.
type ShellOutput struct {
	Stdout []byte `json:"stdout,omitempty"`
	Stderr []byte `json:"stderr,omitempty"`
	Exit   *int   `json:"exit,omitempty"` // the exit code, in the last value
}

package deployment

import "github.com/roboconf/workbench/runtime/platform"

// Reached describes a deployment to programs on other hosts. They forward Socket, where its manager answers, to a socket of
// their own.
type Reached struct {
	Dir         string      `json:"dir"`
	Record      Stored      `json:"record"`
	Application Application `json:"application"`
	Socket      string      `json:"socket"`
}

// Reach returns the description of a managed deployment.
func (f Record) Reach() (Reached, error) {
	at, err := f.socket()
	return Reached{Dir: f.Dir, Record: f.Stored, Application: f.Application, Socket: at}, err
}

// Folder returns the deployment for this host, where its manager answers at a socket. Only requests to the manager work.
func (r Reached) Folder(socket string, platforms platform.Registry) Record {
	return Record{platforms: platforms, Dir: r.Dir, Stored: r.Record, Application: r.Application, via: socket}
}

package deployment

// Reached describes a deployment to programs on other hosts. They forward Socket, where its manager answers, to a socket of
// their own.
type Reached struct {
	Dir         string      `json:"dir"`
	Record      Record      `json:"record"`
	Application Application `json:"application"`
	Socket      string      `json:"socket"`
}

// Reach returns the description of a managed deployment.
func (f Folder) Reach() (Reached, error) {
	at, err := f.socket()
	return Reached{Dir: f.Dir, Record: f.Record, Application: f.Application, Socket: at}, err
}

// Folder returns the deployment for this host, where its manager answers at a socket. Only requests to the manager work.
func (r Reached) Folder(socket string) Folder {
	return Folder{Dir: r.Dir, Record: r.Record, Application: r.Application, via: socket}
}

package hostport

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// Assignment records the host port that a Request got.
type Assignment struct {
	Path     string `json:"path"`
	First    uint16 `json:"first"`
	Last     uint16 `json:"last,omitempty"`
	Machine  uint16 `json:"machine"`
	Protocol string `json:"protocol"`
	Port     uint16 `json:"port"`
	// Opened is set once a machine of an environment has run with the port, so that users know it.
	Opened bool `json:"opened,omitempty"`
}

// matches reports whether the assignment was made for the request.
func (a Assignment) matches(r Request) bool {
	a.Opened = false
	return a == r.toAssignment(a.Port)
}

func (r Request) toAssignment(port uint16) Assignment {
	return Assignment{r.Path, r.Host, r.HostLast, r.Machine, r.Protocol, port, false}
}

// Assignments are the port assignments of one application. A fixed port only has an assignment if it was replaced by
// another port, or may be.
type Assignments []Assignment

// PortOf returns the port that is assigned to a request, or 0 if there is none.
func (list Assignments) PortOf(r Request) uint16 {
	for _, a := range list {
		if a.matches(r) {
			return a.Port
		}
	}
	return 0
}

// Opened reports whether the port of a request was marked by Store.MarkOpened.
func (list Assignments) Opened(r Request) bool {
	return slices.ContainsFunc(list, func(a Assignment) bool { return a.Opened && a.matches(r) })
}

// withChoices returns a copy of the list with the choices applied. The assignments of other requests stay, because a
// rollback makes those requests again.
func (list Assignments) withChoices(choices []Choice) Assignments {
	list = slices.Clone(list)
	for _, c := range choices {
		if c.IsFixed() && c.Port == c.Host && !c.Movable {
			c.Port = 0
		}

		if list.PortOf(c.Request) == c.Port {
			continue
		}

		list = slices.DeleteFunc(list, func(a Assignment) bool { return a.matches(c.Request) })
		if c.Port != 0 {
			list = append(list, c.toAssignment(c.Port))
		}
	}

	return list
}

// Store is a folder with one file of assignments for each deployment of a user. The zero value stores nothing.
type Store struct{ Dir string }

const storeFormat = 1

// storeFile is the content of the file of one deployment.
type storeFile struct {
	Format int                    `json:"format"`
	Apps   map[string]Assignments `json:"apps"`
}

// writeMu serializes changes to the files. A lock within this process is enough, because a deployment has only one
// manager.
var writeMu sync.Mutex

func (s Store) filePath(domain string) string { return filepath.Join(s.Dir, domain+".json") }

// readFile reads the file of a deployment. It returns no assignments if the file is missing or damaged, because they
// can be made again.
func (s Store) readFile(file string) (content storeFile) {
	if s.Dir == "" {
		return content
	}

	text, _ := os.ReadFile(file)
	if json.Unmarshal(text, &content) != nil || content.Format != storeFormat {
		content.Apps = nil
	}

	return content
}

// Kept returns the stored assignments of an application.
func (s Store) Kept(domain, app string) Assignments { return s.readFile(s.filePath(domain)).Apps[app] }

// Reserved returns the assigned ports of all deployments, in no particular order.
func (s Store) Reserved() (ports []uint16) {
	files, _ := os.ReadDir(s.Dir) // the folder may not exist
	for _, f := range files {
		for _, list := range s.readFile(filepath.Join(s.Dir, f.Name())).Apps {
			for _, a := range list {
				ports = append(ports, a.Port)
			}
		}
	}

	return ports
}

// Keep stores choices for an application.
func (s Store) Keep(domain, app string, choices []Choice) error {
	return s.update(domain, app, func(list Assignments) Assignments { return list.withChoices(choices) })
}

// MarkOpened records that the machine at path has run with its ports.
func (s Store) MarkOpened(domain, app, path string) error {
	return s.update(domain, app, func(list Assignments) Assignments {
		list = slices.Clone(list)
		for i, a := range list {
			list[i].Opened = a.Opened || a.Path == path
		}
		return list
	})
}

// Forget removes the assignments of an application.
func (s Store) Forget(domain, app string) error {
	return s.update(domain, app, func(Assignments) Assignments { return nil })
}

// update applies change to the assignments of an application, and stores the result if it differs.
func (s Store) update(domain, app string, change func(Assignments) Assignments) error {
	writeMu.Lock()
	defer writeMu.Unlock()

	file := s.filePath(domain)
	content := s.readFile(file)
	list := change(content.Apps[app])
	switch {
	case s.Dir == "" || slices.Equal(list, content.Apps[app]):
		return nil
	case content.Format > storeFormat:
		return i18n.Errorf("write %s: %w", file, i18n.Errorf("it was written by a newer roboconf; use that one"))
	case content.Apps == nil:
		content = storeFile{storeFormat, map[string]Assignments{}}
	}

	content.Apps[app] = list
	if len(list) == 0 {
		delete(content.Apps, app)
	}

	if err := writeStoreFile(file, content); err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}

	return nil
}

// writeStoreFile writes the file of a deployment, or removes it if it has no assignments.
func writeStoreFile(file string, content storeFile) error {
	if len(content.Apps) == 0 {
		if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}

	text, _ := json.Marshal(content) // strings and numbers can always be encoded
	return atomicfile.Write(file, text, 0o600)
}

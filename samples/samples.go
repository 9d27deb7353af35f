// Package samples embeds the sample applications.
package samples

import (
	"embed"
	"io/fs"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

//go:embed all:lamp all:openpaas all:hello all:iot all:stream all:replicas all:storm
var files embed.FS

// Sample is a complete application.
type Sample struct {
	Name  string    // the name of its folder
	Title i18n.Text // the description that users see
	FS    fs.FS     // the application's folder
}

// All returns the samples. The first one is the sample for beginners.
func All() []Sample {
	return []Sample{
		newSample("lamp", "A guest book in three tiers: HAProxy, Tomcats, MariaDB"),
		newSample("openpaas", "A portal to log in to: HAProxy, Node.js, Redis, LDAP"),
		newSample("hello", "The smallest application: one server on one machine"),
		newSample("iot", "Devices that come and go, an MQTT broker, a collector"),
		newSample("stream", "Words counted by a master and its workers, in the manner of Storm"),
		newSample("replicas", "A store that elects its leader: an etcd cluster"),
		newSample("storm", "Apache Storm counts words: ZooKeeper, Nimbus, supervisors"),
	}
}

// Find returns a sample by name.
func Find(name string) (Sample, error) {
	var names []string
	for _, s := range All() {
		if s.Name == name {
			return s, nil
		}
		names = append(names, s.Name)
	}

	return Sample{}, i18n.Errorf("unknown sample %q: use one of %s", name, strings.Join(names, ", "))
}

func newSample(name string, title i18n.Text) Sample {
	dir, err := fs.Sub(files, name)
	if err != nil {
		panic("samples: " + err.Error()) // the names above are valid paths
	}
	return Sample{Name: name, Title: title, FS: dir}
}

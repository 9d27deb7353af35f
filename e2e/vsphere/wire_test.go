//go:build e2e

package vsphere_test

import (
	"encoding/xml"
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

// The keys of a target, as users write them.
const (
	keyURL        = "vmware.url"
	keyUser       = "vmware.user"
	keyPassword   = "vmware.password"
	keyIgnoreCert = "vmware.ignorecert"
	keyDatacenter = "vmware.datacenter"
	keyCluster    = "vmware.cluster"
	keyTemplate   = "vmware.template"
	keyFolder     = "vmware.folder"
	keyDatastore  = "vmware.datastore"
	keyLinked     = "vmware.linkedclone"
	keyCPUs       = "vmware.cpus"
	keyMemory     = "vmware.memory"
	keyGuestUser  = "vmware.vmuser"
	keyGuestPass  = "vmware.vmpassword"
)

// The files in which agents expect their settings, with and without cloud-init.
const (
	userDataPath = "/etc/roboconf-agent/user-data"
	guestPath    = "/tmp/roboconf.properties"
)

// instanceID returns the instance UUID by which the handler finds a machine again.
func instanceID(key target.Key) string {
	token := key.Token()
	return fmt.Sprintf("%s-%s-%s-%s-%s", token[:8], token[8:12], token[12:16], token[16:20], token[20:])
}

// element is any XML element.
type element struct {
	XMLName    xml.Name
	Attributes []xml.Attr `xml:",any,attr"`
	Text       string     `xml:",chardata"`
	Children   []element  `xml:",any"`
}

func parseElement(t *testing.T, text []byte) element {
	var e element
	if err := xml.Unmarshal(text, &e); err != nil {
		t.Error(err)
	}

	return e
}

// child returns the first child with a name, or an empty element if there is none.
func (e element) child(name string) element {
	for _, c := range e.Children {
		if c.XMLName.Local == name {
			return c
		}
	}

	return element{}
}

// String returns the name, types, text and children of the element. It leaves out namespaces, whose prefixes differ
// between clients.
func (e element) String() string {
	var referenceType, schemaType string
	for _, a := range e.Attributes {
		switch {
		case a.Name.Local == "type" && a.Name.Space == "":
			referenceType = a.Value
		case a.Name.Local == "type":
			schemaType = a.Value[strings.Index(a.Value, ":")+1:]
		}
	}

	return fmt.Sprintf("<%s %q %q %q %v>", e.XMLName.Local, referenceType, schemaType, e.Text, e.Children)
}

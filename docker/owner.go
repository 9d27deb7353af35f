package docker

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// These labels say who owns a container or a volume. Containers and volumes of earlier releases do not have them.
const (
	labelOwner  = "rbc.owner"
	labelUser   = "rbc.user"
	labelSource = "rbc.source"
)

// Owner identifies the user and the deployment that something was created for. It is the zero value if they are not
// known.
type Owner struct {
	ID          string // differs for each user of the engine
	User        string // the name of the account
	Source      string // the folder of the application
	Environment string // "" for the lab
}

// WithOwner sets the function that returns the owner of everything that is created for an application.
func (h *Handler) WithOwner(ownerOfApp func(app string) Owner) *Handler {
	h.owner = ownerOfApp
	return h
}

// ownerOf reads the owner from the labels of a container or a volume.
func ownerOf(labels map[string]string) Owner {
	return Owner{labels[labelOwner], labels[labelUser], labels[labelSource], labels[target.LabelEnvironment]}
}

// labels returns the labels that record the owner, without the empty ones.
func (o Owner) labels() map[string]string {
	all := map[string]string{
		labelOwner: o.ID, labelUser: o.User, labelSource: o.Source, target.LabelEnvironment: o.Environment,
	}
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	return all
}

// isForeign reports whether two owners are known to be different users.
func (o Owner) isForeign(other Owner) bool { return o.ID != "" && other.ID != "" && o.ID != other.ID }

// mayHaveBecome reports whether the deployment of o may be an earlier form of the deployment of current, for example
// from before its folder was moved.
func (o Owner) mayHaveBecome(current Owner) bool {
	if o.ID == "" {
		return true
	}

	_, err := os.Stat(o.Source)
	isSameOrMoved := o.Source == current.Source || errors.Is(err, fs.ErrNotExist)

	return !o.isForeign(current) && o.Environment == current.Environment && isSameOrMoved
}

// belongsToOtherUser reports whether a container belongs to another user of this host, whose own manager knows it.
func (h *Handler) belongsToOtherUser(labels map[string]string) bool {
	hostname, _ := os.Hostname() // without a name, the label is missing too
	return labels[target.LabelManager] == hostname && ownerOf(labels).isForeign(h.owner(labels[LabelApp]))
}

// describe returns the name of a machine's deployment as it is shown to reader. It includes the user if that is not the
// reader.
func (o Owner) describe(k target.Key, reader Owner) i18n.Text {
	name := i18n.Textf("the local deployment of %s", k.App)
	if o.Environment != "" {
		name = i18n.Textf("%s in %s", k.App, o.Environment)
	}

	if o.isForeign(reader) {
		return i18n.Textf("%s (user %s, %s)", name, o.User, o.Source)
	}

	return i18n.Textf("%s (%s)", name, cmp.Or(o.Source, k.Domain))
}

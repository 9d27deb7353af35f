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

// The labels that say whose a container or a volume is. Those of earlier releases have none.
const (
	labelOwner  = "rbc.owner"
	labelUser   = "rbc.user"
	labelSource = "rbc.source"
)

// Owner is the user and the deployment that something was made for; the zero value if they are not known.
type Owner struct {
	ID          string // differs for each user of the engine
	User        string // the name of the account
	Source      string // the folder of the application
	Environment string // "" for the lab
}

// WithOwner sets the function that returns the owner of what is made for an application.
func (h *Handler) WithOwner(of func(app string) Owner) *Handler {
	h.owner = of
	return h
}

func ownerOf(labels map[string]string) Owner {
	return Owner{labels[labelOwner], labels[labelUser], labels[labelSource], labels[target.LabelEnvironment]}
}

func (o Owner) labels() map[string]string {
	all := map[string]string{
		labelOwner: o.ID, labelUser: o.User, labelSource: o.Source, target.LabelEnvironment: o.Environment,
	}
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	return all
}

// isForeign reports whether two owners are known to be different users.
func (o Owner) isForeign(to Owner) bool { return o.ID != "" && to.ID != "" && o.ID != to.ID }

// mayHaveBecome reports whether another deployment may be an earlier form of this one, as before its folder was moved.
func (o Owner) mayHaveBecome(now Owner) bool {
	if o.ID == "" {
		return true
	}
	_, err := os.Stat(o.Source)
	return !o.isForeign(now) && o.Environment == now.Environment &&
		(o.Source == now.Source || errors.Is(err, fs.ErrNotExist))
}

// isNeighbour reports whether a container is one of another user of this host, whose manager knows it.
func (h *Handler) isNeighbour(labels map[string]string) bool {
	here, _ := os.Hostname() // without a name, the label is missing too
	return labels[target.LabelManager] == here && ownerOf(labels).isForeign(h.owner(labels[LabelApp]))
}

// describe names the deployment of a machine for a reader.
func (o Owner) describe(k target.Key, reader Owner) i18n.Text {
	name := i18n.Textf("the lab of %s", k.App)
	if o.Environment != "" {
		name = i18n.Textf("%s in %s", k.App, o.Environment)
	}

	if o.isForeign(reader) {
		return i18n.Textf("%s (user %s, %s)", name, o.User, o.Source)
	}

	return i18n.Textf("%s (%s)", name, cmp.Or(o.Source, k.Domain))
}

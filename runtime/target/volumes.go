package target

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// VolumeKeeper is implemented by handlers whose volumes can outlive their machine.
type VolumeKeeper interface {
	// Volumes returns the volumes that a new machine would get. It only reads.
	Volumes(ctx context.Context, s Spec) (VolumePlan, error)
}

// VolumePlan says which volumes a new machine would get.
type VolumePlan struct {
	Wanted []WantedVolume
	// Stored has at least the volumes of the application, and all with a wanted name.
	Stored []Volume
	// Writers are foreign containers that write to the same storage as the machine.
	Writers []Writer
	// Refusals say why the machine cannot get its volumes.
	Refusals, Warnings []i18n.Text
}

// Writer is a container of another program or deployment that writes a volume or a folder of a machine.
type Writer struct {
	ID string // the id of the container
	// Source is the shared volume or the path of the host, as the properties name it; "" for a volume of the machine.
	Source string
	// Harmful means that it writes data, so the machine must not start beside it.
	Harmful bool
	// SameProgram means that a harmful writer runs the same program as the machine, such as the same project under
	// Compose. Unlike a backup tool, it is not tolerated even if the two have run together before.
	SameProgram bool
	// Text names the writer, and tells the user what to do.
	Text i18n.Text
}

// WantedVolume is one volume in the properties of a machine.
type WantedVolume struct {
	Name     string
	Existing *Volume // nil if a new one is created
	// Fixed means that the model gives its exact name, so it does not belong to the deployment.
	Fixed bool
	// Transient means that it only passes files on to a new machine.
	Transient bool
	// Place says where a driver has the data; "" if they are in the volume itself.
	Place i18n.Text
	// Former is a volume with earlier data that the machine does not get, or nil if there is none.
	Former *FormerVolume
}

// FormerVolume is a volume with the data from before a project was moved, or from when another tool ran it.
type FormerVolume struct {
	Name   string
	Origin i18n.Text // who made it
	// Domain and App identify the earlier deployment. They are "" for a volume of another tool.
	Domain, App string
}

// VolumeCopier is a VolumeKeeper that finds former volumes.
type VolumeCopier interface {
	// CopyVolume creates a wanted volume with the content of its FormerVolume, which is left unchanged. After an error
	// or a crash, the wanted volume still counts as new.
	CopyVolume(ctx context.Context, s Spec, w WantedVolume) error
}

// Volume is an existing block storage volume.
type Volume struct {
	ID, Name string
	Created  time.Time
	Kept     bool // the volume survives its machine
	Labels   map[string]string
}

// Unlabelled reports whether the volume lacks Roboconf's labels, which means that the user created it for any machine
// that names it.
func (v Volume) Unlabelled() bool {
	return v.Labels[LabelDomain] == "" && v.Labels[LabelApp] == "" && v.Labels[LabelEnvironment] == ""
}

// Owns reports whether labels name the application, the environment and the instance of the machine. The deployment is
// only compared if the labels have no environment, because its name changes with the folder of the application and the
// host of the manager.
func (s Spec) Owns(labels map[string]string) bool {
	if labels[LabelApp] != s.Key.App || labels[LabelScope] != s.Key.Scope {
		return false
	}

	if environment := labels[LabelEnvironment]; environment != "" {
		return environment == s.Origin.Environment
	}

	return labels[LabelDomain] == s.Key.Domain
}

// Identifies reports whether a resource with this id and these labels is exactly this machine. A known id is enough if
// the labels were removed, but not if they name another machine.
func (s Spec) Identifies(id string, labels map[string]string) bool {
	if k, labelled := KeyOf(labels); labelled {
		return k == s.Key
	}
	return id != "" && id == s.ID
}

// ChooseVolume picks the volume that the machine gets among the volumes with the wanted name. It returns nil if the
// machine needs a new one. A volume that is deleted with its machine serves no other machine. Among kept volumes of
// several deployments, it prefers the volume of this deployment, and then the volume of the latest deployment.
func (s Spec) ChooseVolume(named []Volume, kept bool) *Volume {
	usable := slices.DeleteFunc(slices.Clone(named), func(v Volume) bool {
		return v.Labels[LabelToken] != s.Key.Token() && !(kept && v.Kept && (v.Unlabelled() || s.Owns(v.Labels)))
	})
	slices.SortFunc(usable, func(a, b Volume) int {
		return cmp.Or(a.Created.Compare(b.Created), strings.Compare(a.ID, b.ID))
	})

	domain := ""
	for _, v := range usable {
		domain = cmp.Or(v.Labels[LabelDomain], domain)
		if domain == s.Key.Domain {
			break
		}
	}

	for _, v := range usable {
		if v.Unlabelled() || v.Labels[LabelDomain] == domain {
			return &v
		}
	}

	return nil
}

// VolumeAttacher is implemented by handlers that can provide the volumes of a model, see VolumesKey.
type VolumeAttacher interface {
	// AddVolume adds the keys of a kept volume to the properties of a machine, with its own name and device. Existing
	// keys for a volume of that name are not overwritten. It needs no network.
	AddVolume(properties map[string]string, name string, gb int)
	// Devices returns the paths at which the named volume may appear in the machine, with the most certain path first.
	// It returns nil while the volume is not attached.
	Devices(ctx context.Context, s Spec, name string) ([]string, error)
}

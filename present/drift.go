package present

import (
	"cmp"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Drift describes a change that was made to a machine outside of Roboconf.
func Drift(d api.Drift) i18n.Text {
	return i18n.Textf("%s: %s is %s, not %s", d.Path, DriftSubject(d), DriftValue(d.Has), DriftValue(d.Want))
}

// DriftSubject returns the name of the property that differs. Targets identify the property by a keyword of the API,
// which may be followed by a name.
func DriftSubject(d api.Drift) i18n.Text {
	if kind, name := d.Subject(); name != "" {
		return i18n.Textf(namedSubjects[kind], name)
	}
	return cmp.Or(driftSubjects[d.What], i18n.Raw(d.What))
}

// DriftValue returns the text for the expected or the actual value of a drift.
func DriftValue(value string) i18n.Text { return cmp.Or(driftValues[value], i18n.Raw(value)) }

var (
	namedSubjects = map[api.DriftKind]i18n.Text{
		api.DriftOfLabel: "label %s", api.DriftOfVolume: "volume %s", api.DriftOfDisk: "disk %s",
	}
	driftSubjects = map[string]i18n.Text{
		"machine":                     "machine",
		"size":                        "size",
		"image":                       "image",
		"memory":                      "memory",
		"labels":                      "labels",
		"firewall":                    "firewall",
		"address":                     "address",
		"public address":              "public address",
		"security group":              "security group",
		"security groups":             "[[drift]]security groups",
		"rules of the security group": "rules of the security group",
	}
	driftValues = map[string]i18n.Text{
		api.Gone: "gone", "running": "running", "stopped": "stopped", "attached": "attached", "detached": "detached",
		"none": "none",
	}
)

// Package mounts mounts the block volumes of a machine at their folders.
package mounts

import (
	"path"
	"slices"
	"sort"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Volume is a block device that holds a folder.
type Volume struct {
	Name, Folder string
	// Devices lists the paths at which the device may appear, the most reliable first.
	Devices []string
}

// Format returns volumes as the value of a setting: "NAME:FOLDER:DEVICE DEVICE, ...".
func Format(volumes []Volume) string {
	items := make([]string, len(volumes))
	for i, v := range volumes {
		items[i] = v.Name + ":" + v.Folder + ":" + strings.Join(v.Devices, " ")
	}
	return strings.Join(items, ", ")
}

// Parse is the inverse of Format. It sorts the volumes so that a nested volume comes after the volume whose folder
// contains it.
func Parse(text string) (volumes []Volume, err error) {
	relative := func(name string) bool { return !path.IsAbs(name) || path.Clean(name) != name || name == "/" }
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}

		name, rest, _ := strings.Cut(item, ":")
		folder, devices, _ := strings.Cut(rest, ":")
		v := Volume{name, folder, strings.Fields(devices)}
		if name == "" || strings.Contains(name, "/") || relative(folder) || len(v.Devices) == 0 ||
			slices.ContainsFunc(v.Devices, relative) {
			return nil, i18n.Errorf("has %q, which is not NAME:FOLDER:DEVICE", item)
		}

		volumes = append(volumes, v)
	}

	sort.SliceStable(volumes, func(i, j int) bool { return volumes[i].Folder < volumes[j].Folder })
	return volumes, nil
}

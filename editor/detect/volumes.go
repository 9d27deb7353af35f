package detect

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Volume is a named volume that all processes share.
type Volume struct{ Name, Dir string }

// Volumes returns the volumes for Data: one for all files, and one for each folder. A new volume is filled from the
// image, so the committed files are its initial content.
func (d *Description) Volumes() (list []Volume) {
	files, folders := d.splitData()
	if len(files) > 0 {
		list = append(list, Volume{"data", DataDir})
	}
	for _, dir := range folders {
		list = append(list, Volume{d.volumeName(dir, folders), d.pathInImage(dir)})
	}

	return list
}

func (d *Description) pathInImage(dir string) string { return path.Join(cmp.Or(d.ownDir, AppDir), dir) }

// volumeName returns the name of the volume for one of the folders. A folder keeps the name that an existing model has
// for it. Any other folder gets a unique name, with a hash of its path if its letters alone are not unique.
func (d *Description) volumeName(dir string, folders []string) string {
	if name := d.existingVolumes[d.pathInImage(dir)]; name != "" {
		return name
	}

	name := plainVolumeName(dir)
	isTaken := slices.ContainsFunc(folders, func(other string) bool {
		return other != dir && plainVolumeName(other) == name
	})
	for _, earlier := range d.existingVolumes {
		isTaken = isTaken || earlier == name
	}

	isASCII := !strings.ContainsFunc(dir, func(r rune) bool { return r > unicode.MaxASCII })
	if isASCII && !isTaken {
		return name
	}

	sum := sha256.Sum256([]byte(dir))

	return fmt.Sprintf("%s_%x", strings.TrimRight(name, "-"), sum[:4]) // no plain name has an underscore
}

var notInVolume = regexp.MustCompile(`[^a-z0-9]+`)

func plainVolumeName(dir string) string { return "data-" + plainName(dir) }

// plainName returns a path with only lower-case letters, digits and dashes.
func plainName(dir string) string { return notInVolume.ReplaceAllString(strings.ToLower(dir), "-") }

// warnOfSharedVolumes reports the folders to which an existing model gives the same volume.
func (p *Project) warnOfSharedVolumes(d *Description) {
	first := map[string]string{}
	for _, v := range d.Volumes() {
		if other, shared := first[v.Name]; shared {
			p.Warn(Place{}, "%s and %s share the volume %s, so their files overwrite each other; "+
				"export the files, then rename one volume in the key volumes of each recipe", other, v.Dir, v.Name)
			continue
		}
		first[v.Name] = v.Dir
	}
}

package detect

import (
	"regexp"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"
)

// retiredBase describes the tags of an official image that have Debian 11 or older, whose packages apt can no longer
// download. The versions come from the history of docker-library/official-images.
type retiredBase struct {
	repository, language string
	// retired has the versions with such a Debian, and bookworm those among them that also have a tag for Debian 12.
	retired, bookworm string
	// hasFullImage is set if the tag without -slim is based on buildpack-deps.
	hasFullImage bool
	// advice names the oldest versions that are not retired.
	advice string
}

var retiredBases = []retiredBase{
	{repository: "ruby", language: "Ruby", retired: "<3.1.4 || >=3.2.0 <3.2.2", hasFullImage: true, advice: "3.1.4, 3.2.2"},
	{repository: "php", language: "PHP", retired: "<8.1.20 || >=8.2.0 <8.2.7", advice: "8.1.20, 8.2.7"},
	{repository: "python", language: "Python", retired: "<3.7", hasFullImage: true, advice: "3.7"},
	{
		repository: "node", language: "Node", retired: "<18.16.0 || >=19.0.0 <20.3.0", bookworm: ">=16.20.1 <17",
		hasFullImage: true, advice: "18.16, 20.3",
	},
}

// fullImagePackages are the packages that buildpack-deps has, of those that a stage may ask for.
var fullImagePackages = strings.Fields(`build-essential gcc g++ make pkg-config git curl wget ca-certificates openssl
	unzip imagemagick libpq-dev libpq5 default-libmysqlclient-dev libmariadb3 libsqlite3-dev libsqlite3-0 libssl-dev
	libffi-dev libyaml-dev libyaml-0-2 zlib1g-dev libxml2-dev libxslt1-dev libjpeg-dev libpng-dev libcurl4-openssl-dev
	libc6-dev tzdata`)

var officialTag = regexp.MustCompile(`^(\w+):(\d+(?:\.\d+){0,2})(-slim|-apache)?$`)

// inRange reports whether the newest release that has a tag, such as 3.1 or 3.1.2, is in a range.
func inRange(tag, versions string) bool {
	allowed, err := semver.NewConstraint(versions)
	newest, invalid := semver.NewVersion(tag + strings.Repeat(".99", 2-strings.Count(tag, ".")))
	return err == nil && invalid == nil && allowed.Check(newest)
}

// avoidRetiredDebian changes the stages that would run apt on a retired release of Debian. They get the same version on
// Debian 12, or else the full image, which needs no packages. If neither works, it says what to change.
func (p *Project) avoidRetiredDebian(d *Description) {
	for n, s := range d.Stages {
		tag := officialTag.FindStringSubmatch(s.From)
		if tag == nil {
			continue
		}

		at := slices.IndexFunc(retiredBases, func(b retiredBase) bool {
			return b.repository == tag[1] && inRange(tag[2], b.retired)
		})
		packages, usesApt, onlyPlainSteps := d.packagesOn(s)
		if at < 0 || !usesApt {
			continue
		}

		base := retiredBases[at]
		lacking := slices.DeleteFunc(slices.Clone(packages), func(name string) bool {
			return slices.Contains(fullImagePackages, name)
		})

		switch image := tag[1] + ":" + tag[2]; {
		case inRange(tag[2], base.bookworm):
			d.Stages[n].From = image + "-bookworm" + tag[3]
		case base.hasFullImage && onlyPlainSteps && len(lacking) == 0:
			d.dropPackagesOn(s)
			d.Stages[n].From = image
			d.Stages[n].Fallback = slices.Concat(s.Fallback, packages)
		default:
			p.Warn(Place{File: p.Manifest}, "the image of %s %s has a release of Debian whose packages are gone, "+
				"so the build will fail; declare version %s or later", base.language, tag[2], base.advice)
		}
	}
}

// stagesOn returns the indexes of a stage and of the stages that continue it.
func (d *Description) stagesOn(base Stage) (indexes []int) {
	var names []string
	for n, s := range d.Stages {
		isBase := s.From == base.From && s.Name == base.Name
		if isBase || slices.Contains(names, s.From) {
			indexes = append(indexes, n)
			names = append(names, s.Name)
		}
	}

	return indexes
}

// packagesOn returns the packages that are installed on top of a stage's image, whether apt runs there, and whether it
// only runs in steps that do nothing else.
func (d *Description) packagesOn(base Stage) (packages []string, usesApt, onlyPlainSteps bool) {
	onlyPlainSteps = true
	for _, n := range d.stagesOn(base) {
		for _, step := range d.Stages[n].Steps {
			if strings.Contains(strings.Join(step.lines, "\n"), aptUpdate) {
				usesApt = true
				onlyPlainSteps = onlyPlainSteps && len(step.packages) > 0
				packages = append(packages, step.packages...)
			}
		}
	}

	return slices.Compact(slices.Sorted(slices.Values(packages))), usesApt, onlyPlainSteps
}

func (d *Description) dropPackagesOn(base Stage) {
	for _, n := range d.stagesOn(base) {
		d.Stages[n].Steps = slices.DeleteFunc(slices.Clone(d.Stages[n].Steps), func(s Step) bool {
			return len(s.packages) > 0
		})
	}
}

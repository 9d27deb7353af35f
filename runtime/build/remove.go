package build

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// RepositoryPattern returns a pattern for the engine that matches the repositories of all images that are built for an
// application.
func RepositoryPattern(application string) string { return repositoryPrefix(application) + "*" }

// privateTagPattern splits a private tag into its repository, its environment, the mark of its folder and the image ID.
var privateTagPattern = regexp.MustCompile(`^(.+):(.+)-([0-9a-f]{6})-([0-9a-f]{12})$`)

// OwnTags selects the tags that builds have made for the folder and the environment of a request. tags are those that
// match RepositoryPattern. A shared tag is left out as long as another project with the same name has that image too.
func OwnTags(q Request, application string, tags []string) (own []string) {
	environments := []string{slug(cmp.Or(q.Environment, "lab"))}
	if q.Environment == "" {
		environments = append(environments, slug(labCompilerEnvironment), slug(labTestEnvironment))
	}

	isOurs := map[string]bool{} // by shared tag
	for _, tag := range tags {
		m := privateTagPattern.FindStringSubmatch(tag)
		if m == nil || !strings.HasPrefix(tag, repositoryPrefix(application)) || !slices.Contains(environments, m[2]) {
			continue
		}

		isOfThisFolder := m[3] == q.folderMark()
		if isOfThisFolder {
			own = append(own, tag)
		}

		shared := m[1] + ":" + m[2] + "-" + m[4]
		soFar, seen := isOurs[shared]
		isOurs[shared] = isOfThisFolder && (soFar || !seen)
	}

	for _, tag := range tags {
		if isOurs[tag] {
			own = append(own, tag)
		}
	}

	return own
}

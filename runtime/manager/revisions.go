package manager

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
)

// RevisionsKey is the key in the data of an instance that holds the Revisions of its secrets. Like all data, the
// revisions are part of the version of the instance, so a changed secret is rolled out like a changed file.
const RevisionsKey = "secret-revisions"

// Revisions counts the changes of secrets, by name. It leaves out the secrets that have never changed.
type Revisions map[string]int

// RevisionsIn returns the revisions in the data of an instance.
func RevisionsIn(data map[string]string) Revisions {
	r := Revisions{}
	for field := range strings.FieldsSeq(data[RevisionsKey]) {
		name, number, _ := strings.Cut(field, "=")
		if n, err := strconv.Atoi(number); err == nil && n != 0 {
			r[name] = n
		}
	}

	return r
}

// String returns the value for RevisionsKey, such as "api=2 db=1".
func (r Revisions) String() string {
	var fields []string
	for _, name := range slices.Sorted(maps.Keys(r)) {
		fields = append(fields, name+"="+strconv.Itoa(r[name]))
	}
	return strings.Join(fields, " ")
}

// Only returns the revisions of the secrets with the given names.
func (r Revisions) Only(names []string) Revisions {
	subset := Revisions{}
	for _, name := range names {
		if r[name] != 0 {
			subset[name] = r[name]
		}
	}
	return subset
}

// usedBy returns the revisions of the secrets that the given values refer to.
func (r Revisions) usedBy(values ...[]model.Variable) Revisions {
	var names []string
	for _, v := range slices.Concat(values...) {
		for ref := range model.SecretRefs(v.Value.Text) {
			if !ref.Generated() {
				names = append(names, ref.Name)
			}
		}
	}

	return r.Only(names)
}

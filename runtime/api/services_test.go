package api

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// serviceOutline returns the paths of each service: for every replica its machine, itself, and its parts.
func serviceOutline(st Status) map[string][][]string {
	outline := map[string][][]string{}
	for _, s := range st.Services() {
		for _, r := range s.Replicas {
			paths := []string{r.Host.Path, r.Path}
			for _, part := range r.Parts {
				paths = append(paths, part.Path)
			}
			outline[s.Name] = append(outline[s.Name], paths)
		}
	}

	return outline
}

func TestServicesGroupReplicasWithTheirParts(t *testing.T) {
	named := Status{Instances: []Instance{
		{Path: "/db", Component: "VM", Machine: true},
		{Path: "/db/pg", Component: "PostgreSQL", ServiceName: "postgresql", Replica: "/db/pg"},
		{Path: "/db/pg/notes", Component: "Database", ServiceName: "postgresql", Replica: "/db/pg"},
		{Path: "/idle", Component: "VM", Machine: true},
		{Path: "/web1", Component: "VM", Machine: true},
		{Path: "/web1/web", Component: "Web", ServiceName: "web", Replica: "/web1/web"},
		{Path: "/web2", Component: "VM", Machine: true},
		{Path: "/web2/web", Component: "Web", ServiceName: "web", Replica: "/web2/web"},
	}}

	want := map[string][][]string{
		"postgresql": {{"/db", "/db/pg", "/db/pg/notes"}},
		"web":        {{"/web1", "/web1/web"}, {"/web2", "/web2/web"}},
	}
	if diff := cmp.Diff(want, serviceOutline(named)); diff != "" {
		t.Errorf("services (-want +got):\n%s", diff)
	}

	var older Status
	for _, i := range named.Instances {
		i.ServiceName, i.Replica = "", ""
		older.Instances = append(older.Instances, i)
	}

	if diff := cmp.Diff(want, serviceOutline(older)); diff != "" {
		t.Errorf("services of an older manager (-want +got):\n%s", diff)
	}
}

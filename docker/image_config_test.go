package docker

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
)

func TestKeepTagsListsTheImagesOnce(t *testing.T) {
	const images = `[
		{"Id": "sha256:aa", "Created": 1, "RepoTags": ["r/app.web:lab-aa", "r/app.job:lab-aa", "r/app.db:lab-aa"]},
		{"Id": "sha256:bb", "Created": 2, "RepoTags": ["r/app.web:lab-bb", "r/app.job:lab-bb", "r/app.db:lab-bb"]},
		{"Id": "sha256:cc", "Created": 0, "RepoTags": ["r/app.web:prod-cc"]}
	]`

	requests := make(chan string, 100)
	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		_, name, _ := strings.Cut(r.URL.Path, "/images/")
		switch {
		case name == "json":
			requests <- "list " + r.URL.Query().Get("filters")
			_, _ = io.WriteString(w, images)
		case r.Method == http.MethodDelete:
			requests <- "remove " + strings.TrimPrefix(name, "docker.io/")
			_, _ = io.WriteString(w, "[]")
		default:
			_, _ = io.WriteString(w, "{}")
		}
	})

	if err := e.KeepTags(t.Context(), 1, "r/app.web:lab-", "r/app.job:lab-"); err != nil {
		t.Fatal(err)
	}

	var got []string
	for len(requests) > 0 {
		got = append(got, <-requests)
	}

	want := []string{`list {"reference":{"r/app.*":true}}`, "remove r/app.web:lab-aa", "remove r/app.job:lab-aa"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

package docker

import (
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
)

func TestOnlyDataCountAsWritten(t *testing.T) {
	changes := []container.FilesystemChange{{Kind: container.ChangeDelete, Path: "/app/old"}}
	for name := range strings.FieldsSeq(`/app /app/pictures /app/pictures/a.png /app/notes.txt /app/shop /app/shop/__pycache__
		/app/shop/__pycache__/a.pyc /app/.next/cache/x /app/out.log /app/media /application/x /tmp/x`) {
		changes = append(changes, container.FilesystemChange{Kind: container.ChangeAdd, Path: name})
	}

	want := []string{"/app/notes.txt", "/app/pictures/a.png"}
	if got := changedDataFiles(changes, "/app/", []string{"/app/media"}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

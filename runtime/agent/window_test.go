package agent

import (
	"reflect"
	"testing"

	"github.com/roboconf/workbench/runtime/message"
)

// MS-65, MS-67: large files are requested a window at a time, and a fetch ends without a recipe.
func TestLargeFilesComeInWindows(t *testing.T) {
	const w = message.Window
	x := newCarrier(t, Config{})
	files := recipe("files/a", "files/b", "files/c")
	files[0].Size = w / 2
	files[1].Size = w / 2
	files[2].Size = message.MaxFileSize
	wants := func(want message.BlobWant) {
		t.Helper()
		if got := sent[*message.BlobWant](x); len(got) != 1 || !reflect.DeepEqual(*got[0], want) {
			t.Fatalf("it asks for %v, not for %v", got, want)
		}
		x.taken()
	}
	id := x.ask(&message.FilesFetch{Path: "/vm/s0", Files: files})
	x.do(FilesChecked{ID: effect[CheckFiles](x).ID, Missing: []string{digest(0), digest(1), digest(2)}})
	wants(message.BlobWant{Items: []string{digest(0), digest(1)}, Length: w})
	x.do(ChunkStored{SHA256: digest(0), Complete: true})
	x.do(ChunkStored{SHA256: digest(1), Complete: true})

	x.do(FilesChecked{ID: effect[CheckFiles](x).ID, Missing: []string{digest(2)}})
	wants(message.BlobWant{Items: []string{digest(2)}, Length: w})
	for _, end := range []int64{w - 1, w, files[2].Size} {
		x.ask(&message.BlobChunk{SHA256: digest(2), Offset: end - 1, Total: files[2].Size, Data: []byte("1")})
	}
	wants(message.BlobWant{Items: []string{digest(2)}, Offset: w, Length: w})
	x.do(ChunkStored{SHA256: digest(2), Complete: true})

	x.do(FilesChecked{ID: effect[CheckFiles](x).ID})
	if r := x.result(id); r.Outcome != message.Done || x.a.running.id != 0 {
		t.Errorf("the fetch ended with %+v, and recipe %d runs", r, x.a.running.id)
	}
}

package cloudtest

import (
	"bytes"
	"compress/gzip"
	"testing"
)

func TestIsDialed(t *testing.T) {
	for text, want := range map[string]bool{`filename="zz-roboconf-access"`: true, "application.name = shop": false} {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		if _, err := w.Write(bytes.Repeat([]byte(text), 50)); err != nil || w.Close() != nil {
			t.Fatal(err)
		}

		if IsDialed([]byte(text)) != want || IsDialed(packed.Bytes()) != want {
			t.Errorf("%s: want %t", text, want)
		}
	}
}

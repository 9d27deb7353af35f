package api

import (
	"strings"
	"testing"
)

func FuzzParseOrigin(f *testing.F) {
	f.Add(Origin{Commit: strings.Repeat("a", 40), Subject: "é & b", Modified: true, Folder: "roboconf"}.Encode())
	f.Add("commit=--all&snapshot=../x&folder=..&subject=%1b[2J")

	f.Fuzz(func(t *testing.T, text string) {
		o := ParseOrigin(text)
		if again := ParseOrigin(ReadCaller(Caller{Origin: o.Encode()}.Header()).Origin); again != o {
			t.Errorf("%+v became %+v", o, again)
		}

		if strings.ContainsAny(o.Commit+o.Snapshot, "-/.") ||
			strings.ContainsAny(o.Subject, "\x1b\n") || o.Folder == ".." {
			t.Errorf("%+v", o)
		}
	})
}

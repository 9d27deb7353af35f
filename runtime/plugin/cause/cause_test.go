package cause

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestCause(t *testing.T) {
	dir := t.TempDir()
	code := &fstest.MapFile{Data: []byte("code")}
	if err := os.CopyFS(dir, fstest.MapFS{
		"r/files/a.py": code, "r/files/b.js": code, "r/scripts/x.sh": code, "opt/a.py": code, "opt/lib.py": code,
		"r/templates/n.conf": {Data: []byte("{{#W}}\nserver {{ip}};\n{{/W}}\n\nlisen {{port}};\n")},
		"c/n.conf":           {Data: []byte("server a;\n\nlisen 80;\n")},
	}); err != nil {
		t.Fatal(err)
	}

	for output, want := range map[string]string{
		"./x.sh: line 7: no\n\n":  "{./x.sh: line 7: no scripts/x.sh 7}",
		"./x.sh: 2: no\nfailed\n": "{failed scripts/x.sh 2}",
		"@/r/scripts/x.sh: 4: no": "{scripts/x.sh: 4: no scripts/x.sh 4}",
		"bad in @/c/n.conf:3":     "{bad in n.conf:3 templates/n.conf 5}",
		"refused by 10.0.0.1:80":  "{refused by 10.0.0.1:80  0}",
		"no t\nLINE 1: t\n  ^\n":  "{no t  0}",
		"bad in @/c/n.conf:3\nno": "{no templates/n.conf 5}",

		"File \"@/r/files/a.py\", line 9\n" +
			"File \"@/opt/a.py\", line 4\nFile \"@/opt/lib.py\", line 1\nE": "{E files/a.py 4}",
		"TypeError: x\n at f (@/r/files/b.js:2:1)\n" +
			" at g (@/r/files/b.js:8:1)\nNode.js v18": "{TypeError: x files/b.js 2}",
	} {
		var o Output
		for line := range strings.SplitSeq(strings.ReplaceAll(output, "@", dir), "\n") {
			o.Add(line)
		}

		if got := fmt.Sprint(o.Cause(Folders{dir + "/r", dir + "/c", dir + "/r/scripts"})); got != want {
			t.Errorf("%q gives %s, want %s", output, got, want)
		}
	}
}

// An earlier line of the standard output can be read after the error that ended a script.
func TestErrorIsLastOfItsMoment(t *testing.T) {
	var o Output
	at := time.Unix(1, 0)
	o.AddFrom(true, "not found", at)
	o.AddFrom(false, "hello", at)
	o.AddFrom(false, "world", at.Add(time.Millisecond))
	if o.Last() != "not found" {
		t.Errorf("at the same moment: %q", o.lines)
	}

	o.AddFrom(false, "later", at.Add(time.Second))
	if o.Last() != "later" {
		t.Errorf("a second later: %q", o.lines)
	}
}

package dockerfile

import (
	"reflect"
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/debian"
)

func TestPrefixRuns(t *testing.T) {
	for text, want := range map[string]string{
		"FROM a\nRUN make\n":                            "FROM a\nRUN --f c; make\n",
		"  run\t[ -e a ] || b":                          "  run --f\tc; [ -e a ] || b",
		"RUN --mount=a,target=\"/b c\" make":            "RUN --f --mount=a,target=\"/b c\" c; make",
		"RUN --a \\\r\n # why\r\n\r\n --b\\\n make":     "RUN --f --a \\\r\n # why\r\n\r\n --b\\\n c; make",
		"# escape=`\nRUN --a`\n --b `\n make":           "# escape=`\nRUN --f --a`\n --b `\n c; make",
		"RUN echo \"a <<b\"\nRUN make":                  "RUN --f c; echo \"a <<b\"\nRUN --f c; make",
		"RUN a \\\nRUN b\n# RUN c\nRUN cat <<E\nRUN\nE": "RUN --f c; a \\\nRUN b\n# RUN c\nRUN --f c; cat <<E\nRUN\nE",
	} {
		if got, skipped := PrefixRuns(text, " --f", "c; "); got != want || skipped != nil {
			t.Errorf("%q gives %q and skips %v; want %q", text, got, skipped, want)
		}
	}

	const noShell = "RUN [\"make\"]\nRUN <<E\nmake\nE\n"
	if got, skipped := PrefixRuns(noShell, " --f", "c; "); got != noShell || !slices.Equal(skipped, []int{1, 2}) {
		t.Errorf("%q, skipped %v", got, skipped)
	}
}

func TestWithoutCacheMounts(t *testing.T) {
	got := WithoutCacheMounts("RUN --mount=type=cache,target=/a \\\n --mount=id=b,type=cache --mount=type=bind x --mount=type=cache")
	if want := "RUN  \\\n  --mount=type=bind x --mount=type=cache"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestBases(t *testing.T) {
	const text = "ARG V=3.1 W\r\nARG X=1\r\n# fallback: python3 g++\r\nFROM --platform=p python:${V}-$X AS Build\r\n" +
		"# fallback:\nFROM debian\nCOPY --from=build a b\nCOPY --from=0 a b\nCOPY --from=uv:1 a b\n" +
		"RUN --mount=from=tools,target=/t x\n# fallback: Not this, because it is prose\nFROM node:$W\nFROM build\nFROM scratch\n"

	want := []Base{
		{4, "python:3.1-2", []string{"python3", "g++"}, debian.Bookworm},
		{6, "debian", []string{}, debian.Bookworm},
		{9, "uv:1", nil, debian.Bookworm},
		{10, "tools", nil, debian.Bookworm},
		{12, "node:${W}", nil, debian.Bookworm},
	}

	if got := Bases(text, map[string]string{"X": "2"}); !reflect.DeepEqual(got, want) {
		t.Errorf("%#v", got)
	}

	if got := Parse(WithBases(text, map[int]string{4: "other"}))[2]; !slices.Equal(got.Args,
		[]string{"other", "AS", "Build"}) {
		t.Errorf("%+v", got)
	}
}

func TestAFallbackNamesItsRelease(t *testing.T) {
	b := Bases("# fallback on Debian 13: python3\nFROM python\n", nil)[0]
	if b.Debian != debian.Trixie || len(b.Fallback) != 1 {
		t.Errorf("%+v", b)
	}
}

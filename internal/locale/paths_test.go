package locale

import (
	"bytes"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

var (
	// studentPaths matches the code whose messages a student reads.
	studentPaths = regexp.MustCompile(`^(cmd/roboconf/internal/(appdir|appfiles|authoring|display|envs|operate|` +
		`projects|reach|up|userconfig|variables|workbench)|catalogue(/edit|/scaffold)?|editor/(compose|detect.*|merge)|` +
		`internal/gitfiles|model/(external|image|textfile)|present|runtime/(build|sources|status)|` +
		`runtime/deployment(/offsite|/suspended|/website)?|` +
		`tui(/lab|/session|/overlay|/pane/.*)?)/\w+\.go$`)
	// englishForGood matches the ways to make a message that cannot be translated.
	englishForGood = regexp.MustCompile(`fmt\.Errorf\(|errors\.New\(|\.(Message|Text|In)\(diag\.English\)|` +
		`i18n\.Raw\(\w+\.Error\(\)\)|(fmt\.Fprint\w*\([\w.()]*\.(Out|Err), |i18n\.Raw\()"[^"]*[a-z]{2} [a-z]{2}`)
)

func TestMessagesForStudentsCanBeTranslated(t *testing.T) {
	root := os.DirFS("../..")
	err := fs.WalkDir(root, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !studentPaths.MatchString(name) || strings.HasSuffix(name, "test.go") {
			return err
		}

		code, err := fs.ReadFile(root, name)
		for _, at := range englishForGood.FindAllIndex(code, -1) {
			t.Errorf("%s:%d: %s stays English; use i18n.Errorf, i18n.FromError, diag.Translatable or Streams.Print",
				name, 1+bytes.Count(code[:at[0]], []byte("\n")), code[at[0]:at[1]])
		}

		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

package locale

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/english"
	"github.com/roboconf/workbench/model/diag"
)

func TestFilesKeepTheirLinesAndTheCommentsOfTheUser(t *testing.T) {
	const (
		original = "\t# A machine.\r\nport; # the port of its Tomcat\n# Saves each database of /db.\n# mine"
		french   = "\t# Une machine.\r\nport; # le port de son Tomcat\n# Sauvegarde chaque base de /db.\n# mine"
	)

	if got := File(diag.French, original); got != french {
		t.Errorf("got %q", got)
	}

	if File(diag.English, original) != original || Additions(diag.French, original, original) != original {
		t.Error("the file has changed")
	}
	if LanguageOfFile(french, original) != diag.French || LanguageOfFile(original, original) != diag.English {
		t.Error("the language is not recognised")
	}
}

func TestTranslatedCommentsAreStillWritten(t *testing.T) {
	checkEntries(t, readCatalogue(lineCatalogueFiles))
	known, _ := frenchLines()
	checkWritten(t, known, sources(t, "samples", "course", "catalogue", "editor", "model", "cmd"))
}

func TestSamplesAndExercisesHaveFrenchComments(t *testing.T) {
	model := regexp.MustCompile(`(\.(graph|instances|commands|drl|measures|rollout)|` +
		`/(application|recipe|target)\.properties)$`)
	other := regexp.MustCompile(`/(packages|samplestest)/`)
	comment := regexp.MustCompile(`(?m)# .*|^description.*`)
	root := os.DirFS("../..")
	for _, folder := range []string{"samples", "course/exercises"} {
		err := fs.WalkDir(root, folder, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !model.MatchString(name) || other.MatchString(name) {
				return err
			}

			text, err := fs.ReadFile(root, name)
			comments := comment.FindAllString(File(diag.French, string(text)), -1)
			for _, phrase := range english.Find(t, strings.Join(comments, "\n")) {
				t.Errorf("%s: translate in internal/locale/french/files: %s", name, phrase)
			}

			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

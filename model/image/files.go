package image

import (
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/model"
)

var (
	// plainFileWords are the last words of the usual names of folders whose files are written once, or only appended
	// to.
	plainFileWords = strings.Fields(`
		upload uploads uploaded media mediafiles attachment attachments avatars images img photos pictures thumbnails
		documents downloads static staticfiles assets public log logs tmp modules`)
	// genericWords may follow one of plainFileWords, as in media_volume.
	genericWords  = strings.Fields("data files volume vol dir folder root store storage")
	databaseWords = strings.Fields("db database sqlite pg pgdata postgres postgresql mysql mariadb mongo mongodb redis")
)

// NamedForPlainFiles reports whether the name of a volume or of its folder says that it holds plain files, such as
// uploads. Two containers can write those at the same time, unlike the files of a database.
func (v Volume) NamedForPlainFiles() bool {
	source := wordsOf(path.Base(v.Source))
	target := wordsOf(path.Base(v.Target))
	isDatabaseWord := func(word string) bool { return slices.Contains(databaseWords, word) }
	if slices.ContainsFunc(slices.Concat(source, target), isDatabaseWord) {
		return false
	}

	return endsInPlainFileWord(source) || endsInPlainFileWord(target)
}

// HoldsPlainFiles reports whether a volume of a machine has a name for plain files, or whether the machine has its
// folder in LabelSharedData.
func HoldsPlainFiles(machine map[string]string, v Volume) bool {
	declared := Items(machine[model.DockerLabelPrefix+LabelSharedData])
	return v.NamedForPlainFiles() || slices.Contains(declared, v.Target)
}

func wordsOf(name string) []string {
	return strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) })
}

func endsInPlainFileWord(words []string) bool {
	for _, word := range slices.Backward(words) {
		if !slices.Contains(genericWords, word) {
			return slices.Contains(plainFileWords, word)
		}
	}

	return false
}

package course

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// Unpacking a packed course returns the same course. Packing the same files returns the same bytes.
func TestPackAndUnpack(t *testing.T) {
	folder, err := fs.Sub(embeddedExercises, "exercises")
	if err != nil {
		t.Fatal(err)
	}

	var first, second bytes.Buffer
	if err := Pack(&first, folder); err != nil {
		t.Fatal(err)
	}

	if err := Pack(&second, folder); err != nil || !bytes.Equal(first.Bytes(), second.Bytes()) {
		t.Errorf("the second time other bytes come: %v", err)
	}

	file := filepath.Join(t.TempDir(), "room"+Extension)
	if err := os.WriteFile(file, first.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}

	got, err := Open(file)
	if err != nil {
		t.Fatal(err)
	}

	want := Builtin()
	if got.Name != "room" || len(got.Exercises) != len(want.Exercises) {
		t.Fatalf("%q has %d exercises", got.Name, len(got.Exercises))
	}

	for i, e := range got.Exercises {
		if !reflect.DeepEqual(e.Texts, want.Exercises[i].Texts) ||
			!reflect.DeepEqual(e.Solution, want.Exercises[i].Solution) {
			t.Errorf("%s is another one", e.Name)
		}
	}
}

// A packed file without a version is accepted, and one with a newer version is rejected with its number.
func TestFormatsOfPacks(t *testing.T) {
	for comment, want := range map[string]string{
		"":                           "",
		formatPrefix + formatVersion: "",
		formatPrefix + "2":           `format of the exercises is "2"`,
	} {
		var b bytes.Buffer
		z := zip.NewWriter(&b)
		if err := errors.Join(z.SetComment(comment), z.Close()); err != nil {
			t.Fatal(err)
		}

		if _, err := Unpack(b.Bytes()); (err == nil) != (want == "") ||
			(err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: %v", comment, err)
		}
	}
}

// Unpacking a file from an untrusted source writes only inside the folder, and uses limited memory.
func TestUnpackRefuses(t *testing.T) {
	pack := func(entries ...*zip.FileHeader) []byte {
		var b bytes.Buffer
		z := zip.NewWriter(&b)
		for _, h := range entries {
			w, err := z.CreateHeader(h)
			if err == nil {
				_, err = w.Write(bytes.Repeat([]byte("x"), int(h.UncompressedSize64)))
			}

			if err != nil {
				t.Fatal(err)
			}
		}

		if err := z.Close(); err != nil {
			t.Fatal(err)
		}

		return b.Bytes()
	}

	link := &zip.FileHeader{Name: "exercise"}
	link.SetMode(fs.ModeSymlink | 0o777)

	many := make([]*zip.FileHeader, maxFiles+1)
	for i := range many {
		many[i] = &zip.FileHeader{Name: strings.Repeat("a", i+1)}
	}

	for want, packed := range map[string][]byte{
		`"../exercise" is outside of the folder`:   pack(&zip.FileHeader{Name: "../exercise"}),
		`"/etc/exercise" is outside of the folder`: pack(&zip.FileHeader{Name: "/etc/exercise"}),
		`"a/../../b" is outside of the folder`:     pack(&zip.FileHeader{Name: "a/../../b"}),
		`"..\\exercise" is outside of the folder`:  pack(&zip.FileHeader{Name: `..\exercise`}),
		`"C:/exercise" is outside of the folder`:   pack(&zip.FileHeader{Name: "C:/exercise"}),
		"exercise is not a regular file":           pack(link),
		"there are more than 16 MiB": pack(&zip.FileHeader{
			Name:               "big",
			Method:             zip.Deflate,
			UncompressedSize64: maxBytes + 1,
		}),
		"there are more than 2000 files":            pack(many...),
		"no file of exercises: roboconf learn pack": []byte("hello"),
	} {
		if files, err := Unpack(packed); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %d files, %v; want %s", len(files), err, want)
		}
	}
}

// Lay writes only inside its folder, whatever the names of the files are.
func TestLayStaysInside(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a")
	if err := CreateFolder(dir, Project{"../b": "x"}); err == nil || !strings.Contains(err.Error(), "is outside") {
		t.Errorf("got %v", err)
	}

	if left, _ := os.ReadDir(filepath.Dir(dir)); len(left) > 0 {
		t.Errorf("something is left: %v", left)
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add([]byte("PK"))

	f.Fuzz(func(t *testing.T, packed []byte) {
		files, _ := Unpack(packed)
		for name := range files {
			if !fs.ValidPath(name) {
				t.Errorf("%q came through", name)
			}
		}
	})
}

func TestAPackLacksWhatLiesBesideTheExercises(t *testing.T) {
	var packed bytes.Buffer
	folder := Project{".git/config": "x", ".env": "x", "a.kit": "x", "a/start/.gitignore": "x"}
	if err := Pack(&packed, folder); err != nil {
		t.Fatal(err)
	}

	if files, err := Unpack(packed.Bytes()); err != nil || len(files) != 1 || files["a/start/.gitignore"] == "" {
		t.Errorf("%v, %v", files, err)
	}
}

package tarfile

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sample returns an archive that is written without this package.
func sample(t *testing.T) []byte {
	t.Helper()

	var buffer bytes.Buffer
	archive := tar.NewWriter(&buffer)
	must(t, archive.WriteHeader(&tar.Header{Name: "a", Mode: 0o644, Size: 3}))
	_, err := io.WriteString(archive, "one")
	must(t, err)

	must(t, archive.WriteHeader(&tar.Header{Name: "link", Typeflag: tar.TypeSymlink, Linkname: "a"}))

	must(t, archive.WriteHeader(&tar.Header{Name: "b", Size: 3}))
	_, err = io.WriteString(archive, "two")
	must(t, err)
	must(t, archive.Close())

	return buffer.Bytes()
}

func TestAddWritesTheSameBytesAsTheStandardLibrary(t *testing.T) {
	var buffer bytes.Buffer
	archive := tar.NewWriter(&buffer)
	must(t, AddBytes(archive, tar.Header{Name: "a", Mode: 0o644}, []byte("one")))
	must(t, AddBytes(archive, tar.Header{Name: "link", Typeflag: tar.TypeSymlink, Linkname: "a"}, nil))
	must(t, Add(archive, &tar.Header{Name: "b", Size: 3}, strings.NewReader("two, and more")))
	must(t, archive.Close())

	if got, want := buffer.Bytes(), sample(t); !bytes.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestAddReportsShortContent(t *testing.T) {
	err := Add(tar.NewWriter(io.Discard), &tar.Header{Name: "a", Size: 4}, strings.NewReader("one"))
	if !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want %v", err, io.EOF)
	}
}

func TestEntriesContinueAfterABreak(t *testing.T) {
	archive := tar.NewReader(bytes.NewReader(sample(t)))
	for range Entries(archive) {
		break
	}

	var got []string
	for header, err := range Entries(archive) {
		must(t, err)
		content, err := io.ReadAll(archive)
		must(t, err)
		got = append(got, header.Name+"="+string(content))
	}

	if want := []string{"link=", "b=two"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEntriesStopAfterAnError(t *testing.T) {
	const insideSecondHeader = 2*512 + 100
	archive := tar.NewReader(bytes.NewReader(sample(t)[:insideSecondHeader]))

	var got []error
	for _, err := range Entries(archive) {
		got = append(got, err)
	}

	if want := []error{nil, io.ErrUnexpectedEOF}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

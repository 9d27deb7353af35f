package docker

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
)

func TestTheSamePackagesAreTheSameImage(t *testing.T) {
	one := MachineImage("", []string{"tomcat10", "haproxy", "tomcat10"})
	same := MachineImage("", []string{"haproxy", "tomcat10"})
	if one.Tag != same.Tag || one.Tag != "roboconf/machine:haproxy_tomcat10" {
		t.Errorf("%s, %s", one.Tag, same.Tag)
	}

	if got := MachineImage("", nil); got.Tag != Base().Tag {
		t.Errorf("no packages give %s", got.Tag)
	}

	tags := map[string]bool{}
	for _, i := range []Image{
		MachineImage("", []string{"g++"}), MachineImage("", []string{"gxx"}),
		Image{Tag: "other:1"}.With([]string{"gxx"}),
		MachineImage("", []string{strings.Repeat("a", 101)}), MachineImage("", []string{strings.Repeat("a", 102)}),
	} {
		if tags[i.Tag] || len(i.Tag) > 120 || strings.Contains(i.Tag, "+") {
			t.Errorf("%s is no good tag", i.Tag)
		}
		tags[i.Tag] = true
	}
}

// Targets of the Java platform name an image that it generates: no registry has it.
func TestGeneratedImages(t *testing.T) {
	i := ImageOf(map[string]string{keyImage: "demo", keyGenerate: "true"})
	if i.Tag != "demo" || i.Pull != "" || i.On == nil || i.On.Tag != Base().Tag || i.UserBaseImage() != "" {
		t.Errorf("%+v", i)
	}

	if i := ImageOf(map[string]string{keyImage: "demo", keyGenerate: "true", keyPackages: "jq"}); i.On == nil ||
		i.On.Tag != "demo" || i.UserBaseImage() != "" {
		t.Errorf("with packages: %+v", i)
	}

	if i := ImageOf(map[string]string{keyImage: "demo"}); i.Pull != "demo" {
		t.Errorf("without the key: %+v", i)
	}
}

func TestWhatAptSays(t *testing.T) {
	for text, want := range map[string]string{
		"E: Unable to locate package foo\nE: Package 'bar' has no installation candidate\n": "" +
			"no mirror has the package foo, bar; correct its name",
		"W: Failed to fetch http://m/x  Could not resolve 'm'\nE: Unable to locate package foo\n": "" +
			"packages cannot be downloaded: W: Failed to fetch http://m/x  Could not resolve 'm'; " +
			"check the network, or copy the image from another host (roboconf image save, load)",
		"dpkg: error processing archive x\ntar: No space left on device\n": "" +
			"dpkg: error processing archive x; tar: No space left on device",
		"Done.\n": "exit code 100",
	} {
		var a aptReader
		for _, half := range []string{text[:3], text[3:]} {
			_, _ = a.Write([]byte(half)) // Write never fails
		}

		if got := a.explainFailure(exitError(100)).Error(); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}

	var said []string
	a := aptReader{progress: func(text i18n.Text) { said = append(said, text.String()) }}
	_, _ = a.Write([]byte("Need to get 2,389 kB of archives.\ndlstatus:1:20.4:Retrieving\ndlstatus:1:21.4:Retrieving\n" +
		"pmstatus:jq:40.0:Unpacking jq\n"))

	if want := []string{
		"need to get 2,389 kB", "downloading packages: 20 %", "installing packages: 40 %",
	}; !slices.Equal(said, want) {
		t.Errorf("%q", said)
	}
}

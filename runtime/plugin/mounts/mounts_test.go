package mounts

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestParse(t *testing.T) {
	volumes := []Volume{
		{"data", "/srv/my data", []string{"/dev/disk/by-path/pci-0000:00:1f.0", "/dev/xvdf"}},
		{"logs", "/srv/my data/logs", []string{"/dev/xvdg"}},
	}

	got, err := Parse(Format([]Volume{volumes[1], volumes[0]}))
	if err != nil || !reflect.DeepEqual(got, volumes) {
		t.Errorf("got %v, %v; want %v", got, err, volumes)
	}

	for _, text := range []string{"data:/srv", "data:srv:/dev/a", "data:/:/dev/a", ":/srv:/dev/a", "data:/srv:-f"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

func TestOnlyADeviceWithoutSignatureIsBlank(t *testing.T) {
	for _, c := range []struct {
		exitCode        int
		output, refusal string
		blank           bool
	}{
		{exitCode: 2, blank: true},
		{output: "DEVNAME=/dev/a\nTYPE=ext4\nUSAGE=filesystem\n"},
		{output: "DEVNAME=/dev/a\nPTTYPE=gpt\n", refusal: "a partition table"},
		{output: "TYPE=crypto_LUKS\nUSAGE=crypto\n", refusal: "crypto_LUKS"},
		{output: "TYPE=swap\nUSAGE=other\n", refusal: "swap"},
		{refusal: "something unknown"},
		{exitCode: 2, output: "blkid: error: /dev/a: Permission denied", refusal: "Permission denied"},
		{exitCode: 8, refusal: "exited with code 8"},   // several signatures
		{exitCode: -1, refusal: "exited with code -1"}, // killed
	} {
		blank, err := isBlank(c.exitCode, c.output)
		if blank != c.blank || (err != nil) != (c.refusal != "") ||
			(err != nil && !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%+v: got %t, %v", c, blank, err)
		}
	}
}

func TestADeviceThatCannotBeReadIsNotBlank(t *testing.T) {
	noise := bytes.NewReader(bytes.Repeat([]byte("encrypted"), 1<<18))
	if err := confirmBlank(noise, noise.Size()); err != nil {
		t.Errorf("a new encrypted volume: %v", err)
	}

	for _, size := range []int64{0, 2 * noise.Size()} {
		if confirmBlank(bytes.NewReader(make([]byte, size/2)), size) == nil {
			t.Errorf("half of %d bytes can be read, and it counts as blank", size)
		}
	}
}

func TestADeviceMayAppearLate(t *testing.T) {
	dir := resolveLinks(t.TempDir())
	certain := filepath.Join(dir, "by-id")
	other := filepath.Join(dir, "vdb")
	synctest.Test(t, func(t *testing.T) {
		expect := func(want string, after time.Duration) {
			t.Helper()
			begun := time.Now()
			got, err := waitForDevice(t.Context(), []string{certain, other}, time.Minute)
			if took := time.Since(begun); got != want ||
				(err != nil) != (want == "") || took < after || took > after+pollInterval {
				t.Errorf("got %q, %v after %v; want %q after %v", got, err, took, want, after)
			}
		}

		expect("", time.Minute)
		time.AfterFunc(40*time.Second, func() { write(t, other, "") })
		expect(other, 40*time.Second)
		expect(other, fallbackDelay)
		time.AfterFunc(3*time.Second, func() { write(t, certain, "") })
		expect(certain, 3*time.Second)
	})
}

func TestFoldersOf(t *testing.T) {
	const table = "proc /proc proc rw 0 0\n/dev/a /srv/my\\040data ext4 rw 0 0\n/dev/ab /b ext4 rw 0 0\n" +
		"/dev/link /again ext4 rw 0 0\n"
	got := findMountPoints(table, "/dev/a", strings.NewReplacer("link", "a").Replace)
	if want := []string{"/srv/my data", "/again"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTwoVolumesCannotShareAFolder(t *testing.T) {
	if checkFolder(Volume{Name: "a", Folder: "/srv"}, []Volume{{Name: "b", Folder: "/srv"}}) == nil {
		t.Error("one volume hides the other")
	}
}

func write(t *testing.T, name, text string) {
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Error(err)
	}
}

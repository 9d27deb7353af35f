package pid1

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
)

func TestVariablesOfASettingsFile(t *testing.T) {
	got, err := parseVariables("domain = d\n" + VariableLine("A", "b=\nc") +
		"\n# other\n" + VariableLine("EMPTY", "") + "\n")
	if want := map[string]string{"A": "b=\nc", "EMPTY": ""}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}

	if _, err := parseVariables("#env ?\n"); err == nil {
		t.Error("a damaged line is accepted")
	}
}

func TestAddressOfTheHostName(t *testing.T) {
	const hosts = "# the web\n127.0.1.1 web\n::1\tweb\n10.0.0.7\tweb2\n10.0.0.8\tweb.local web\n172.18.0.2 web\n"
	if got := findHostAddress(hosts, "web") + "," + findHostAddress(hosts, "db"); got != "10.0.0.8," {
		t.Errorf("got %s", got)
	}
}

func TestLockWaitsForTheFormerContainer(t *testing.T) {
	dir := t.TempDir()
	signals := make(chan os.Signal, 1)
	if err := os.Mkdir(filepath.Join(dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}

	var log strings.Builder
	if locked, err := lockSubfolders(dir, signals, &log); !locked || err != nil || log.Len() > 0 {
		t.Fatalf("the first one: %t, %v, %s", locked, err, &log)
	}

	signals <- syscall.SIGTERM

	if locked, err := lockSubfolders(dir, signals, &log); locked ||
		err != nil || !strings.Contains(log.String(), "volume data") {
		t.Errorf("the second one: %t, %v, %s", locked, err, &log)
	}
}

func TestVolumeIsFilledOnce(t *testing.T) {
	image := t.TempDir()

	disk := t.TempDir()
	v := Volume{Folder: image, Copy: filepath.Join(disk, "data")}
	absent := Volume{Folder: filepath.Join(image, "absent"), Copy: filepath.Join(disk, "empty")}
	seed := filepath.Join(image, "sub", "seed")
	if err := errors.Join(
		os.Mkdir(filepath.Dir(seed), 0o700), os.WriteFile(seed,
			[]byte("first"), 0o600), os.Chmod(image, 0o777|os.ModeSticky),
		os.Symlink("sub/seed", filepath.Join(image, "link")), os.MkdirAll(v.Copy+".partial/sub", 0o700),
		v.fill(), os.WriteFile(seed, []byte("second"), 0o600), v.fill(), absent.fill(),
	); err != nil {
		t.Fatal(err)
	}

	if text, err := os.ReadFile(filepath.Join(v.Copy, "link")); string(text) != "first" {
		t.Errorf("the copy has %q, %v", text, err)
	}

	if info, err := os.Stat(v.Copy); err != nil || info.Mode() != os.ModeDir|os.ModeSticky|0o777 {
		t.Errorf("the folder is %v, %v", info, err)
	}

	if left, _ := filepath.Glob(filepath.Join(disk, "*.[pc]*")); left != nil {
		t.Errorf("the disk still has %v", left)
	}
}

func TestAnEmptyVolumeIsFilledInPlaceByItsNextUser(t *testing.T) {
	image := t.TempDir()
	data := filepath.Join(t.TempDir(), "data")
	seed := filepath.Join(image, "seed")
	if err := errors.Join(os.WriteFile(seed, nil, 0o600), Volume{Copy: data}.fill()); err != nil {
		t.Fatal(err)
	}

	mounted, err := os.OpenRoot(data) // as the container of the first user has it
	if err != nil {
		t.Fatal(err)
	}
	defer mounted.Close()

	var users sync.WaitGroup
	for range 4 {
		users.Go(func() {
			if err := (Volume{Folder: image, Copy: data}).fill(); err != nil {
				t.Error(err)
			}
		})
	}
	users.Wait()

	if _, err := mounted.Stat("seed"); err != nil {
		t.Errorf("the first user does not see the files: %v", err)
	}
}

func TestAnInterruptedFillIsFinishedWithoutReplacingFiles(t *testing.T) {
	data := filepath.Join(t.TempDir(), "data")
	if err := errors.Join(
		os.Mkdir(data, 0o755), os.WriteFile(data+"/a", []byte("written"), 0o600),
		os.Mkdir(data+".complete", 0o755), os.WriteFile(data+".complete/a", []byte("image"), 0o600),
		os.WriteFile(data+".complete/b", []byte("image"), 0o600), Volume{Copy: data}.fill(),
	); err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]string{"a": "written", "b": "image"} {
		if got, err := os.ReadFile(filepath.Join(data, name)); string(got) != want {
			t.Errorf("%s has %q, %v", name, got, err)
		}
	}
}

package datacopy

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

// folderStage is a stage that runs the scripts on this host, in a temporary folder.
type folderStage struct {
	target.Stage
	root string
	room int64
}

func (s folderStage) data() string { return filepath.Join(s.root, target.StageData) }

func (s folderStage) Run(ctx context.Context, script target.StageScript) error {
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script.Text, "bash")
	for _, arg := range script.Args {
		if strings.HasPrefix(arg, target.StageDir) {
			arg = s.root + arg
		}
		cmd.Args = append(cmd.Args, arg)
	}

	cmd.Stdin = script.In
	cmd.Stdout = script.Out

	return cmd.Run()
}

var errFull = errors.New("the disk is full")

func (s folderStage) NeedRoom(_ context.Context, bytes int64) error {
	if bytes > s.room {
		return errFull
	}
	return nil
}

func (folderStage) Close(context.Context) error { return nil }

// folderPlace is a Destination that installs the data in a folder. damage is a script that then runs there.
type folderPlace struct {
	t      *testing.T
	dir    string
	parts  []target.BackupPart
	room   int64
	damage string
}

func newPlace(t *testing.T) *folderPlace { return &folderPlace{t: t, dir: t.TempDir(), room: 1 << 30} }

func (p *folderPlace) OpenStage(context.Context) (target.Stage, error) {
	return folderStage{root: p.t.TempDir(), room: p.room}, nil
}

func (p *folderPlace) Collect(_ context.Context, to target.Stage) ([]target.BackupPart, error) {
	shell(p.t, p.dir, `mkdir -p "$0"; cp -a . "$0"`, to.(folderStage).data())
	return p.parts, nil
}

func (*folderPlace) Select(
	_ context.Context, _ target.Stage, parts []target.BackupPart,
) ([]target.BackupPart, []i18n.Text, error) {
	return parts, nil, nil
}

func (p *folderPlace) Install(_ context.Context, from target.Stage, parts []target.BackupPart) error {
	p.parts = parts
	shell(p.t, p.dir, `find . -mindepth 1 -delete; cp -a "$0/." .; `+p.damage, from.(folderStage).data())

	return nil
}

func shell(t *testing.T, dir, script string, args ...string) {
	t.Helper()

	cmd := exec.Command("bash", append([]string{"-ec", script}, args...)...)
	cmd.Dir = dir

	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

var testParts = []target.BackupPart{
	{NamedVolume: target.NamedVolume{Path: "/db", Name: "data"}, Kind: target.BackupVolume, Folder: "/data", Dir: "db"},
	{NamedVolume: target.NamedVolume{Path: "/vm"}, Kind: target.BackupDataDir, Folder: "/own", Dir: "vm"},
}

// newSource returns a stage with awkward names, an empty folder, links and an archive.
func newSource(t *testing.T) folderStage {
	s := folderStage{root: t.TempDir()}
	shell(t, s.root, `mkdir -p "$0"/{db/sub,db/empty,vm}; cd "$0/db"
head -c 1000 /dev/zero >big; echo one >sub/small; echo odd >$'-a \xff\n\\b'; ln -s big link; ln big twin`, s.data())

	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	_ = w.WriteHeader(&tar.Header{Name: "state", Mode: 0o600, Size: 4})
	_, _ = w.Write([]byte("kept"))

	if err := errors.Join(w.Close(), os.WriteFile(s.data()+"/vm/all.tar", archive.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}

	return s
}

// export returns what a source sends to a receiver.
func export(t *testing.T, from folderStage, r *Receiver, to Destination) []byte {
	t.Helper()

	var listed, stream bytes.Buffer
	if err := r.WriteInventory(t.Context(), to, &listed); err != nil {
		t.Fatal(err)
	}

	inventory, err := ReadInventory(&listed)
	if err == nil {
		err = Send(t.Context(), from, testParts, inventory, Header{}, &stream)
	}
	if err != nil {
		t.Fatal(err)
	}

	return stream.Bytes()
}

func transfer(t *testing.T, from folderStage, r *Receiver, to Destination) (api.MoveCopy, error) {
	t.Helper()

	_, result, err := r.Receive(t.Context(), to, bytes.NewReader(export(t, from, r, to)))
	return result, err
}

func TestASecondCopyOnlySendsWhatHasChanged(t *testing.T) {
	from, to := newSource(t), newPlace(t)

	first, err := transfer(t, from, new(Receiver), to)
	if err != nil || first.Files != 5 || first.Sent != first.Bytes {
		t.Fatalf("%+v, %v", first, err)
	}

	// The new content of the odd file has the size and the time of the old one.
	shell(t, from.data()+"/db", `touch -r ./-a* ../time; echo new >./-a*; touch -r ../time ./-a*; rm ../time
rm -r sub link; echo file >sub; rmdir empty; mkdir link; chmod 700 .`)

	second, err := transfer(t, from, new(Receiver), to)
	if err != nil || second.Sent != int64(len("new\nfile\n")) {
		t.Fatalf("%+v, %v", second, err)
	}

	shell(t, to.dir, `diff -r --no-dereference . "$0"; test "$(stat -c %a db)" = 700`, from.data())
}

func TestADamagedInstallationIsReported(t *testing.T) {
	for damage, want := range map[string]string{
		"echo two >db/sub/small": "/db:/data/sub/small",
		"rmdir db/empty":         "/db:/data/empty",
		"touch db/more":          "/db:/data/more",
		"ln -sf twin db/link":    "/db:/data/link",
		"rm -r vm":               "/vm:/own/state",
	} {
		to := newPlace(t)
		to.damage = damage

		if _, err := transfer(t, newSource(t), new(Receiver), to); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: %v", damage, err)
		}
	}
}

func TestAnArchiveMayBePackedAnew(t *testing.T) {
	to := newPlace(t)
	to.damage = "cd vm; tar -xf all.tar; tar -cf all.tar --format=posix ./state; rm state"

	if _, err := transfer(t, newSource(t), new(Receiver), to); err != nil {
		t.Error(err)
	}
}

func TestNothingIsInstalledWithoutRoomOrFromAPartialStream(t *testing.T) {
	from, to, r := newSource(t), newPlace(t), new(Receiver)
	stream := export(t, from, r, to)

	if _, _, err := r.Receive(t.Context(), to, bytes.NewReader(stream[:len(stream)-1])); err == nil || to.parts != nil {
		t.Errorf("a partial stream: %v", err)
	}

	to.room = 1000
	if _, err := transfer(t, from, r, to); !errors.Is(err, errFull) || to.parts != nil {
		t.Errorf("a full disk: %v", err)
	}
}

func TestPipeReturnsTheFirstError(t *testing.T) {
	drain := func(r io.Reader) error {
		_, err := io.Copy(io.Discard, r)
		return errors.Join(err, io.ErrUnexpectedEOF)
	}
	if err := Pipe(func(io.Writer) error { return errFull }, drain); err != errFull {
		t.Errorf("a failed writer: %v", err)
	}

	fill := func(w io.Writer) error {
		_, err := w.Write([]byte("more"))
		return err
	}
	if err := Pipe(fill, func(io.Reader) error { return errFull }); err != errFull {
		t.Errorf("a failed reader: %v", err)
	}
}

func FuzzParseFiles(f *testing.F) {
	f.Add("f\x003\x00644 0 0 1.5\x00\x00db/a\x00d\x004096\x00755 0 0 1.5\x00\x00db\x00", "abc  ./db/a\x00")
	f.Add("f\x003\x00644", "")

	f.Fuzz(func(t *testing.T, list, sums string) {
		files, _ := parseFiles(list, sums)
		for name, file := range files {
			if file.Type == regularFile && file.Content == "" {
				t.Errorf("%q has no checksum", name)
			}
		}
	})
}

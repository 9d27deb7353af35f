//go:build unix

package managerd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/notify/mail"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/manager"
)

// post keeps the messages that it gets.
type post struct {
	sent []mail.Message
	err  error
}

func (p *post) Send(_ context.Context, m mail.Message) error {
	if p.err == nil {
		p.sent = append(p.sent, m)
	}
	return p.err
}

// outsideWorld is a manager whose application has a folder and a transport, with a temporary folder of its own.
func outsideWorld(t *testing.T) (w *world, folder string, letters *post) {
	t.Helper()

	t.Setenv("TMPDIR", t.TempDir())

	folder = t.TempDir()
	letters = &post{}
	return newWorld(t, func(c *Config) {
		c.Folder = func(string) string { return folder }
		c.Mail = func(string) (mail.Sender, error) {
			return mail.Sender{Transport: letters, From: "rbc@localhost", To: []string{"all@example.org"}}, nil
		}
	}), folder, letters
}

// CMD-23: a command writes files and sends a message.
func TestCommandsReachOutside(t *testing.T) {
	w, folder, letters := outsideWorld(t)
	w.sample(t, "hello")
	w.do(t, "hello", manager.SetScripts{Scripts: []model.Script{{Name: "commands/report.commands", Text: `
write first into output/days/log.txt
append second into output/days/log.txt
append only into %TMP%/new.txt
email ops@example.org with Subject: Done\nIt is.
`}}})
	events := w.Feed().Subscribe(w.Feed().Revision(), 0)
	defer events.Close()
	w.do(t, "hello", manager.RunCommand{Command: "report"})
	ended(t, events, "")
	for name, want := range map[string]string{
		filepath.Join(folder, "output/days/log.txt"): "first\nsecond", filepath.Join(os.TempDir(), "new.txt"): "only",
	} {
		if text, err := os.ReadFile(name); string(text) != want {
			t.Errorf("%s: got %q, %v", name, text, err)
		}
	}
	if len(letters.sent) != 1 || strings.Join(letters.sent[0].To, " ") != "ops@example.org all@example.org" ||
		letters.sent[0].Text != "Subject: Done\nIt is." {
		t.Errorf("sent %+v", letters.sent)
	}

	letters.err = errors.New("the server is away")
	w.do(t, "hello", manager.RunCommand{Command: "report"})
	ended(t, events, "the server is away")
}

// CMD-63: this host decides about a file before the first line. A value in a name is not read again.
func TestFilesAreCheckedFirst(t *testing.T) {
	w, folder, _ := outsideWorld(t)
	w.sample(t, "hello")
	w.do(t, "hello", manager.SetScripts{Scripts: []model.Script{
		{Name: "commands/c.commands", Text: "write $(file) into output/first\nwrite x into $(file)\n"},
	}})

	events := w.Feed().Subscribe(w.Feed().Revision(), 0)
	defer events.Close()

	for file, refusal := range map[string]string{
		filepath.Join(t.TempDir(), "x"): "line 2: write", "notes.txt": "line 2: write", "output/%TMP%": "",
		filepath.Join(os.TempDir(), "x"): "", filepath.Join(folder, "output", "x"): "",
	} {
		w.do(t, "hello", manager.RunCommand{Command: "c", Given: map[string]string{"file": file}})
		ended(t, events, refusal)
		if first, _ := os.ReadFile(filepath.Join(folder, "output",
			"first")); (string(first) == file) != (refusal == "") {
			t.Errorf("%s: the first line has written %q", file, first)
		}
	}

	if _, err := os.Stat(filepath.Join(folder, "output", "%TMP%")); err != nil {
		t.Error(err)
	}
}

// AU-55: with email.on-failure = continue, a command goes on after a message that cannot be sent.
func TestOptionalMail(t *testing.T) {
	w := newWorld(t, func(c *Config) {
		c.Mail = func(string) (mail.Sender, error) {
			return mail.Sender{Transport: &post{err: errors.New("the server is away")}, Optional: true}, nil
		}
	})

	w.sample(t, "hello")
	w.do(t, "hello", manager.SetScripts{
		Scripts: []model.Script{{Name: "commands/report.commands", Text: "email ops@example.org with Done\n"}},
	})
	events := w.Feed().Subscribe(w.Feed().Revision(), 0)
	defer events.Close()

	w.do(t, "hello", manager.RunCommand{Command: "report"})
	ended(t, events, "")
}

// ended waits for the end of a command, with an error that contains a text; "" for none.
func ended(t *testing.T, events *feed.Subscription, want string) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()

	for {
		select {
		case e := <-events.Events:
			if e.What != feed.Executed {
				continue
			}
			if (e.Cause == "") != (want == "") || !strings.Contains(e.Cause.String(), want) {
				t.Fatalf("it ended with %q, want %q", e.Cause, want)
			}
			return
		case <-ctx.Done():
			t.Fatal("the command did not end")
		}
	}
}

// AU-44: nothing is written anywhere else, whatever links there are.
func TestWritingStaysInside(t *testing.T) {
	w, folder, _ := outsideWorld(t)
	elsewhere := t.TempDir()
	if err := errors.Join(
		os.MkdirAll(filepath.Join(folder, "output"), 0o755),
		os.Symlink(elsewhere, filepath.Join(folder, "output/link")),
		os.Symlink(filepath.Join(elsewhere, "file"), filepath.Join(folder, "output/file")),
		os.Symlink(elsewhere, filepath.Join(os.TempDir(), "link")),
		syscall.Mkfifo(filepath.Join(folder, "output/pipe"), 0o600),
	); err != nil {
		t.Fatal(err)
	}

	for _, file := range []string{
		"log.txt", "output", "output/../graph/main.graph", "/etc/x", filepath.Join(elsewhere, "x"), "%TMP%/../x",
		"%TMP%",
		"output/link/x", "output/file", "%TMP%/link/x", "output/pipe", "",
	} {
		if err := w.executeOnce(t.Context(), manager.Outside{
			ID:   file,
			App:  "a",
			Kind: "write",
			Text: "x",
			File: file,
		}); err == nil {
			t.Errorf("%s was written", file)
		}
	}

	if entries, _ := os.ReadDir(elsewhere); len(entries) > 0 {
		t.Errorf("written elsewhere: %v", entries)
	}

	if err := errors.Join(os.RemoveAll(filepath.Join(folder, "output")),
		os.Symlink(elsewhere, filepath.Join(folder, "output"))); err != nil {
		t.Fatal(err)
	}

	if err := w.executeOnce(t.Context(), manager.Outside{
		ID:   "l",
		App:  "a",
		Kind: "write",
		File: "output/x",
	}); err == nil {
		t.Error("the folder may be a link")
	}
}

// After a crash, what was executed is not repeated, and what failed is tried again.
func TestOutsideIsExecutedOnce(t *testing.T) {
	w, _, letters := outsideWorld(t)
	e := manager.Outside{ID: "1", App: "a", Kind: "email", Text: "x"}
	letters.err = errors.New("away")
	if err := w.executeOnce(t.Context(), e); err == nil {
		t.Fatal("it was sent")
	}

	letters.err = nil
	e.Again = true

	for range 2 {
		if err := w.executeOnce(t.Context(), e); err != nil {
			t.Fatal(err)
		}
		w.close(t)
		w.open(t)
	}

	if len(letters.sent) != 1 {
		t.Errorf("sent %d times", len(letters.sent))
	}
}

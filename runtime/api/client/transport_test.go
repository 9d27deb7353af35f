package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

func TestWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		suspended := time.Now().Add(time.Hour)
		err := pingUntilUnresponsive(t.Context(), api.DefaultTimeout, func(ctx context.Context) {
			if !time.Now().Before(suspended) {
				<-ctx.Done()
			}
		})

		late := time.Since(suspended)
		if !errors.Is(err, api.ErrUnresponsive) || late < time.Second || late > api.DefaultTimeout {
			t.Errorf("%v after %s", err, late)
		}
	})
}

func TestProgramThatDoesNotReact(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path) // the system accepts connections for it
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	c := &Client{Transport: Socket(path)}
	if _, err := c.Status(api.WithTimeout(t.Context(), pingInterval)); !errors.Is(err, api.ErrUnresponsive) {
		t.Errorf("the call ends with %v", err)
	}

	if err := Ping(api.WithTimeout(t.Context(), pingInterval), path); !errors.Is(err, api.ErrUnresponsive) {
		t.Errorf("the ping ends with %v", err)
	}
}

// A program of 8edc737 that manages a deployment can be asked for what it has, and ended.
func TestReleasedServer(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}

			line, _ := bufio.NewReader(conn).ReadString('\n')
			answer := `{"end":true,"error":"read the question: invalid character"}` + "\n"
			if strings.Contains(line, `"do":"logs","with":{"path":"/vm"`) {
				answer = `{"part":{"text":"hello"}}` + "\n" + `{"end":true}` + "\n"
			}

			_, _ = conn.Write([]byte(answer))
			_ = conn.Close()
		}
	}()

	c := &Client{Transport: Socket(path)}
	got, err := List(t.Context(), c, api.GetLogs, api.LogQuery{Path: "/vm"})
	if err != nil || len(got) != 1 || got[0] != (api.LogLine{Text: "hello"}) {
		t.Errorf("logs: %v, %v", got, err)
	}

	if _, err := List(t.Context(), c, api.PostApply, api.ApplyRequest{}); !errors.Is(err, api.ErrOldManager) {
		t.Errorf("apply: %v", err)
	}
}

func TestResponseThatIsCutOff(t *testing.T) {
	body := io.MultiReader(strings.NewReader("1\n2"), iotest.ErrReader(io.ErrUnexpectedEOF))
	count := 0
	err := readValues(body, func(json.RawMessage) error {
		count++
		return nil
	})

	if !errors.Is(err, api.ErrEnded) || count != 1 {
		t.Errorf("%d values, %v", count, err)
	}
}

// Package redis makes the Redis servers of a machine write their data to the disk.
//
// Valkey and KeyDB have the same commands. It needs no client program, because an image may have none.
package redis

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
)

const (
	saveTimeout = 10 * time.Minute
	pollPause   = 50 * time.Millisecond
)

// server is what the system reveals about the process of a server.
type server struct {
	name, title       string
	dir               string // its working folder, which the setting dir changes; "" if it is not known
	hasAppendOnlyFile bool   // the server has an append-only file open
	// checkRoom returns an error unless the server can write a file of the given size.
	checkRoom func(dir string, bytes uint64) error
}

// Flush makes each server save its data, and returns when its files have what it had in memory at the time of the call.
// commands returns the commands that may have started a server, as far as they are known.
func Flush(ctx context.Context, commands func() ([]Command, error)) (r execwire.FlushReport, _ error) {
	ctx, cancel := context.WithTimeoutCause(ctx, saveTimeout, i18n.Errorf("it has not finished in 10 minutes"))
	defer cancel()

	all, err := findServers()
	for _, s := range all {
		result := execwire.Flushed{Program: s.name}
		if !s.hasAppendOnlyFile {
			known, unknown := commands()
			switch err := s.flush(ctx, readSettings(known, readText)); {
			case errors.Is(err, errVolatile):
				result.Volatile = true
			case errors.Is(err, errNoLogin):
				result.Failure = i18n.FromError(cmp.Or(unknown, err))
			case err != nil:
				result.Failure = i18n.FromError(cmp.Or(context.Cause(ctx), err))
			}
		}

		result.Dir, result.Dedicated = s.dir, isDedicated(s.dir)
		r.Servers = append(r.Servers, result)
	}

	return r, err
}

// isDedicated reports whether a folder contains nothing but the data files of Redis.
func isDedicated(dir string) bool {
	files, err := os.ReadDir(dir)
	return err == nil && !slices.ContainsFunc(files, func(f os.DirEntry) bool {
		return f.Name() != "appendonlydir" && filepath.Ext(f.Name()) != ".rdb" && filepath.Ext(f.Name()) != ".aof"
	})
}

// titleAddress matches the default of proc-title-template in redis.conf: "{title} {listen-addr} {server-mode}".
var titleAddress = regexp.MustCompile(`^[^\s\x00]+ (?:unixsocket:([^\s\x00]+)|-?(\S+):(\d+))`)

// address returns where the server listens. port is the port in its settings, or "".
func (s *server) address(port string) (network, address string) {
	switch m := titleAddress.FindStringSubmatch(s.title); {
	case m == nil:
		return "tcp", "127.0.0.1:" + cmp.Or(port, "6379")
	case filepath.IsAbs(m[1]):
		return "unix", m[1]
	case m[1] != "":
		return "unix", filepath.Join(s.dir, m[1])
	default: // an empty or unspecified host is the local system
		return "tcp", net.JoinHostPort(strings.TrimSuffix(m[2], "*"), m[3])
	}
}

var (
	errVolatile = i18n.Errorf("it is set to save nothing")
	errNoLogin  = i18n.Errorf("no password in its command, variables or files allows INFO and BGSAVE; " +
		"set its variable REDISCLI_AUTH")
)

// flush connects to the server and makes it save its data.
func (s *server) flush(ctx context.Context, presumed settings) error {
	network, address := s.address(presumed.port)
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	return s.saveWithLogin(newClient(conn).call, presumed)
}

// saveWithLogin tries to save without a password, then with each login. It reports no reply to AUTH, because the reply
// may quote a password.
func (s *server) saveWithLogin(call commandFunc, presumed settings) error {
	if err := s.save(call, presumed); !isDenied(err) {
		return err
	}

	for _, login := range presumed.logins {
		if _, err := call(append([]string{"AUTH"}, login...)...); err != nil {
			if _, refused := errors.AsType[errorReply](err); !refused {
				return err
			}
		} else if err := s.save(call, presumed); !isDenied(err) {
			return err
		}
	}

	return errNoLogin
}

// save saves the data with BGSAVE, during which the server continues to serve (redis.io/commands/bgsave).
func (s *server) save(call commandFunc, presumed settings) error {
	state, err := call.awaitIdle() // a save that has begun earlier lacks the latest changes
	if err != nil {
		return err
	}

	if dir, known := call.getConfig("dir"); known {
		s.dir = dir
	}

	switch points, known := call.getConfig("save"); {
	case state["aof_enabled"] == "1", state["loading"] == "1":
		return nil
	case known && points == "", !known && presumed.volatile: // each later start would load this dump, however old it is
		return errVolatile
	case state["rdb_changes_since_last_save"] == "0":
		return nil
	}

	// After a failed save, the server refuses all writes (stop-writes-on-bgsave-error in redis.conf).
	size, _ := strconv.ParseUint(state["used_memory"], 10, 64)
	if err := s.checkRoom(s.dir, size); err != nil {
		return err
	}

	for range 3 { // the server refuses if it has just begun its own save
		_, err = call("BGSAVE")
		switch state, unknown := call.awaitIdle(); {
		case unknown != nil:
			return unknown
		case state["rdb_last_bgsave_status"] != "ok":
			return i18n.Errorf("BGSAVE has failed; roboconf logs shows why")
		case err == nil:
			return nil
		}
	}

	return err
}

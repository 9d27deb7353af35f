package redis

import (
	"bufio"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

func TestPasswordsAreFound(t *testing.T) {
	files := map[string]string{
		"/etc/redis.conf": "# requirepass wrong\ninclude /etc/redis.conf\ninclude more.conf\n",
		"/data/more.conf": "port 7000\nrequirepass \"a \\x62\"\n", "/run/secrets/r": "secret\n",
		"/users.acl": "user default off\nuser me on >mine +@all\n",
	}

	for want, c := range map[string]Command{
		`p "$x`:   {Args: []string{"redis-server", "--requirepass", `p "$x`}},
		"shell":   {Args: []string{"sh", "-c", `redis-server --requirepass "${P:?}"`}, Env: []string{"P=shell"}},
		"bitnami": {Env: []string{"REDIS_PASSWORD=bitnami"}},
		"stack":   {Env: []string{"REDIS_ARGS=--requirepass stack"}},
		"a b":     {Args: []string{"/etc/redis.conf"}, Dir: "/data"},
		"secret":  {Args: []string{"sh", "-c", `redis-server --requirepass "$(cat /run/secrets/r)"`}},
		"me|mine": {Args: []string{"--aclfile", "/users.acl"}},
	} {
		var got []string
		for _, login := range readSettings([]Command{c}, func(file string) string { return files[file] }).logins {
			got = append(got, strings.Join(login, "|"))
		}

		if !slices.Contains(got, want) || slices.Contains(got, "wrong") {
			t.Errorf("want %q among %q", want, got)
		}
	}
}

func TestAddress(t *testing.T) {
	for title, want := range map[string]string{
		"redis-server *:6380\x00\x00": ":6380", "valkey-server ::1:1 [cluster]": "[::1]:1",
		"redis-server unixsocket:/r.sock\x00": "/r.sock", "redis-server\x00/redis.conf": "127.0.0.1:7000",
	} {
		if _, got := (&server{title: title}).address("7000"); got != want {
			t.Errorf("%q: %q", title, got)
		}
	}
}

// fake is a server whose saves last for some calls of INFO.
type fake struct {
	password, points, status string
	full                     bool
	busy, saves              int
}

func (f *fake) call(command ...string) ([]string, error) {
	switch {
	case command[0] == "AUTH" && command[1] == f.password:
		f.password = ""
	case f.password != "":
		return nil, errorReply("NOAUTH Authentication required.")
	case command[0] == "CONFIG":
		return []string{command[2], f.points}, nil
	case command[0] == "INFO":
		f.busy = max(0, f.busy-1)
		const info = "rdb_bgsave_in_progress:%d\r\nrdb_last_bgsave_status:%s\r\n"
		return []string{fmt.Sprintf(info, min(f.busy, 1), f.status)}, nil
	case f.busy > 0:
		return nil, errorReply("ERR")
	default:
		f.busy = 3
		f.saves++
	}

	return nil, nil
}

func TestSuccessNeedsANewDump(t *testing.T) {
	for name, c := range map[string]struct {
		fake
		want int
		good bool
	}{
		"an earlier save runs": {fake{points: "1 1", status: "ok", busy: 5}, 1, true},
		"password":             {fake{points: "1 1", status: "ok", password: "b"}, 1, true},
		"unknown password":     {fake{points: "1 1", status: "ok", password: "c"}, 0, false},
		"failure":              {fake{points: "1 1", status: "err"}, 1, false},
		"full disk":            {fake{points: "1 1", status: "ok", full: true}, 0, false},
		"cache":                {fake{status: "ok"}, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := server{checkRoom: func(string, uint64) error {
				if c.full {
					return errors.New("full")
				}
				return nil
			}}

			err := s.saveWithLogin(c.call, settings{logins: [][]string{{"a"}, {"b"}}})
			if (err == nil) != c.good || c.saves != c.want || c.busy > 0 {
				t.Errorf("%s: %+v, %v", name, c.fake, err)
			}
		})
	}
}

func FuzzParsers(f *testing.F) {
	f.Add("*2\r\n$4\r\nsave\r\n$0\r\n\r\n")
	f.Add(`sh -c 'redis-server ./a --requirepass "${A:-b}" --user a >b'`)

	f.Fuzz(func(t *testing.T, text string) {
		_, _ = readReply(bufio.NewReader(strings.NewReader(text)), true)
		read := func(string) string { return text }
		for _, login := range readSettings([]Command{{Args: []string{text}}}, read).logins {
			if len(login) > 2 || login[len(login)-1] == "" {
				t.Errorf("AUTH %q", login)
			}
		}
	})
}

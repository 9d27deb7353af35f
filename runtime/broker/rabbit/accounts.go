//go:build unix

package rabbit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// Accounts manages the users of a Server. Its methods may be called from any goroutine.
//
// They evaluate an Erlang expression inside the server with erl_call, a small program of Erlang, which takes 5 to 10
// ms. If it is missing, rabbitmqctl is used, which takes 0.8 s. The management plugin would answer in 15 ms, but
// needs 25 MiB and delays each stop by 5 s.
type Accounts struct{ s *Server }

// Accounts returns access to the users of the server.
func (s *Server) Accounts() Accounts { return Accounts{s} }

// Ensure creates or changes a user with a password and permissions in the only virtual host. A user with an empty
// password can log in only with a certificate.
func (a Accounts) Ensure(ctx context.Context, u Account) error {
	if u.Name == "" {
		return errors.New("create a RabbitMQ user: the name is missing")
	}

	expr := fmt.Sprintf(`U = %s, P = %s, Me = <<"roboconf">>,
ok = case catch rabbit_auth_backend_internal:change_password(U, P, Me) of
  ok -> ok;
  _ -> rabbit_auth_backend_internal:add_user(U, P, Me)
end,
ok = rabbit_auth_backend_internal:set_permissions(U, <<"/">>, %s, %s, %s, Me), %sdone.`,
		erlangBinary(u.Name), erlangBinary(u.Password), erlangBinary(anchorPattern(u.Configure)),
		erlangBinary(anchorPattern(u.Write)), erlangBinary(anchorPattern(u.Read)), topicPermissionExpr(u))

	if err := a.s.eval(ctx, expr); err != nil {
		return fmt.Errorf("create the RabbitMQ user %s: %w", u.Name, err)
	}

	return nil
}

// topicPermissionExpr returns the Erlang expression that limits the routing keys that a user may bind. Published
// messages are checked by their receivers.
func topicPermissionExpr(u Account) string {
	if u.Topic == "" {
		return ""
	}
	return fmt.Sprintf(`ok = rabbit_auth_backend_internal:set_topic_permissions(U, <<"/">>, %s, <<".*">>, %s, Me), `,
		erlangBinary(u.Topic), erlangBinary(anchorPattern(u.Keys)))
}

// Remove deletes a user and closes its connections. It succeeds if the user does not exist.
func (a Accounts) Remove(ctx context.Context, name string) error {
	expr := fmt.Sprintf(`case catch rabbit_auth_backend_internal:delete_user(%s, <<"roboconf">>) of
  ok -> done;
  {error, {no_such_user, _}} -> done;
  {'EXIT', {{no_such_user, _}, _}} -> done;
  Other -> Other
end.`, erlangBinary(name))

	if err := a.s.eval(ctx, expr); err != nil {
		return fmt.Errorf("delete the RabbitMQ user %s: %w", name, err)
	}

	return nil
}

// LimitMemory changes Options.MemoryLimit while the server runs. Publishers are blocked while the process is larger.
func (s *Server) LimitMemory(ctx context.Context, bytes int64) error {
	expr := fmt.Sprintf("case vm_memory_monitor:set_vm_memory_high_watermark({absolute, %d}) of {error, Why} -> Why; _ -> done end.",
		bytes)
	if err := s.eval(ctx, expr); err != nil {
		return fmt.Errorf("limit the memory of RabbitMQ to %d bytes: %w", bytes, err)
	}
	return nil
}

// anchorPattern anchors an expression, because RabbitMQ would also match a part of a name. An empty expression becomes
// one that matches only the empty name, which does not exist.
func anchorPattern(expr string) string {
	if expr == "" {
		return "^$"
	}
	return "^(?:" + expr + ")$"
}

// erlangBinary encodes a text as an Erlang binary. It uses numbers, so that no character has a special meaning.
func erlangBinary(text string) string {
	var b strings.Builder
	b.WriteString("<<")
	for i := range len(text) {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(strconv.Itoa(int(text[i])))
	}

	b.WriteString(">>")
	return b.String()
}

// maxNames limits the number of node names for erl_call, because the server never forgets a name.
const maxNames = 1000

// eval evaluates an Erlang expression inside the server. Its result must be the atom done. The expression is sent
// through a pipe, so that passwords do not appear in the process list.
func (s *Server) eval(ctx context.Context, expr string) error {
	select {
	case <-s.done:
		return errors.New("the server is not running")
	default:
	}

	var cmd *exec.Cmd
	if program, err := findErlang("erl_call"); err == nil {
		// Each caller needs a unique node name. The automatic names (-r) are equal within a second, and the server
		// refuses duplicates.
		s.mu.Lock()
		s.evalCount++
		name := fmt.Sprintf("roboconf-%d-%d", os.Getpid(), s.evalCount%maxNames)
		s.mu.Unlock()
		cmd = exec.CommandContext(ctx, program, "-h", name, "-e", "-address",
			net.JoinHostPort("127.0.0.1", strconv.Itoa(s.home.state.DistPort)))
	} else {
		cmd = exec.CommandContext(ctx,
			filepath.Join(filepath.Dir(s.opt.Program), "rabbitmqctl"), "-q", "-n", nodeName, "eval")
	}

	cmd.Env = s.home.env()
	cmd.Dir = s.home.dir
	cmd.Stdin = strings.NewReader(expr + "\n")
	var out, errs bytes.Buffer
	cmd.Stdout = &out
	cmd.Stderr = &errs

	err := cmd.Run()
	answer := strings.TrimSpace(out.String())
	switch {
	case err == nil && (answer == "{ok, done}" || answer == "done"):
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("%w: %s %s", err, answer, strings.TrimSpace(errs.String()))
	}

	return fmt.Errorf("unexpected answer %s", answer)
}

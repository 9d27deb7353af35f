//go:build !unix

package rabbit

import (
	"context"
	"errors"
	"log/slog"
)

// errUnsupportedSystem is returned by all functions on this system, which lacks the required process control.
var errUnsupportedSystem = errors.New("start RabbitMQ: a private process is supported only on Linux and macOS; " +
	"use the embedded broker, or the address of a running broker")

// Server cannot be started on this system.
type Server struct{}

// Start returns an error.
func Start(context.Context, Options) (*Server, error) { return nil, errUnsupportedSystem }

// End does nothing.
func End(context.Context, string, *slog.Logger) error { return nil }

// Find returns an error.
func Find() (string, error) { return "", errUnsupportedSystem }

// Endpoint returns an empty value.
func (*Server) Endpoint() Endpoint { return Endpoint{} }

// Pid returns 0.
func (*Server) Pid() int { return 0 }

// Done returns nil.
func (*Server) Done() <-chan struct{} { return nil }

// Err returns why there is no server.
func (*Server) Err() error { return errUnsupportedSystem }

// Stop does nothing.
func (*Server) Stop(context.Context) error { return nil }

// Kill does nothing.
func (*Server) Kill() {}

// Crash does nothing.
func (*Server) Crash() {}

// LimitMemory returns an error.
func (*Server) LimitMemory(context.Context, int64) error { return errUnsupportedSystem }

// Accounts cannot be used on this system.
type Accounts struct{}

// Accounts returns an unusable value.
func (*Server) Accounts() Accounts { return Accounts{} }

// Ensure returns an error.
func (Accounts) Ensure(context.Context, Account) error { return errUnsupportedSystem }

// Remove returns an error.
func (Accounts) Remove(context.Context, string) error { return errUnsupportedSystem }

package targettest

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// forgetfulHandler is a handler that passes each call to a new handler of the fixture.
type forgetfulHandler struct{ b *bench }

func (f *forgetfulHandler) Describe() target.Description { return f.b.New(f.b.T).Describe() }

func (f *forgetfulHandler) Check(properties map[string]string) []target.Finding {
	return f.b.New(f.b.T).Check(properties)
}

func (f *forgetfulHandler) Probe(ctx context.Context, properties map[string]string) error {
	return f.b.New(f.b.T).Probe(ctx, properties)
}

func (f *forgetfulHandler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	return f.b.New(f.b.T).Create(ctx, s)
}

func (f *forgetfulHandler) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	return f.b.New(f.b.T).Observe(ctx, s)
}

func (f *forgetfulHandler) Advance(
	ctx context.Context, s target.Spec, seen target.Machine,
) (bool, time.Duration, error) {
	return f.b.New(f.b.T).Advance(ctx, s, seen)
}

func (f *forgetfulHandler) Destroy(ctx context.Context, s target.Spec) error {
	return f.b.New(f.b.T).Destroy(ctx, s)
}

func (f *forgetfulHandler) List(
	ctx context.Context, properties map[string]string, domain string,
) ([]target.Machine, error) {
	return f.b.New(f.b.T).List(ctx, properties, domain)
}

package deployment

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

func (f Record) withReceiver(do func(platform.ImageReceiver) error) error {
	provider := f.openProvider(nil)
	defer provider.Close()

	if receiver, ok := provider.(platform.ImageReceiver); ok && target.OnOneServer(f.Target) {
		return do(receiver)
	}

	return api.ErrBadRequest.Errorf("only an environment on one server receives images")
}

// OfferImage says what the server lacks of an image.
func (f Record) OfferImage(ctx context.Context, q api.ImageOffer) (need api.ImageNeed, err error) {
	err = f.withReceiver(func(r platform.ImageReceiver) (err error) {
		need, err = r.OfferImage(ctx, q)
		return err
	})
	return need, err
}

// ReceiveImage stores an image on the server, and removes those that no release has any more.
func (f Record) ReceiveImage(ctx context.Context, q api.ImageContent) error {
	var kept []string
	for _, a := range f.Applications() {
		f.Application = a

		dirs, err := f.Releases().Dirs()
		if err != nil {
			return err
		}

		for _, dir := range dirs {
			lock, _ := readLock(filepath.Dir(f.Dir), dir, f.Environment) // there is no way back to a damaged release
			for _, c := range lock.Components {
				kept = append(kept, c.Properties[model.DockerImageID])
			}
		}
	}

	return f.withReceiver(func(r platform.ImageReceiver) error { return r.ReceiveImage(ctx, q, kept) })
}

// RemoveImages removes the images that were sent, once the deployment has ended with all its applications.
func (f Record) RemoveImages(ctx context.Context) error {
	if _, err := f.OnHost().read(f.Dir); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return f.withReceiver(func(r platform.ImageReceiver) error { return r.RemoveImages(ctx) })
}

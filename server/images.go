package server

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// addImageRoutes adds the routes through which a single-server environment receives its images.
func addImageRoutes(r router, find func(context.Context) (deployment.Handle, error)) {
	addReply(r, api.PostImageOffer, func(ctx context.Context, q api.ImageOffer) (api.ImageNeed, error) {
		f, err := find(ctx)
		if err != nil {
			return api.ImageNeed{}, err
		}
		return f.OfferImage(ctx, q)
	})

	addAction(r, api.PostImage, func(ctx context.Context, q api.ImageContent) error {
		f, err := find(ctx)
		if err != nil {
			return err
		}
		return f.ReceiveImage(ctx, q)
	})
}

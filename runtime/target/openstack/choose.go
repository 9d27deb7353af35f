package openstack

import (
	"context"
	"net/url"
	"regexp"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/flavors"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servergroups"
	"github.com/gophercloud/gophercloud/v2/openstack/image/v2/images"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// serverSource is what a server is created from.
type serverSource struct {
	image       images.Image
	flavor      flavors.Flavor
	serverGroup string // an id
}

// resolveSource looks up the image, the flavor and the server group that the properties name.
func (p *project) resolveSource(ctx context.Context, s settings) (source serverSource, err error) {
	c, err := p.computeClient()
	if err != nil {
		return source, err
	}

	source.flavor, err = p.findFlavor(ctx, s.flavor)
	if err != nil {
		return source, err
	}

	if s.serverGroup != "" {
		all, err := listAll(ctx, servergroups.List(c, nil), servergroups.ExtractServerGroups)
		if err != nil {
			return source, err
		}

		g, err := findByIDOrName(all, keyServerGroup, s.serverGroup,
			func(g servergroups.ServerGroup) (id, name string) { return g.ID, g.Name })
		source.serverGroup = g.ID
		if err != nil {
			return source, err
		}
	}

	source.image, err = p.findImage(ctx, s.image)
	return source, err
}

// listImages returns the images that Glance lists, with the latest first. Hidden images and community images are not
// included.
func (p *project) listImages(ctx context.Context) ([]images.Image, error) {
	c, err := p.serviceClient("image", openstack.NewImageV2)
	if err != nil {
		return nil, err
	}
	// A page has 25 images unless more are asked for.
	return listAll(ctx, images.List(c, images.ListOpts{Status: images.ImageStatusActive, Limit: 1000}),
		images.ExtractImages)
}

var uuidPattern = regexp.MustCompile(`(?i)^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// findImage finds an image by its id or its name. Community images are only found by id, because anybody can publish
// one under any name.
func (p *project) findImage(ctx context.Context, want string) (images.Image, error) {
	c, err := p.serviceClient("image", openstack.NewImageV2)
	if err != nil {
		return images.Image{}, err
	}

	if uuidPattern.MatchString(want) {
		found, err := images.Get(ctx, c, strings.ToLower(want)).Extract()
		switch {
		case ignoreNotFound(err) != nil:
			return images.Image{}, err
		case err != nil: // it may be a name
		case found.Status != images.ImageStatusActive:
			return *found, invalidTargetError(i18n.Textf("the image %s is %s",
				found.Name, found.Status), "correct "+keyImage)
		default:
			return *found, nil
		}
	}

	all, err := p.listImages(ctx)
	if err != nil {
		return images.Image{}, err
	}

	found, err := findByIDOrName(all, keyImage, want, func(i images.Image) (id, name string) { return i.ID, i.Name })
	if err != nil && !uuidPattern.MatchString(want) {
		absent := notFoundError(keyImage, i18n.Raw(want))
		absent.Fix = i18n.Textf("%s (a hidden image or one of the community needs its id)", absent.Fix)
		return found, absent
	}

	return found, err
}

func (p *project) listFlavors(ctx context.Context) ([]flavors.Flavor, error) {
	c, err := p.computeClient()
	if err != nil {
		return nil, err
	}
	return listAll(ctx, flavors.ListDetail(c, nil), flavors.ExtractFlavors)
}

func (p *project) findFlavor(ctx context.Context, want string) (flavors.Flavor, error) {
	all, err := p.listFlavors(ctx)
	if err != nil {
		return flavors.Flavor{}, err
	}
	return p.findFlavorIn(ctx, all, want)
}

// findFlavorIn finds a flavor in the list of the project, or else asks for it by its id.
func (p *project) findFlavorIn(ctx context.Context, all []flavors.Flavor, want string) (flavors.Flavor, error) {
	found, absent := findByIDOrName(all, keyFlavor, want,
		func(f flavors.Flavor) (id, name string) { return f.ID, f.Name })
	c, err := p.computeClient()
	if absent == nil || err != nil {
		return found, err
	}

	if unlisted, err := flavors.Get(ctx, c, url.PathEscape(want)).Extract(); err == nil && unlisted != nil {
		return *unlisted, nil
	}

	return found, absent
}

// findByIDOrName returns the first element whose id is want, or else whose name is want. Letter case only matters if
// several elements have the name. key is the property to name in an error.
func findByIDOrName[T any](all []T, key, want string, idAndName func(T) (id, name string)) (T, error) {
	for _, matches := range []func(id, name string) bool{
		func(id, _ string) bool { return id == want },
		func(_, name string) bool { return name == want },
		func(id, name string) bool { return strings.EqualFold(name, want) || strings.EqualFold(id, want) },
	} {
		for _, one := range all {
			if matches(idAndName(one)) {
				return one, nil
			}
		}
	}

	var none T
	return none, notFoundError(key, i18n.Raw(want))
}

// notFoundError returns the error for a property that names something that does not exist.
func notFoundError(key string, what i18n.Text) *target.Error {
	return &target.Error{
		Class: target.NotFound,
		Err:   i18n.Errorf("the project has no %s", what),
		Fix:   i18n.Textf("correct the property %s", key),
	}
}

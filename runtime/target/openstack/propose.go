package openstack

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/flavors"
	"github.com/gophercloud/gophercloud/v2/openstack/image/v2/images"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/target"
)

const usualBootVolume = 20 // in GB, for a flavor whose disk cannot hold the image

// Propose derives a target from the user's OpenStack login: account, region, flavor, image and network.
func (h *Handler) Propose(ctx context.Context, answers target.Answers) (target.Proposal, error) {
	p := proposer{handler: h, answers: answers}
	ctx = withRetries(ctx)

	var err error
	for _, step := range []func(context.Context) error{p.askAccount, p.askRegion, p.askFlavorAndImage, p.askNetwork} {
		if err = step(ctx); err != nil || slices.ContainsFunc(p.Questions, isUnanswered) {
			break
		}
	}

	return p.Proposal, classifyError(opProject, "", err)
}

func isUnanswered(q target.Question) bool { return q.Value == "" && !q.Optional }

// proposer builds a proposal, one question after another.
type proposer struct {
	target.Proposal
	handler *Handler
	answers target.Answers
	project *project
}

// addQuestion adds a question, and returns the user's answer, or else the default.
func (p *proposer) addQuestion(topic target.Topic, usual string, choices []target.Choice) string {
	value := cmp.Or(p.answers[topic], usual)
	p.Questions = append(p.Questions, target.Question{Topic: topic, Value: value, Choices: choices})
	return value
}

func (p *proposer) addSetting(key, value, comment string) {
	p.Settings = append(p.Settings, target.Setting{Key: key, Value: value, Comment: comment})
}

// login logs in with the settings so far, as a manager will.
func (p *proposer) login(ctx context.Context) (err error) {
	written := map[string]string{}
	for _, s := range p.Settings {
		written[s.Key] = s.Value
	}

	s, _ := p.handler.readSettings(written) // only the account is needed
	p.project, err = p.handler.openProject(ctx, s.account)
	return err
}

// askAccount chooses the login in the same order as the openstack command: a named cloud, then the variables of an
// openrc file.
func (p *proposer) askAccount(ctx context.Context) error {
	name := cmp.Or(p.answers[target.TopicProfile], os.Getenv("OS_CLOUD"))
	if name == "" && os.Getenv("OS_AUTH_URL") != "" {
		var err error
		p.Settings, err = openrcSettings()
		if err != nil {
			return err
		}
		return p.login(ctx)
	}

	names, err := cloudNames()
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return &target.Error{Class: target.Credentials, Err: i18n.Errorf("there is no login"), Fix: loginAdvice}
	}

	var choices []target.Choice
	for _, one := range names {
		choices = append(choices, target.Choice{Value: one})
	}

	p.addSetting(keyCloud, p.addQuestion(target.TopicProfile, cmp.Or(name, names[0]), choices), "")
	return p.login(ctx)
}

// askRegion adds the question and the setting for the region, unless the cloud has no regions and the user has named
// none. It logs in again if the user chooses another region than the current one, and fails for an unknown region.
func (p *proposer) askRegion(ctx context.Context) error {
	var choices []target.Choice
	for _, name := range p.project.regions {
		choices = append(choices, target.Choice{Value: name})
	}

	usual := cmp.Or(os.Getenv("OS_REGION_NAME"), p.project.endpoint.Region)
	if usual == "" && p.answers[target.TopicRegion] == "" {
		return nil // the catalog has no regions
	}

	region := p.addQuestion(target.TopicRegion, usual, choices)
	if !slices.Contains(p.project.regions, region) {
		return &target.Error{
			Class: target.NotFound,
			Err:   i18n.Errorf("the cloud has no servers in the region %s", region),
			Fix:   i18n.Textf("choose one of %s", strings.Join(p.project.regions, ", ")),
		}
	}

	p.addSetting(keyRegion, region, "")

	if region == p.project.endpoint.Region {
		return nil
	}

	return p.login(ctx)
}

// askFlavorAndImage chooses the flavor and the image.
func (p *proposer) askFlavorAndImage(ctx context.Context) error {
	sizes, err := p.project.listFlavors(ctx)
	if err != nil {
		return err
	}

	all, err := p.project.listImages(ctx)
	if err != nil {
		return err
	}

	usualImage := func(f flavors.Flavor) images.Image {
		return findDebianImage(all, p.answers.Debian(), processorOfFlavor(f), p.project.id)
	}
	slices.SortStableFunc(sizes, func(a, b flavors.Flavor) int {
		fits := func(f flavors.Flavor) bool { return f.RAM >= max(p.answers.Memory(), usualImage(f).MinRAMMegabytes) }
		return cmp.Or(compareBools(!fits(a), !fits(b)), compareBools(usualImage(a).ID == "", usualImage(b).ID == ""),
			cmp.Compare(a.RAM, b.RAM), cmp.Compare(a.VCPUs, b.VCPUs),
			compareBools(!diskFitsImage(a, usualImage(a)), !diskFitsImage(b, usualImage(b))),
			cmp.Compare(a.Disk, b.Disk))
	})

	usual := ""
	choices := []target.Choice(nil)
	for _, f := range sizes {
		detail := fmt.Sprintf("%d vCPU, %.4g GiB, %d GB", f.VCPUs, float64(f.RAM)/1024, f.Disk)
		choices = append(choices, target.Choice{Value: f.Name, Detail: detail})
		if usual == "" && f.RAM >= p.answers.Memory() {
			usual = f.Name
		}
	}

	name := p.addQuestion(target.TopicSize, usual, choices)
	if name == "" {
		return nil
	}

	size, err := p.project.findFlavorIn(ctx, sizes, name)
	if err != nil {
		return err
	}

	p.addSetting(keyFlavor, size.Name, "")
	return p.askImage(ctx, size, all, usualImage(size))
}

// askImage adds the question and the setting for the image, and offers the images with the CPU architecture of the
// flavor size. usual is the default. If the image does not fit on the disk of the flavor, it also adds a setting for a
// boot volume.
func (p *proposer) askImage(ctx context.Context, size flavors.Flavor, all []images.Image, usual images.Image) error {
	processor := processorOfFlavor(size)
	all = slices.DeleteFunc(slices.Clone(all), func(i images.Image) bool { return processorOf(i) != processor })
	slices.SortStableFunc(all, func(a, b images.Image) int {
		return cmp.Or(compareBools(a.ID != usual.ID, b.ID != usual.ID), compareBools(!isAnyDebian(a), !isAnyDebian(b)))
	})

	var choices []target.Choice
	for _, i := range all {
		choices = append(choices, target.Choice{Value: i.ID, Detail: i.Name})
	}

	name := p.addQuestion(target.TopicImage, usual.ID, choices)
	if name == "" {
		return nil
	}

	image, err := p.project.findImage(ctx, name)
	if err != nil {
		return err
	}

	p.addSetting(keyImage, image.ID, image.Name)
	s := settings{}
	if !diskFitsImage(size, image) {
		s.bootVolume = max(usualBootVolume, minDiskGB(image))
		p.addSetting(keyBootVolume, strconv.Itoa(s.bootVolume), "the flavor has no disk for the image")
	}

	return p.project.checkSizes(s, serverSource{flavor: size, image: image})
}

// diskFitsImage reports whether the disk of a flavor has room for an image.
func diskFitsImage(f flavors.Flavor, i images.Image) bool { return f.Disk >= max(1, minDiskGB(i)) }

// askNetwork chooses the external network, or a provider network in a cloud without routers.
func (p *proposer) askNetwork(ctx context.Context) error {
	all, err := p.project.listResources(ctx, collectionNetworks)
	if err != nil {
		return err
	}

	pools := externalNetworks(all)
	if _, err := p.project.listResources(ctx, collectionRouters); ignoreNotFound(err) != nil {
		return err
	} else if err != nil {
		pools = nil
	}

	slices.SortStableFunc(pools, func(a, b resource) int { return compareBools(!a.Default, !b.Default) })
	offered := pools
	if len(pools) == 0 {
		offered, _ = p.project.joinableNetworks(all)
		slices.SortStableFunc(offered, func(a, b resource) int { return compareBools(!a.Shared, !b.Shared) })
	}

	if len(offered) == 0 {
		_, err := p.project.onlyNetwork(all, true)
		return err
	}

	var choices []target.Choice
	for _, n := range offered {
		choices = append(choices, target.Choice{Value: uniqueName(all, n)})
	}

	answer := p.addQuestion(target.TopicPublicNetwork, choices[0].Value, choices)
	chosen, err := findByIDOrName(offered, keyPool, answer, resource.idAndName)
	switch {
	case err != nil:
		return &target.Error{
			Class: target.NotFound,
			Err:   i18n.Errorf("machines cannot get addresses from a network %s", answer),
			Fix:   i18n.Textf("choose one of %s", formatResources(offered)),
		}
	case len(pools) == 0:
		p.addSetting(keyNetwork, chosen.ID, chosen.Name)
	default:
		p.addSetting(keyPool, uniqueName(all, chosen), "")
	}

	return nil
}

// uniqueName returns the name of a resource, or its id if the name does not identify it.
func uniqueName(all []resource, r resource) string {
	if r.Name == "" || slices.ContainsFunc(all, func(o resource) bool { return o.Name == r.Name && o.ID != r.ID }) {
		return r.ID
	}
	return r.Name
}

var (
	debianName = regexp.MustCompile(`(?i)debian[^a-z0-9]*(?:gnu/linux *)?(\d+)`)
	// plainWords are the parts of a name that say nothing about added software.
	plainWords = regexp.MustCompile(`(?i)debian|bookworm|trixie|gnu|linux|generic|cloud|amd64|x86|arm64|aarch64|latest|[^a-z]`)
	armName    = regexp.MustCompile(`(?i)arm64|aarch64`)
)

// isDebian reports whether an image has the Debian release r, judging by its properties (Glance, "Useful image
// properties") or its name.
func isDebian(i images.Image, r debian.Release) bool {
	version, _, _ := strings.Cut(imageProperty(i, "os_version"), ".")
	return (imageProperty(i, "os_distro") == "debian" && version == r.Number()) ||
		slices.Contains(debianName.FindStringSubmatch(i.Name), r.Number()) ||
		strings.Contains(strings.ToLower(i.Name), r.Codename())
}

func isAnyDebian(i images.Image) bool {
	return slices.ContainsFunc(debian.Releases(), func(r debian.Release) bool { return isDebian(i, r) })
}

// findDebianImage returns the latest plain image of a release for a CPU architecture, or else an image of Debian 12.
// The result has no id if there is none. Only operators can make an image public. An image that another project shares
// is never chosen.
func findDebianImage(all []images.Image, r debian.Release, processor, project string) images.Image {
	public := func(i images.Image) bool { return i.Visibility == images.ImageVisibilityPublic }
	var found []images.Image
	for _, i := range all {
		if (public(i) || i.Owner == project) && isDebian(i, r) && processorOf(i) == processor {
			found = append(found, i)
		}
	}

	if len(found) == 0 && r != debian.Bookworm {
		return findDebianImage(all, debian.Bookworm, processor, project)
	} else if len(found) == 0 {
		return images.Image{}
	}

	extra := func(i images.Image) int { return len(plainWords.ReplaceAllString(i.Name, "")) }
	return slices.MinFunc(found, func(a, b images.Image) int {
		return cmp.Or(compareBools(!public(a), !public(b)),
			cmp.Compare(extra(a), extra(b)), b.CreatedAt.Compare(a.CreatedAt))
	})
}

func imageProperty(i images.Image, name string) string {
	metadata := i.Properties
	text, _ := metadata[name].(string)
	return strings.ToLower(text)
}

// processorOf returns the CPU architecture of an image, as Nova names it.
func processorOf(i images.Image) string {
	named := cmp.Or(imageProperty(i, "hw_architecture"), imageProperty(i, "architecture"))
	switch {
	case armName.MatchString(cmp.Or(named, i.Name)):
		return "aarch64"
	case named == "" || named == "amd64":
		return "x86_64"
	}

	return named
}

// processorOfFlavor returns the CPU architecture that a flavor asks for (Nova, "Extra Specs"), or that its name
// suggests.
func processorOfFlavor(f flavors.Flavor) string {
	if armName.MatchString(f.ExtraSpecs["capabilities:cpu_info:arch"]+f.ExtraSpecs["capabilities:cpu_arch"]+f.Name) ||
		f.ExtraSpecs["trait:HW_ARCH_AARCH64"] == "required" {
		return "aarch64"
	}
	return "x86_64"
}

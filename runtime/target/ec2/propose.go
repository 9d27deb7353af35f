package ec2

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Debian's own account, and the names of its images (wiki.debian.org/Cloud/AmazonEC2Image).
const (
	debianOwner  = "136693071363"
	debianPrefix = "debian-"
)

// usualFamilies are the families of sizes that are offered, in this order. Amazon has about a thousand sizes.
var usualFamilies = []string{"t3", "t3a", "t4g", "m7i-flex", "m7i", "m6i", "m7g"}

// proposer asks the questions of a proposal in order, because each one depends on the earlier answers.
type proposer struct {
	*session
	target.Proposal
	answers   target.Answers
	processor string
}

// Propose derives a target from the user's AWS account: profile, region, size, image and subnet.
func (h *Handler) Propose(ctx context.Context, answers target.Answers) (target.Proposal, error) {
	p := &proposer{
		session: &session{handler: h, op: "read the account", retryer: h.throttlingRetryer()},
		answers: answers,
	}
	if given := answers[target.TopicEndpoint]; given != "" {
		p.endpoint = withScheme(p.addQuestion(target.TopicEndpoint, given))
		p.addSetting(keyEndpoint, given, "")
	}

	for _, step := range []func(context.Context) error{p.askProfile, p.askRegion, p.askSize, p.askImage, p.askSubnet} {
		if err := step(ctx); err != nil || p.lastQuestion().Value == "" {
			return p.Proposal, p.classifyError(err)
		}
	}

	return p.Proposal, nil
}

// addQuestion adds a question, and returns the user's answer, or else fallback.
func (p *proposer) addQuestion(topic target.Topic, fallback string, choices ...target.Choice) string {
	value := cmp.Or(strings.TrimSpace(p.answers[topic]), fallback)
	p.Questions = append(p.Questions, target.Question{Topic: topic, Value: value, Choices: choices})
	return value
}

func (p *proposer) lastQuestion() target.Question { return p.Questions[len(p.Questions)-1] }

func (p *proposer) addSetting(key, value, comment string) {
	p.Settings = append(p.Settings, target.Setting{Key: key, Value: value, Comment: comment})
}

func choicesOf(values []string) (all []target.Choice) {
	for _, v := range values {
		all = append(all, target.Choice{Value: v})
	}
	return all
}

// These patterns match the sections that are profiles in the two files of the aws command. The SDK cannot list them.
var (
	configSection = regexp.MustCompile(`(?m)^\s*\[\s*(?:profile\s+([^\]\s]+)|(default))\s*\]`)
	keysSection   = regexp.MustCompile(`(?m)^\s*\[\s*([^\]\s]+)()\s*\]`)
)

// listProfiles returns the sorted names of the user's AWS profiles.
func listProfiles() (names []string) {
	read := func(file string, section *regexp.Regexp) {
		text, _ := os.ReadFile(file) // a missing file has no profiles
		for _, match := range section.FindAllStringSubmatch(string(text), -1) {
			names = append(names, match[1]+match[2])
		}
	}

	read(cmp.Or(os.Getenv("AWS_CONFIG_FILE"), config.DefaultSharedConfigFilename()), configSection)
	read(cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), config.DefaultSharedCredentialsFilename()), keysSection)
	slices.Sort(names)

	return slices.Compact(names)
}

// askProfile adds the question and the setting for the AWS profile, and logs in with that profile. It returns an error
// with advice if the profile has no valid credentials, and nil if the user has yet to choose one.
func (p *proposer) askProfile(ctx context.Context) error {
	names := listProfiles()
	fallback := "default"
	if len(names) > 0 && !slices.Contains(names, fallback) && os.Getenv("AWS_ACCESS_KEY_ID") == "" {
		fallback = "" // the user chooses the account that pays, unless there is only one
		if len(names) == 1 {
			fallback = names[0]
		}
	}

	p.profile = p.addQuestion(target.TopicProfile, cmp.Or(os.Getenv("AWS_PROFILE"), fallback), choicesOf(names)...)
	if p.profile == "" {
		return nil
	}

	p.addSetting(keyProfile, p.profile, "")
	p.forgetConfig() // the user may have logged in since the last proposal

	err := p.login(ctx)
	if err == nil {
		_, err = p.account.Credentials.Retrieve(ctx)
	}

	if err == nil {
		return nil
	}

	reason := rewordedError{i18n.Textf("there is no valid login for the profile %s", p.profile), err}
	if slices.Contains(names, p.profile) {
		reason.text = i18n.Textf("%s: %s", reason.text, err)
	}

	return &target.Error{
		Op:     i18n.Key(p.op),
		Target: Name,
		Class:  target.Credentials,
		Err:    reason,
		Fix:    loginAdvice(p.profile),
	}
}

// askRegion adds the question and the setting for the region, whose default is the region of the profile, and logs in
// again for the chosen region. If the account may not list regions, it accepts any answer.
func (p *proposer) askRegion(ctx context.Context) error {
	home := p.account.Region
	out, err := p.api.DescribeRegions(ctx, &ec2.DescribeRegionsInput{}, func(o *ec2.Options) {
		o.Region = cmp.Or(home, p.answers[target.TopicRegion], "us-east-1")
	})
	var names []string
	if err == nil {
		for _, r := range out.Regions {
			names = append(names, aws.ToString(r.RegionName))
		}
	}

	slices.Sort(names)
	p.region = p.addQuestion(target.TopicRegion, home, choicesOf(names)...)
	switch {
	case err != nil && codeOf(err) != unauthorized:
		return err
	case p.region == "":
		return nil
	case names != nil && !slices.Contains(names, p.region):
		return i18n.Errorf("%w region %s in this account; it has %s", errMissing, p.region, strings.Join(names, ", "))
	}

	p.addSetting(keyRegion, p.region, "")
	p.forgetConfig()
	return p.login(ctx)
}

// askSize adds the question and the setting for the instance type, and stores its CPU architecture in p.processor. The
// default is the first type of usualFamilies with enough memory.
func (p *proposer) askSize(ctx context.Context) error {
	var patterns []string
	for _, family := range usualFamilies {
		patterns = append(patterns, family+".*")
	}

	filters := []types.Filter{newFilter("instance-type", patterns...)}
	usual, err := p.listSizes(ctx, &ec2.DescribeInstanceTypesInput{Filters: filters})

	rank := func(s size) int {
		family, _, _ := strings.Cut(s.name, ".")
		return slices.Index(usualFamilies, family)
	}

	slices.SortFunc(usual, func(a, b size) int {
		return cmp.Or(rank(a)-rank(b), a.mib-b.mib, strings.Compare(a.name, b.name))
	})

	var choices []target.Choice
	fallback := ""
	for _, s := range usual {
		if fallback == "" && s.mib >= p.answers.Memory() {
			fallback = s.name
		}
		choices = append(choices, target.Choice{Value: s.name, Detail: s.detail()})
	}

	p.size = p.addQuestion(target.TopicSize, fallback, choices...)
	if err != nil || p.size == "" {
		return err
	}

	chosen, err := p.describeSize(ctx)
	p.processor = chosen.processor
	p.addSetting(keySize, p.size, "")

	return err
}

func (s size) detail() string {
	text := fmt.Sprintf("%d vCPU, %g GiB", s.cores, float64(s.mib)/1024)
	if s.processor != "amd64" {
		text += ", " + s.processor
	}
	return text
}

// debianImages returns the latest official Debian images for the CPU architecture, with the newest first.
func (p *proposer) debianImages(ctx context.Context) ([]target.Choice, error) {
	const listed = 5
	prefix := debianPrefix + p.answers.Debian().Number() + "-" + p.processor + "-"
	out, err := p.api.DescribeImages(ctx, &ec2.DescribeImagesInput{
		Owners:  []string{debianOwner},
		Filters: []types.Filter{newFilter("name", prefix+"*"), newFilter("state", "available")},
	})
	if err != nil {
		return nil, err
	}

	slices.SortFunc(out.Images, func(a, b types.Image) int {
		return strings.Compare(aws.ToString(b.CreationDate), aws.ToString(a.CreationDate))
	})

	var all []target.Choice
	for _, i := range out.Images { // anybody can publish an image with such a name
		if name := aws.ToString(i.Name); aws.ToString(i.OwnerId) == debianOwner && strings.HasPrefix(name, prefix) {
			all = append(all, target.Choice{Value: aws.ToString(i.ImageId), Detail: name})
		}
	}

	return all[:min(listed, len(all))], nil
}

func firstChoice(choices []target.Choice) string {
	if len(choices) == 0 {
		return ""
	}
	return choices[0].Value
}

func (p *proposer) askImage(ctx context.Context) error {
	choices, err := p.debianImages(ctx)
	p.image = p.addQuestion(target.TopicImage, firstChoice(choices), choices...)
	if err != nil || p.image == "" {
		return err
	}

	image, err := p.describeImage(ctx)
	if err != nil {
		return err
	}

	p.addSetting(keyImage, p.image, aws.ToString(image.Name))
	return p.checkProcessor(image, p.processor)
}

// askSubnet asks only if the region has no default network, or the user has named a subnet.
func (p *proposer) askSubnet(ctx context.Context) error {
	if p.answers[target.TopicPublicNetwork] == "" {
		if _, err := p.findSubnet(ctx); !errors.Is(err, errNoDefaultNetwork) {
			return err
		}
	}

	choices, err := p.publicSubnets(ctx)
	p.subnet = p.addQuestion(target.TopicPublicNetwork, firstChoice(choices), choices...)
	if err != nil || p.subnet == "" {
		return cmp.Or(err, errNoDefaultNetwork)
	}

	p.addSetting(keySubnet, p.subnet, "")
	_, err = p.findSubnet(ctx)
	return err
}

// publicSubnets returns the subnets with a route to an internet gateway.
func (p *proposer) publicSubnets(ctx context.Context) ([]target.Choice, error) {
	tables, err := p.listRouteTables(ctx)
	if err != nil {
		return nil, err
	}

	out, err := p.api.DescribeSubnets(ctx, &ec2.DescribeSubnetsInput{})
	if err != nil {
		return nil, err
	}

	var all []target.Choice
	for _, s := range out.Subnets {
		if egressOf(s, tables) == internetEgress {
			name := cmp.Or(labelsOf(s.Tags)["Name"], *s.VpcId)
			facts := []string{name, aws.ToString(s.AvailabilityZone), aws.ToString(s.CidrBlock)}
			all = append(all, target.Choice{Value: *s.SubnetId, Detail: strings.Join(facts, ", ")})
		}
	}

	slices.SortFunc(all, func(a, b target.Choice) int { return strings.Compare(a.Detail, b.Detail) })
	return all, nil
}

package ec2

import (
	"context"
	"net/url"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Probe checks that the image, the size, the key pair and the snapshots exist, and that the account has permission to
// create a machine.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	c, err := h.openRetryingSession(ctx, "probe the account", target.Spec{Properties: properties})
	if err != nil {
		return err
	}
	return c.classifyError(c.probe(ctx))
}

// probe returns an error if the image, the size, the key pair or a new volume is unusable, or if a dry run of the
// launch fails. It creates nothing.
func (c *session) probe(ctx context.Context) error {
	image, err := c.describeImage(ctx)
	if err != nil {
		return err
	}

	size, err := c.describeSize(ctx)
	if err == nil {
		err = c.checkProcessor(image, size.processor)
	}
	if err == nil && c.keyPair != "" {
		_, err = c.api.DescribeKeyPairs(ctx, &ec2.DescribeKeyPairsInput{KeyNames: []string{c.keyPair}})
	}

	for _, v := range c.volumes {
		if err == nil && !strings.HasPrefix(v.source, "vol-") {
			err = c.checkNewVolume(ctx, v)
		}
	}

	if err != nil {
		return err
	}

	in, err := c.launchRequest(ctx, true)
	if err == nil {
		_, err = c.api.RunInstances(ctx, in)
	}

	return dryRunError(err)
}

// dryRunError returns nil for a request that would have succeeded.
func dryRunError(err error) error {
	if codeOf(err) == dryRunPassed {
		return nil
	}
	return err
}

// checkProcessor returns an error if the image is for a different CPU architecture than the size.
func (c *session) checkProcessor(image types.Image, processor string) error {
	if has := processorOf(image); (has == "amd64" || has == "arm64") && has != processor {
		return i18n.Errorf("%w: the image %s is for %s, the size %s for %s",
			errInvalid, c.image, has, c.size, processor)
	}
	return nil
}

// probeFirewall checks that the account has permission to create a security group.
func (c *session) probeFirewall(ctx context.Context, vpc string) error {
	wanted, err := c.ownGroups()
	if err == nil {
		in := c.groupRequest(vpc, wanted[0])
		in.DryRun = aws.Bool(true)
		_, err = c.api.CreateSecurityGroup(ctx, in)
	}
	return dryRunError(err)
}

// Network describes the network of the machines. A service whose endpoint is not Amazon's may be in the user's own
// network.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.readSettings(properties) // Check reports errors
	at, _ := url.Parse(s.endpoint)
	amazon := s.endpoint == "" || (at != nil && isAmazon(at))
	return target.Network{Name: "Amazon EC2 " + s.region, Closed: amazon, Far: amazon}
}

// Processor returns the CPU architecture of the configured size.
func (h *Handler) Processor(ctx context.Context, properties map[string]string) (string, error) {
	c, err := h.openRetryingSession(ctx, "ask for the processor", target.Spec{Properties: properties})
	if err != nil {
		return "", err
	}

	size, err := c.describeSize(ctx)
	return size.processor, c.classifyError(err)
}

package ec2

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/runtime/target"
)

// Probe implements target.Handler. It asks for the image, the size and the key pair, and for the right to create a machine.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	c, err := h.open(ctx, "probe the account", target.Spec{Properties: properties})
	if err == nil {
		_, err = c.api.DescribeImages(ctx, &ec2.DescribeImagesInput{ImageIds: []string{c.image}})
	}
	if err == nil {
		_, err = c.api.DescribeInstanceTypes(ctx, &ec2.DescribeInstanceTypesInput{InstanceTypes: []types.InstanceType{types.InstanceType(c.size)}})
	}
	if err == nil && c.pair != "" {
		_, err = c.api.DescribeKeyPairs(ctx, &ec2.DescribeKeyPairsInput{KeyNames: []string{c.pair}})
	}
	if err != nil {
		return c.failure(err)
	}
	in, err := c.request(ctx)
	if err == nil {
		in.DryRun = aws.Bool(true)
		_, err = c.api.RunInstances(ctx, in)
	}
	if codeOf(err) == "DryRunOperation" { // it would have succeeded
		return nil
	}
	return c.failure(err)
}

// Network implements target.Networked. A service with another address than Amazon's may be in the network of the user.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.read(properties) // Check reports errors
	at, _ := url.Parse(s.endpoint)
	amazon := at != nil && (strings.HasSuffix(at.Hostname(), ".amazonaws.com") || strings.HasSuffix(at.Hostname(), ".amazonaws.com.cn"))
	return target.Network{Name: "Amazon EC2 " + s.region, Closed: amazon, Far: amazon}
}

// Processor implements target.ArchReporter.
func (h *Handler) Processor(ctx context.Context, properties map[string]string) (string, error) {
	c, err := h.open(ctx, "ask for the processor", target.Spec{Properties: properties})
	if err != nil {
		return "", err
	}
	sizes, err := c.api.DescribeInstanceTypes(ctx, &ec2.DescribeInstanceTypesInput{InstanceTypes: []types.InstanceType{types.InstanceType(c.size)}})
	if err != nil {
		return "", c.failure(err)
	}
	for _, size := range sizes.InstanceTypes {
		if size.ProcessorInfo != nil && slices.Contains(size.ProcessorInfo.SupportedArchitectures, types.ArchitectureTypeArm64) {
			return "arm64", nil
		}
	}
	return "amd64", nil
}

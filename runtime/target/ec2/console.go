package ec2

import (
	"context"
	"encoding/base64"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/roboconf/workbench/runtime/target"
)

// Console returns the console output of an instance. Only sizes of the Nitro system report their latest output. The
// others report the output from shortly after their start (user guide, "Instance console output").
func (h *Handler) Console(ctx context.Context, s target.Spec) (string, error) {
	c, err := h.openRetryingSession(ctx, "read the console", s)
	if err != nil {
		return "", err
	}

	i, _, err := c.findInstance(ctx)
	if err != nil || i == nil {
		return "", c.classifyError(err)
	}

	in := &ec2.GetConsoleOutputInput{InstanceId: i.InstanceId, Latest: aws.Bool(true)}
	out, err := c.api.GetConsoleOutput(ctx, in)
	if codeOf(err) == "UnsupportedOperation" {
		in.Latest = nil
		out, err = c.api.GetConsoleOutput(ctx, in)
	}

	if err != nil {
		return "", c.classifyError(err)
	}

	text, err := base64.StdEncoding.DecodeString(aws.ToString(out.Output))
	return string(text), c.classifyError(err)
}

package ec2

import (
	"context"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	awsretry "github.com/aws/aws-sdk-go-v2/aws/retry"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
)

// attempts is how often a call is made at most.
const attempts = 6

func noRetries() aws.Retryer { return aws.NopRetryer{} }

func isThrottled(err error) bool { return codes[codeOf(err)].class == target.Throttled }

// backOff returns the pause after an attempt, from 1 on. All pauses together are three times the time to settle.
func (h *Handler) backOff(attempt int) time.Duration { return h.settle / 20 << attempt }

// whenThrottled returns the retryer for calls outside a convergence, which nobody else repeats.
func (h *Handler) whenThrottled() aws.Retryer {
	return awsretry.NewStandard(func(o *awsretry.StandardOptions) {
		o.MaxAttempts = attempts
		o.RateLimiter = ratelimit.None
		o.Retryables = []awsretry.IsErrorRetryable{awsretry.IsErrorRetryableFunc(func(err error) aws.Ternary {
			return aws.BoolTernary(isThrottled(err))
		})}
		o.Backoff = awsretry.BackoffDelayerFunc(func(attempt int, _ error) (time.Duration, error) {
			return h.backOff(attempt), nil
		})
	})
}

// repeat calls do until its error is not a temporary one, or the attempts are used up.
func (h *Handler) repeat(ctx context.Context, temporary func(error) bool, do func() error) error {
	for attempt := 1; ; attempt++ {
		err := do()
		if attempt == attempts || !temporary(err) {
			return err
		}

		if err := retry.Sleep(ctx, h.backOff(attempt)); err != nil {
			return err
		}
	}
}

// whileSettling repeats a change of groups that failed because another call was faster, or is not visible yet.
func (c *session) whileSettling(ctx context.Context, do func() error) error {
	races := []string{
		groupNotFound, "InvalidSecurityGroupID.NotFound", "InvalidGroup.Duplicate",
		"InvalidPermission.Duplicate", "InvalidPermission.NotFound",
	}

	err := c.h.repeat(ctx, func(err error) bool { return slices.Contains(races, codeOf(err)) }, do)
	if slices.Contains(races, codeOf(err)) {
		return short{i18n.Textf("%s: a new security group is not ready (%s)", errBusy, codeOf(err)), errBusy}
	}

	return err
}

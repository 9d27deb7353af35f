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

// maxAttempts is the maximum number of times that a call is made.
const maxAttempts = 6

func noRetries() aws.Retryer { return aws.NopRetryer{} }

func isThrottled(err error) bool { return errorKinds[codeOf(err)].class == target.Throttled }

// backOff returns the pause after an attempt. Attempts count from 1. All pauses add up to three times consistencyDelay.
func (h *Handler) backOff(attempt int) time.Duration { return h.consistencyDelay / 20 << attempt }

// throttlingRetryer returns a retryer that repeats throttled requests. It is for calls outside of target.Converge,
// which nothing else repeats.
func (h *Handler) throttlingRetryer() aws.Retryer {
	return awsretry.NewStandard(func(o *awsretry.StandardOptions) {
		o.MaxAttempts = maxAttempts
		o.RateLimiter = ratelimit.None
		o.Retryables = []awsretry.IsErrorRetryable{awsretry.IsErrorRetryableFunc(func(err error) aws.Ternary {
			return aws.BoolTernary(isThrottled(err))
		})}
		o.Backoff = awsretry.BackoffDelayerFunc(func(attempt int, _ error) (time.Duration, error) {
			return h.backOff(attempt), nil
		})
	})
}

// retryWhile calls do until its error is not temporary, or the attempts are used up.
func (h *Handler) retryWhile(ctx context.Context, temporary func(error) bool, do func() error) error {
	for attempt := 1; ; attempt++ {
		err := do()
		if attempt == maxAttempts || !temporary(err) {
			return err
		}

		if err := retry.Sleep(ctx, h.backOff(attempt)); err != nil {
			return err
		}
	}
}

// retryUntilConsistent repeats a change of security groups that failed because a concurrent call was faster, or because
// an earlier change is not visible yet.
func (c *session) retryUntilConsistent(ctx context.Context, do func() error) error {
	races := []string{
		groupNotFound, "InvalidSecurityGroupID.NotFound", "InvalidGroup.Duplicate",
		"InvalidPermission.Duplicate", "InvalidPermission.NotFound",
	}

	err := c.handler.retryWhile(ctx, func(err error) bool { return slices.Contains(races, codeOf(err)) }, do)
	if slices.Contains(races, codeOf(err)) {
		return rewordedError{i18n.Textf("%s: a new security group is not ready (%s)", errBusy, codeOf(err)), errBusy}
	}

	return err
}

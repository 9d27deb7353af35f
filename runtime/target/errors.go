package target

import (
	"context"
	"errors"
	"time"
)

// ClassOf returns the class of the Error that err wraps. Without one, it returns Timeout for an exceeded deadline, and
// otherwise Other.
func ClassOf(err error) Class {
	var e *Error
	switch {
	case errors.As(err, &e):
		return e.Class
	case errors.Is(err, context.DeadlineExceeded):
		return Timeout
	}

	return Other
}

// MayRetry reports whether the same call may succeed later (TG-114). Throttling, unavailability and timeouts are
// temporary, while wrong credentials, invalid properties and missing objects are not. For other classes, Error.Retry
// decides.
func MayRetry(err error) bool {
	var e *Error

	switch ClassOf(err) {
	case Throttled, Unavailable, Timeout:
		return true
	case Credentials, Invalid, NotFound:
		return false
	}

	return errors.As(err, &e) && e.Retry
}

// retryAfter returns how long the infrastructure asked the caller to wait, or 0 if it did not ask.
func retryAfter(err error) time.Duration {
	var e *Error
	if errors.As(err, &e) {
		return e.Wait
	}
	return 0
}

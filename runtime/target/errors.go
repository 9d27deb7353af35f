package target

import (
	"context"
	"errors"
	"time"
)

// ClassOf returns the class of an error: that of the wrapped Error, Timeout for an exceeded deadline, Other for the
// rest.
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

// MayRetry reports whether the same call may succeed later (TG-114). Throttling, unavailability and timeouts may end;
// wrong credentials, invalid properties and missing objects do not. For other classes Error.Retry decides.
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

// pause returns how long the infrastructure asked the caller to wait; 0 when it did not.
func pause(err error) time.Duration {
	var e *Error
	if errors.As(err, &e) {
		return e.Wait
	}
	return 0
}

//go:build !linux

package service

import (
	"errors"
	"os"
)

func removeFilePrefix(*os.File, int64) error { return errors.ErrUnsupported }

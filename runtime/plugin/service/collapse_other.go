//go:build !linux

package service

import (
	"errors"
	"os"
)

func collapse(*os.File, int64) error { return errors.ErrUnsupported }

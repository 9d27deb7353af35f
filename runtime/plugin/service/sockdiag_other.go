//go:build !linux

package service

import "errors"

func diagnoseConnections() ([]connection, error) { return nil, errors.ErrUnsupported }
func diagnoseListeners() ([]socket, error)       { return nil, errors.ErrUnsupported }

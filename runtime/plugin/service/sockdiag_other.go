//go:build !linux

package service

import "errors"

func queryConnections() ([]connection, error) { return nil, errors.ErrUnsupported }
func queryListeners() ([]socket, error)       { return nil, errors.ErrUnsupported }

func queryOpenSockets() ([]socket, error) { return nil, errors.ErrUnsupported }

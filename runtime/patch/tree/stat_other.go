//go:build !linux

package tree

import (
	"io/fs"
	"time"
)

func ownerOf(fs.FileInfo) owner { return owner{-1, -1} }

func changeTime(info fs.FileInfo) time.Time { return info.ModTime() }

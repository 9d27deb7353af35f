package lsp

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/editor/lsp/protocol"
)

// tempFileWriter returns a function that writes a text to a file for the client. The folder is deleted when the server
// exits.
func (s *server) tempFileWriter() func(name, text string) (protocol.URI, error) {
	return func(name, text string) (protocol.URI, error) {
		dir, err := s.tempDir()
		if err != nil {
			return "", err
		}

		path := filepath.Join(dir, filepath.Base(name))
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return "", fmt.Errorf("write a text to show: %w", err)
		}

		return protocol.FileURI(path), nil
	}
}

// tempDir returns the folder of the temporary files, and creates it on first use.
func (s *server) tempDir() (string, error) {
	s.tempOnce.Do(func() { s.tempPath, s.tempErr = os.MkdirTemp(s.Temp, "roboconf-") })
	return s.tempPath, s.tempErr
}

// removeTempDir deletes the temporary folder.
func (s *server) removeTempDir() {
	if s.tempPath == "" {
		return
	}

	if err := os.RemoveAll(s.tempPath); err != nil {
		s.Log.Warn("clean up", "folder", s.tempPath, "why", err)
	}
}

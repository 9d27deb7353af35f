package reach

import (
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/deployment"
)

// Consent returns a function that rejects a build or a push that reads outside of its project, unless the user has
// allowed that in the trust store or allowAll is set.
func Consent(dir string, allowAll bool) func([]trust.Use) error {
	return func(uses []trust.Use) error {
		store, err := TrustStore()
		if err != nil || allowAll {
			return err
		}

		folder := trust.Folder(dir)
		missing, err := store.Missing(folder, uses)
		if err != nil || len(missing) == 0 {
			return err
		}

		return i18n.Errorf("%w; allow that with roboconf up --trust, or roboconf trust add",
			&trust.Needed{Folder: folder, Uses: missing})
	}
}

// buildLockPath returns the path of the file that records the last build for a reference. A manager on another host
// receives this file together with the files of the application.
func buildLockPath(reference string) string {
	root, err := deployment.Root(os.Getenv)
	if err != nil { // without a state folder, nothing was built
		return ""
	}

	dir, name := deployment.SplitReference(reference)
	return deployment.LockPath(root, dir, name)
}

// OwnSecret reads a secret of the user.
func OwnSecret(name string) (string, error) {
	store, err := secret.Own(os.Getenv)
	if err != nil {
		return "", err
	}
	return store.Value(name)
}

// TrustStore returns the store of the folders that the user trusts.
func TrustStore() (trust.Store, error) {
	root, err := deployment.Root(os.Getenv)
	return deployment.TrustIn(root), err
}

package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/roboconf/workbench/runtime/manager"
)

// digestBytes is the length of a digest. It only has to tell apart the plans of one user.
const digestBytes = 8

// Digest returns a short text that is equal for two plans exactly when they execute the same steps.
//
// The digest covers Want.Context, the kind, path, complete operation and dependencies of each step, and the kind and
// path of each refusal. It ignores texts for users, instances that stay, and positions in files.
func (p Plan) Digest() string {
	h := sha256.New()
	fmt.Fprintf(h, "%q %t\n", p.context, p.inPlace)

	if p.order != nil {
		fmt.Fprintf(h, "%x\n", encodeOp(manager.Rollout{Order: p.order}))
	}

	for _, s := range p.Steps {
		fmt.Fprintf(h, "%d %q %v %t %x\n", s.Kind, s.Path, s.After, s.Gate, encodeOp(s.Op))
	}

	for _, r := range p.Refused {
		fmt.Fprintf(h, "refused %d %q\n", r.Kind, r.Path)
	}

	return hex.EncodeToString(h.Sum(nil)[:digestBytes])
}

// encodeOp encodes an operation in the way that the manager stores it before executing it. An operation that cannot be
// encoded therefore cannot be executed either.
func encodeOp(op manager.Op) []byte {
	if op == nil {
		return nil
	}

	data, err := manager.EncodeEventAs(manager.Do{Op: op}, manager.DigestFormat)
	if err != nil {
		return []byte(err.Error())
	}

	return data
}

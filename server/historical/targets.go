package historical

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
)

// maxTargets limits the number of targets in an archive.
const maxTargets = 100

type targetJSON struct {
	ID          string `json:"id"`
	Name        string `json:"name,omitempty"`
	Handler     string `json:"handler,omitempty"`
	Description string `json:"desc,omitempty"`
	Default     bool   `json:"default,omitempty,string"`
}

// toTargetJSON describes a target. associations are those of one application or template, and tell whether the target
// is its default.
func toTargetJSON(t manager.Target, associations []manager.Association) targetJSON {
	p := t.Properties
	isDefault := slices.Contains(associations, manager.Association{Target: t.ID})
	return targetJSON{t.ID, p["name"], p["handler"], p["description"], isDefault}
}

// replyState responds with the list that read returns from the manager's state machine.
func replyState[V any](c *call, read func(*manager.Manager) []V) error {
	list, err := managerd.Query(c.ctx(), c.manager(), read)
	if err != nil {
		return err
	}
	return replyList(c, list)
}

func (c *call) findTarget(id string) (manager.Target, error) {
	all, err := managerd.Query(c.ctx(), c.manager(), (*manager.Manager).Targets)
	for _, t := range all {
		if t.ID == id {
			return t, nil
		}
	}
	return manager.Target{}, cmp.Or(internalError.wrap(err), notFound.wrap(fmt.Errorf("%w %q", errNoTarget, id)))
}

var errNoTarget = errors.New("there is no target")

// listTargets lists all targets, or only those that are offered to the application or template in the request.
func listTargets(c *call) error {
	id := manager.TemplateID{Name: c.query.Get("name"), Version: c.query.Get("qualifier")}
	return replyState(c, func(m *manager.Manager) (list []targetJSON) {
		targets := m.Targets()
		associations := m.TemplateAssociations(id)
		switch {
		case id.Name == "":
		case id.Version == "":
			targets = m.OfferedTargets(id.Name)
			associations = m.Associations(id.Name)
		case !slices.Contains(m.Templates(), id):
			return nil
		default:
			targets = slices.DeleteFunc(targets, func(t manager.Target) bool {
				hints := m.Hints(t.ID)
				return len(hints) > 0 && !slices.Contains(hints, manager.Hint{Target: t.ID, Template: id})
			})
		}

		for _, t := range targets {
			list = append(list, toTargetJSON(t, associations))
		}

		return list
	})
}

func describeTarget(c *call) error {
	t, err := c.findTarget(c.req.PathValue("id"))
	if err != nil {
		return err
	}
	return replyJSON(c, toTargetJSON(t, nil))
}

// readTarget responds with the properties of a target. It masks the keys that are secret for any target handler, so
// that changing the handler reveals no secret (RA-44).
func readTarget(c *call) error {
	t, err := c.findTarget(c.req.PathValue("id"))
	if err != nil {
		return err
	}

	var keys []targetkeys.Key
	for _, h := range targetkeys.Handlers {
		keys = append(keys, h.Keys...)
	}

	return replyJSON(c, textJSON{mapValues(t.Text, func(key, value string) string {
		return maskSecrets(map[string]string{key: value}, keys)[key]
	})})
}

// parseTarget parses and validates the properties of a target. origin names the text in error messages.
func parseTarget(origin, text string) (manager.Target, error) {
	t, err := template.ParseTarget(origin, text)
	switch err = cmp.Or(err, properties.Parse(text).Err()); {
	case err != nil:
	case !model.IsTargetID(t.ID):
		err = fmt.Errorf("read %s: an id has up to 64 letters, digits, dots, dashes or underscores", origin)
	case deployment.IsOwnTarget(t.ID):
		err = ownTargetError(t.ID)
	}

	return manager.Target{ID: t.ID, Text: t.Text, Properties: t.Properties()}, badTarget.wrap(err)
}

func ownTargetError(id string) error {
	return fmt.Errorf("the id %s is reserved for a target that the deployment defines itself", id)
}

// saveTarget creates a target from the request body, or updates the target in the parameter target-id.
func saveTarget(c *call) error {
	text, err := c.readBody()
	if err != nil {
		return err
	}

	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	op := manager.SetTarget{Change: c.query.Get("target-id") != ""}
	if op.Change {
		op.Target, err = c.changedTarget(c.query.Get("target-id"), text)
	} else {
		op.Target, err = parseTarget("the properties", text)
	}

	if err != nil {
		return badTarget.wrap(err)
	}

	if err := c.operateGlobally("save the target "+op.ID, op); err != nil { // the id is already in use
		return notSaved.wrap(err)
	}

	return replyText(c, op.ID)
}

// changedTarget returns the existing target id with text as its new properties. Masked values in text are replaced by
// the stored secrets.
func (c *call) changedTarget(id, text string) (manager.Target, error) {
	old, err := c.findTarget(id)
	if err != nil {
		return old, err
	}

	text = mapValues(text, func(key, value string) string {
		if value == target.Masked {
			return old.Properties[key]
		}
		return value
	})

	t, err := parseTarget("the properties", withValues(text, map[string]string{"id": id}))
	if err != nil {
		return t, err
	}

	used, err := managerd.Query(c.ctx(), c.manager(), func(m *manager.Manager) bool {
		return targetUsage(m, id) != nil
	})
	if used {
		err = cmp.Or(c.checkAuthor(), c.deployment.CheckTarget(t))
	}

	return t, err
}

// uploadTargets creates all targets in an uploaded archive. If one fails, none is kept.
func uploadTargets(c *call) error {
	var archive bytes.Buffer
	if _, err := c.copyFilePart(&archive, maxBodySize); err != nil {
		return err
	}

	targets, err := readTargets(archive.Bytes())
	if err != nil {
		return err
	}

	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	var ids []string
	for _, t := range targets {
		if err := c.operateGlobally("save the target "+t.ID, manager.SetTarget{Target: t}); err != nil {
			for _, id := range ids {
				err = errors.Join(err, c.operateGlobally("delete the target "+id, manager.RemoveTarget{ID: id}))
			}
			return err
		}
		ids = append(ids, t.ID)
	}

	return replyList(c, ids) // RA-41
}

// readTargets returns the targets in a zip archive. It writes no file, so malicious entry names can do no harm.
func readTargets(content []byte) (list []manager.Target, _ error) {
	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, fmt.Errorf("open the archive: %w", err)
	}

	var texts strings.Builder // the texts of all entries, which share one size limit
	for _, f := range archive.File {
		if path.Ext(f.Name) != ".properties" || textfile.IsStray(path.Base(f.Name)) {
			continue
		}

		start := texts.Len()
		entry, err := f.Open()
		if err == nil {
			err = cmp.Or(copyAtMost(&texts, entry, maxBodySize), entry.Close())
		}

		if err != nil {
			return nil, fmt.Errorf("unpack %q: %w", f.Name, err)
		} else if len(list) == maxTargets || texts.Len() > maxBodySize {
			return nil, fmt.Errorf("the archive has more than %d targets or %d MiB of them",
				maxTargets, maxBodySize>>20)
		}

		t, err := parseTarget(f.Name, texts.String()[start:])
		if err != nil {
			return nil, err
		}

		list = append(list, t)
	}

	if list == nil {
		return nil, badTarget.errorf("the archive has no .properties file")
	}

	return list, nil
}

// deleteTarget deletes the target whose id is in the URL path. It also succeeds if the target does not exist.
func deleteTarget(c *call) error {
	switch t, err := c.findTarget(c.req.PathValue("id")); {
	case errors.Is(err, errNoTarget):
		return nil
	case err != nil:
		return err
	case deployment.IsOwnTarget(t.ID):
		return ownTargetError(t.ID)
	default:
		return c.operateGlobally("delete the target "+t.ID, manager.RemoveTarget{ID: t.ID})
	}
}

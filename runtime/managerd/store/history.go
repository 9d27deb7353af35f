package store

import (
	"encoding/binary"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
)

// Record is an entry of the history, such as an operation or a change.
type Record struct {
	At        time.Time `json:"at"`
	Kind      string    `json:"kind"` // "operation", "change", "result", "probe", "machine" ...; chosen by the writer
	App       string    `json:"app,omitempty"`
	Instance  string    `json:"instance,omitempty"`  // "" if it is not about an instance
	Operation string    `json:"operation,omitempty"` // ID of the Do that caused it, if any
	From      string    `json:"from,omitempty"`
	To        string    `json:"to,omitempty"`     // From and To are set for a change of state
	Text      i18n.Text `json:"text,omitempty"`   // description without secrets
	Failed    bool      `json:"failed,omitempty"` // the change leaves a failure, or the operation is refused
	Seq       uint64    `json:"-"`                // set by the store; newer records have higher numbers

	Action status.Action `json:"action,omitzero"` // what was requested or changed; missing in older records

	Run manager.CommandRun `json:"run,omitzero"` // for the kind "command"; missing in older records
}

// Query selects records. The zero value selects the newest ones.
type Query struct {
	App, Instance   string    // Instance includes everything below it; "" for all
	Operation, Kind string    // "" for all
	From, To        time.Time // From <= At < To; zero for no limit
	Before          uint64    // only records with a lower Seq; 0 for no limit
	After           uint64    // only records with a higher Seq
	Limit           int       // maximum number of records; 100 when zero
}

func (q Query) matches(r Record) bool {
	switch {
	case q.App != "" && q.App != r.App,
		q.Kind != "" && q.Kind != r.Kind,
		q.Operation != "" && q.Operation != r.Operation,
		q.Instance != "" && q.Instance != r.Instance && !strings.HasPrefix(r.Instance, q.Instance+"/"),
		!q.From.IsZero() && r.At.Before(q.From),
		!q.To.IsZero() && !r.At.Before(q.To):
		return false
	}

	return true
}

// addHistory adds the history records of steps, and deletes the oldest records if there are too many. count is the
// number of records before the call, and the result is the number afterwards.
func (s *Store) addHistory(tx *bbolt.Tx, steps []Step, count int) (int, error) {
	bucket := tx.Bucket(historyBucket)
	bucket.FillPercent = 1
	for _, step := range steps {
		for _, r := range step.History {
			data, err := i18n.Marshal(r)
			if err != nil {
				return count, err
			}

			seq, err := bucket.NextSequence()
			if err != nil {
				return count, err
			}

			if err := bucket.Put(encodeNumber(seq), data); err != nil {
				return count, err
			}

			count++
		}
	}

	slack := s.options.History / 20 // records are deleted in batches, not one for each new record
	if count <= s.options.History+slack {
		return count, nil
	}

	var old [][]byte
	cursor := bucket.Cursor()
	for key, _ := cursor.First(); key != nil && count-len(old) > s.options.History; key, _ = cursor.Next() {
		old = append(old, append([]byte(nil), key...))
	}

	for _, key := range old {
		if err := bucket.Delete(key); err != nil {
			return count, err
		}
	}

	return count - len(old), nil
}

// Note adds records that belong to no step, such as the result of a plan.
func (s *Store) Note(records ...Record) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	count := s.recordCount
	err := s.db.Update(func(tx *bbolt.Tx) error {
		var err error
		count, err = s.addHistory(tx, []Step{{History: records}}, count)
		return err
	})
	if err != nil {
		return i18n.Errorf("write the history: %w", err)
	}

	s.recordCount = count
	return nil
}

// History returns records, the newest first. It skips records that cannot be read.
func (s *Store) History(q Query) ([]Record, error) {
	if q.Limit <= 0 {
		q.Limit = 100
	}

	var list []Record
	err := s.db.View(func(tx *bbolt.Tx) error {
		cursor := tx.Bucket(historyBucket).Cursor()
		key, value := cursor.Last()
		if q.Before > 0 {
			if at, _ := cursor.Seek(encodeNumber(q.Before)); at != nil {
				key, value = cursor.Prev()
			} else { // Seek moved the cursor past the end
				key, value = cursor.Last()
			}
		}

		for ; key != nil && len(list) < q.Limit; key, value = cursor.Prev() {
			if binary.BigEndian.Uint64(key) <= q.After {
				break
			}

			var r Record
			if i18n.Unmarshal(value, &r) != nil {
				continue
			}

			r.Seq = binary.BigEndian.Uint64(key)

			if q.matches(r) {
				list = append(list, r)
			}
		}

		return nil
	})
	if err != nil {
		return nil, i18n.Errorf("read the history: %w", err)
	}

	return list, nil
}

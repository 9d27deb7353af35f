package price

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/target"
)

// fetchedComment matches the comment above a price that Store wrote. It repeats the price, so that a price that the
// user has changed since is recognised.
var fetchedComment = regexp.MustCompile(`^# fetched (\d{4}-\d\d-\d\d): (\S+)\s*$`)

// plainKey matches keys that need no escaping, which is true for the names of all regions and sizes of providers.
var plainKey = regexp.MustCompile(`^[\w.-]+$`)

// fetchedPrice is a price that Store wrote, and that the user has not changed.
type fetchedPrice struct {
	date  string
	lines source.Span // the comment and the price
}

// findFetchedPrices returns the fetched prices of a file, by key.
func findFetchedPrices(f *properties.File) map[string]fetchedPrice {
	all := map[string]fetchedPrice{}
	for i, l := range f.Lines {
		if l.Kind != properties.Property {
			continue
		}

		delete(all, l.Entry.Key) // the last line of a key counts

		if i == 0 {
			continue
		}

		above := f.Lines[i-1].Span
		if m := fetchedComment.FindStringSubmatch(above.Of(f.Text())); m != nil && m[2] == l.Entry.Value {
			all[l.Entry.Key] = fetchedPrice{m[1], source.Span{Start: above.Start, End: l.Span.End}}
		}
	}

	return all
}

// OtherCurrency is the error for prices that are not in the currency of their file.
type OtherCurrency struct{ File, Fetched string }

func (e OtherCurrency) Error() string {
	return fmt.Sprintf("the prices of the file are in %s, those of the provider in %s", e.File, e.Fetched)
}

// With returns a table that also has the fetched prices p, as Store would write them.
func (t Table) With(p target.Prices, now time.Time) (Table, error) {
	if len(p.Of) == 0 {
		return t, nil
	}
	if len(t.prices) > 0 && !strings.EqualFold(t.Currency, p.Currency) {
		return t, OtherCurrency{t.Currency, p.Currency}
	}

	today := now.Format(time.DateOnly)
	next := Table{Date: t.Date, Currency: t.Currency, prices: map[string]float64{}, fetchDates: map[string]string{}}
	if len(t.prices) == len(t.fetchDates) { // otherwise the table keeps the date of the user's prices
		next.Date = today
	}

	if len(t.prices) == 0 {
		next.Currency = p.Currency
	}

	maps.Copy(next.prices, t.prices)
	maps.Copy(next.fetchDates, t.fetchDates)
	for part, price := range p.Of {
		key := strings.Trim(part.Place+"."+string(part.Kind)+"."+part.Name, ".")
		if plainKey.MatchString(key) && price >= 0 && !t.HasUserPrice(part) {
			next.prices[key] = price
			next.fetchDates[key] = today
		}
	}

	return next, nil
}

// HasUserPrice reports whether the user wrote the price of a part.
func (t Table) HasUserPrice(p target.Part) bool {
	key, known := t.findKey(p)
	return known && t.fetchDates[key] == ""
}

// Store writes fetched prices into the price file of a handler, in the folder of an application. It keeps the prices
// that the user wrote, and all other lines. A new file starts with header.
func Store(dir, handler string, p target.Prices, now time.Time, header string) error {
	fsys := os.DirFS(dir)
	name := config.Path(Folder, handler)

	old, err := Read(fsys, handler)
	if err != nil || len(p.Of) == 0 {
		return err
	}

	next, err := old.With(p, now)
	if err != nil {
		return err
	}

	file := filepath.Join(dir, filepath.FromSlash(name))
	mode := fs.FileMode(0o666)
	text, form, err := textfile.Read(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		text = header + config.KeyDate + " =\n" + config.KeyCurrency + " =\n\n"
		err = os.MkdirAll(filepath.Dir(file), 0o777)
	} else if err == nil {
		file, mode, err = resolveLink(file)
	}

	if err != nil {
		return err
	}

	data, _ := form.Encode(next.updateText(text, old))
	return atomicfile.Write(file, data, mode)
}

// resolveLink returns the file that a symbolic link points to, with its permissions.
func resolveLink(link string) (file string, mode fs.FileMode, err error) {
	info, err := os.Stat(link)
	if err != nil {
		return "", 0, err
	}

	file, err = filepath.EvalSymlinks(link)
	return file, info.Mode().Perm(), err
}

// updateText takes the file content of the table old, and returns it with the changes that make it the content of t.
func (t Table) updateText(text string, old Table) string {
	if t.Date != old.Date {
		text = properties.Set(text, config.KeyDate, t.Date)
	}
	if t.Currency != old.Currency {
		text = properties.Set(text, config.KeyCurrency, t.Currency)
	}

	end := "\n"
	if strings.Contains(text, "\r\n") {
		end = "\r\n"
	}

	if !strings.HasSuffix(text, "\n") {
		text += end
	}

	for _, key := range slices.Sorted(maps.Keys(t.fetchDates)) {
		price := strconv.FormatFloat(t.prices[key], 'f', -1, 64)
		lines := fmt.Sprintf("# fetched %s: %s\n%s = %[2]s\n", t.fetchDates[key], price, key)
		at := source.Span{Start: len(text), End: len(text)}
		if before, there := findFetchedPrices(properties.Parse(text))[key]; there {
			at = before.lines
		}
		text = text[:at.Start] + strings.ReplaceAll(lines, "\n", end) + text[at.End:]
	}

	return text
}

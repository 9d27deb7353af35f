package handler

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/runtime/probe"
)

// newNagiosCheck returns a Func that sends a Livestatus query. It measures whether there is an answer, or a column of
// each row (AU-5).
func newNagiosCheck(c *probe.Check, _ *Instance) Func {
	request, columns, header := livestatusRequest(c.Query)
	return func(ctx context.Context) ([]probe.Measurement, error) {
		text, err := sendQuery(ctx, c.Source, request)
		if err != nil {
			return nil, err
		}

		rows, err := livestatusRows(text)
		if err != nil {
			return nil, err
		}

		names := columns
		if header && len(rows) > 0 {
			names = rows[0]
			rows = rows[1:]
		}

		if c.Name != measure.Answers {
			return columnValues(c.Name, names, rows)
		}

		var table strings.Builder
		for _, row := range slices.Insert(rows, 0, names) {
			if len(row) > 0 {
				table.WriteString(strings.Join(row, ";") + "\n")
			}
		}

		return singleResult(boolMeasurement(true), table.String())
	}
}

// columnValues returns the values of a column.
func columnValues(name string, names []string, rows [][]string) (all []probe.Measurement, err error) {
	at := slices.Index(names, name)
	if n, err := strconv.Atoi(name); err == nil { // columns of Stats have no name
		at = n - 1
	} else if n, err := strconv.Atoi(strings.TrimPrefix(name, "stats_")); err == nil { // as servers call them
		at = len(names) + n - 1
	}

	if (at < 0 && len(names)+len(rows) > 0) ||
		slices.ContainsFunc(rows, func(row []string) bool { return at >= len(row) }) {
		return nil, fmt.Errorf("the answer has no column %s", name)
	}

	if len(rows) == 0 {
		return []probe.Measurement{probe.NoRows()}, nil
	}

	for _, row := range rows {
		m := probe.Text("", row[at])
		m.Info = strings.Join(row, ";")
		all = append(all, m)
	}

	return all, nil
}

// livestatusRequest returns a query that asks for a status line and JSON. It also returns the columns of the query, and
// whether the first row of the answer has their names. That row has them unless the query has "Columns:" or "Stats:"
// (Checkmk, "Livestatus").
func livestatusRequest(query string) (request string, columns []string, header bool) {
	header = true
	for line := range strings.Lines(query) {
		switch name, rest, _ := strings.Cut(line, ":"); name {
		case "OutputFormat", "ResponseHeader", "ColumnHeaders", "KeepAlive", "Separators":
		case "Columns", "StatsGroupBy":
			columns = append(columns, strings.Fields(rest)...)
			header = false
		default:
			request += line
			header = header && name != "Stats"
		}
	}

	if len(columns) > 0 {
		request += "Columns: " + strings.Join(columns, " ") + "\n"
	}

	return request + "OutputFormat: json\nResponseHeader: fixed16\n", columns, header
}

// statusLine matches the first 16 bytes of an answer: its status, and the length of the rest.
var statusLine = regexp.MustCompile(`^\d{3} [ \d]{11}\n`)

// livestatusRows returns the rows of an answer.
func livestatusRows(text string) (rows [][]string, err error) {
	if !statusLine.MatchString(text) {
		return nil, fmt.Errorf("the answer has no status line of Livestatus: %s", text)
	}

	status := text[:3]
	body := strings.TrimSpace(text[16:])
	if status != "200" {
		return nil, fmt.Errorf("the server answers %s: %s", status, body)
	}

	var table [][]any
	d := json.NewDecoder(strings.NewReader(body))
	d.UseNumber()
	if err := d.Decode(&table); err != nil {
		return nil, fmt.Errorf("read the rows of the answer: %w", err)
	}

	for _, row := range table {
		rows = append(rows, formatCells(row, ","))
	}

	return rows, nil
}

// formatCells returns values as texts. Lists are written as in the default format of Livestatus.
func formatCells(values []any, separator string) []string {
	texts := make([]string, len(values))
	for i, v := range values {
		if list, ok := v.([]any); ok {
			texts[i] = strings.Join(formatCells(list, "|"), separator)
		} else if b, ok := v.(bool); ok { // Icinga 2 has true and false where the protocol has 1 and 0
			texts[i] = boolMeasurement(b).Value()
		} else if v != nil {
			texts[i] = fmt.Sprint(v)
		}
	}

	return texts
}

// sendQuery sends a text, closes the sending side, and returns the answer.
func sendQuery(ctx context.Context, address, text string) (string, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return "", withoutLocalPort(err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // ends reading and writing

	if _, err = conn.Write([]byte(text + "\n")); err == nil {
		err = conn.(*net.TCPConn).CloseWrite()
	}

	if err != nil {
		return "", withoutLocalPort(err)
	}

	return readLimited(conn)
}

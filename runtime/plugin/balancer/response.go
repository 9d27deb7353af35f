package balancer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"strconv"
	"strings"
)

// Errors of writes are ignored here, because the next flush reports them.

// writeError answers a request that has got no response from a member. It reports whether the connection can take
// another request.
func (c *httpClient) writeError(request *http.Request, status int, err error) (keep bool) {
	text := "roboconf: call " + c.pool.config.Name + ": " + err.Error() + "\n"

	return c.writeResponse(request, &http.Response{
		Status:        strconv.Itoa(status) + " " + http.StatusText(status),
		StatusCode:    status,
		Header:        http.Header{"Content-Type": {"text/plain; charset=utf-8"}, "Content-Length": {strconv.Itoa(len(text))}},
		ContentLength: int64(len(text)),
		Body:          io.NopCloser(strings.NewReader(text)),
	})
}

// writeResponse sends a response to the client as it arrives, and closes its body. It reports whether the connection
// can take another request.
func (c *httpClient) writeResponse(request *http.Request, response *http.Response) (keep bool) {
	defer response.Body.Close()

	hasBody := request.Method != http.MethodHead && response.Body != http.NoBody
	isStream := hasBody && response.ContentLength < 0
	isChunked := isStream && request.ProtoAtLeast(1, 1)
	keep = !request.Close && (isChunked || !isStream) // Otherwise only the end of the connection ends the body.

	removeConnectionHeaders(response.Header)
	if !keep {
		response.Header.Set("Connection", "close")
	} else if !request.ProtoAtLeast(1, 1) {
		response.Header.Set("Connection", "keep-alive")
	}

	if isChunked {
		response.Header.Set("Transfer-Encoding", "chunked")
		for name := range response.Trailer {
			response.Header.Add("Trailer", name)
		}
	}

	c.writeHeader(response)
	if isStream {
		_ = c.out.Flush() // The first event may take long.
	}

	var err error
	if isChunked {
		err = c.writeChunks(response)
	} else if hasBody {
		err = c.writeBody(c.out, response.Body)
	}

	if err != nil || c.out.Flush() != nil {
		reset(c.conn)
		return false
	}

	return keep
}

// writeHeader writes the status line and the header of a response.
func (c *httpClient) writeHeader(response *http.Response) {
	_, reason, _ := strings.Cut(response.Status, " ")
	fmt.Fprintf(c.out, "HTTP/1.1 %03d %s\r\n", response.StatusCode, reason)

	_ = response.Header.Write(c.out)
	_, _ = c.out.WriteString("\r\n")
}

// writeChunks writes the body of a response in chunks, followed by its trailer.
func (c *httpClient) writeChunks(response *http.Response) error {
	chunks := httputil.NewChunkedWriter(c.out)
	if err := c.writeBody(chunks, response.Body); err != nil {
		return err
	}

	_ = chunks.Close()
	_ = response.Trailer.Write(c.out)
	_, _ = c.out.WriteString("\r\n")

	return nil
}

// writeBody copies a body to a writer that leads to c.out, and sends each piece at once.
func (c *httpClient) writeBody(to io.Writer, body io.Reader) error {
	buffer := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buffer)

	for {
		n, err := body.Read(buffer[:])
		_, _ = to.Write(buffer[:n])

		if errors.Is(err, io.EOF) {
			return nil
		}

		if err := errors.Join(err, c.out.Flush()); err != nil {
			return err
		}
	}
}

// tunnel sends a response that switches to another protocol, such as WebSocket. It then copies both directions until
// one of them ends.
func (c *httpClient) tunnel(request *http.Request, response *http.Response) {
	defer response.Body.Close()

	server, isWritable := response.Body.(io.Writer)
	if !isWritable || request.Header.Get("Upgrade") == "" {
		request.Close = true
		c.writeError(request, http.StatusBadGateway, errors.New("it has switched to an unknown protocol"))

		return
	}

	closeBoth := func() {
		_ = response.Body.Close()
		_ = c.conn.Close()
	}
	defer context.AfterFunc(response.Request.Context(), closeBoth)()

	c.writeHeader(response)
	_ = c.out.Flush()

	c.pool.tasks.Go(func() {
		defer closeBoth()
		_, _ = io.Copy(server, c.in)
	})

	_ = c.writeBody(c.out, response.Body)
}

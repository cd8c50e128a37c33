package statesrv

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"unicode"
)

func writeJSON(w http.ResponseWriter, status int, v any) error {
	data, err := encode(v)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(data)+1))
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "%s\n", data) // an error means that the client is gone, so there is nobody to tell
	return nil
}

// writeError answers with a message that no client can mistake for a state.
func writeError(w http.ResponseWriter, status int, message string) {
	w.Header().Set(ErrorHeader, headerText(message))
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	fmt.Fprintln(w, message)
}

// fail answers with an error. If the request was refused because somebody else holds the lock, the body is that
// holder's lock info. Without it, Terraform neither waits for the lock nor says who holds it.
func (h *handler) fail(w http.ResponseWriter, r *http.Request, err error) {
	refusal := refusalOf(err)
	switch {
	case refusal == nil:
		h.fault(w, r, err)
	case refusal.Holder != nil:
		w.Header().Set(ErrorHeader, headerText(refusal.Message))
		if err := writeJSON(w, refusal.Status, refusal.Holder.Info); err != nil {
			h.fault(w, r, err)
		}
	default:
		writeError(w, refusal.Status, refusal.Message)
	}
}

// fault answers a server-side error: with 500 for damaged data, and with 503 for anything else, which may be transient.
// Clients retry both a few times, but people and monitoring can tell them apart.
func (h *handler) fault(w http.ResponseWriter, r *http.Request, err error) {
	status := http.StatusServiceUnavailable
	if errors.Is(err, ErrDamaged) {
		status = http.StatusInternalServerError
	}
	if !errors.Is(err, context.Canceled) {
		h.log.Error("fault", "method", r.Method, "path", r.URL.Path, "status", status, "error", err)
		h.onFault(err)
	}
	writeError(w, status, err.Error())
}

// headerText makes a message fit for a header: one line of UTF-8, at most 1024 bytes.
func headerText(s string) string {
	s = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, s)
	return strings.ToValidUTF8(s[:min(len(s), 1024)], "")
}

// ExplainErrors wraps a handler, and adds [ErrorHeader] to the error responses that lack it, such as those of net/http
// itself. It answers a path that does not exist with 400. Terraform and OpenTofu would take a 404 for a state that was
// never written, create everything, and then be unable to save the state.
func ExplainErrors(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(&explainer{ResponseWriter: w}, r)
	})
}

type explainer struct {
	http.ResponseWriter
	noPath bool // ServeMux has answered 404, so its body is dropped in favour of ours
}

const noSuchPath = "there is no such path; a slash in a state's name is written %2F"

func (e *explainer) Write(data []byte) (int, error) {
	if e.noPath {
		return len(data), nil
	}
	return e.ResponseWriter.Write(data)
}

func (e *explainer) WriteHeader(status int) {
	// A 404 without ErrorHeader comes from ServeMux for an unknown path, and not from a missing state.
	if status == http.StatusNotFound && e.Header().Get(ErrorHeader) == "" {
		e.noPath = true
		writeError(e.ResponseWriter, http.StatusBadRequest, noSuchPath)
		return
	}
	if status >= 400 && e.Header().Get(ErrorHeader) == "" {
		e.Header().Set(ErrorHeader, strings.ToLower(http.StatusText(status)))
	}
	e.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the underlying writer.
func (e *explainer) Unwrap() http.ResponseWriter { return e.ResponseWriter }

package synod

import (
	"context"
	"maps"
	"net/http"
	"strings"

	"go.opentelemetry.io/otel/propagation"
)

// w3c is the only format that brokers know. The global propagator would do nothing until a program sets it.
var w3c propagation.TraceContext

// InTraceOf returns a context in the record's OpenTelemetry trace, so that spans and produces with it continue that trace. If the
// record has no trace, it returns ctx. The context of a Handler, and that of a GroupRecord, are in the trace already.
func InTraceOf(ctx context.Context, record *Record) context.Context {
	return w3c.Extract(ctx, recordHeaders{record.Headers})
}

// addTrace adds the trace of a write's context to its headers, unless they have one. See "Traces" in clients/DESIGN.md.
func addTrace(request *http.Request) {
	if request.Method != http.MethodGet && request.Header.Get("Traceparent") == "" {
		w3c.Inject(request.Context(), propagation.HeaderCarrier(request.Header))
	}
}

// withTrace returns copies of the records with the context's trace, by the rule with which a record inherits the trace of its
// request: its own headers win.
func withTrace(ctx context.Context, records []NewRecord) (traced []NewRecord, isTraced bool) {
	trace := propagation.MapCarrier{}
	if w3c.Inject(ctx, trace); len(trace) == 0 {
		return records, false
	}
	for _, record := range records {
		headers := maps.Clone(trace)
		for name := range record.head.Headers {
			if strings.EqualFold(name, "traceparent") {
				clear(headers)
			}
			delete(headers, strings.ToLower(name))
		}
		maps.Copy(headers, record.head.Headers)
		traced = append(traced, record.WithHeaders(headers))
	}
	return traced, true
}

// recordHeaders ignores the case of names, as brokers do.
type recordHeaders struct {
	propagation.MapCarrier
}

func (h recordHeaders) Get(wanted string) string {
	for name, value := range h.MapCarrier {
		if strings.EqualFold(name, wanted) {
			return value
		}
	}
	return ""
}

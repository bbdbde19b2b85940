package synod

import (
	"cmp"
	"fmt"
	"path"
	"reflect"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

const (
	// reasonBytesMax is the broker's bound. An ack beyond it would end the subscription.
	reasonBytesMax = 200
	// reasonPartsMax counts an error with its causes, or with the errors that it joins.
	reasonPartsMax  = 4
	reasonSeparator = " <- "
	// chainMax ends the walk through errors that wrap each other.
	chainMax = 100
)

// plainKinds matches the types that say nothing about what went wrong.
var plainKinds = regexp.MustCompile(`^\*(errors\..*|fmt\..*|synod\.(PermanentFailure|Panic))$`)

// PermanentFailure parks its record at once, because another attempt cannot succeed. It may be wrapped.
type PermanentFailure struct {
	Err error
}

// Permanent returns a *PermanentFailure, for a handler to return or to pass to Fail.
func Permanent(err error) error {
	return &PermanentFailure{err}
}

func (p *PermanentFailure) Error() string {
	if p.Err == nil {
		return "permanent failure"
	}
	return p.Err.Error()
}

func (p *PermanentFailure) Unwrap() error {
	return p.Err
}

// Panic is the error of a handler that has panicked or called runtime.Goexit.
type Panic struct {
	// Value is the argument of panic, or nil after runtime.Goexit.
	Value any
	Stack []byte
	// place is, for example, main.go:17.
	place string
}

// newPanic must be called by the deferred function itself, while the stack still has the place.
func newPanic(value any) *Panic {
	made := &Panic{Value: value, Stack: debug.Stack()}
	callers := make([]uintptr, 16)
	frames := runtime.CallersFrames(callers[:runtime.Callers(3, callers)])
	for hasMore := true; hasMore && made.place == ""; {
		var frame runtime.Frame
		frame, hasMore = frames.Next()
		if !strings.HasPrefix(strings.TrimPrefix(frame.Function, "internal/"), "runtime") {
			made.place = fmt.Sprintf("%s:%d", path.Base(frame.File), frame.Line)
		}
	}
	return made
}

func (p *Panic) Error() string {
	if p.Value == nil {
		return "runtime.Goexit at " + p.place
	}
	if err, isError := p.Value.(error); isError {
		return fmt.Sprintf("panic at %s: %v", p.place, err)
	}
	return fmt.Sprintf("panic at %s: %+v", p.place, p.Value)
}

func (p *Panic) Unwrap() error {
	err, _ := p.Value.(error)
	return err
}

// explain describes any error in 200 bytes, such as "send mail <- *net.OpError: dial tcp <- syscall.Errno: connection refused".
// Unlike errors.As, it survives cycles, and methods that panic.
func explain(err error) (reason string, isPermanent bool) {
	if err == nil {
		return "", false
	}
	var parts []string
	for chain, index := []error{err}, 0; index < min(len(chain), chainMax); index++ {
		if _, isMatch := chain[index].(*PermanentFailure); isMatch && !isNil(chain[index]) {
			isPermanent = true
		}
		text, causes := describe(chain[index])
		chain = append(chain, causes...)
		if text = strings.Join(strings.Fields(strings.ToValidUTF8(text, "?")), " "); text != "" && !slices.Contains(parts, text) {
			parts = append(parts, text)
		}
	}
	if len(parts) > reasonPartsMax {
		parts = slices.Delete(parts, reasonPartsMax-1, len(parts)-1)
	}
	return cmp.Or(share(parts), "The error has no message."), isPermanent
}

// describe returns the type of the error with the part of its message that its causes do not repeat.
func describe(err error) (text string, causes []error) {
	kind := fmt.Sprintf("%T", err)
	if isNil(err) {
		return fmt.Sprintf("A nil %s was returned as an error. Return a plain nil for success.", kind), nil
	}
	defer func() {
		if recover() != nil {
			text, causes = kind+" (its methods panic)", nil
		}
	}()
	switch err := err.(type) {
	case interface{ Unwrap() error }:
		causes = []error{err.Unwrap()}
	case interface{ Unwrap() []error }:
		causes = slices.Clone(err.Unwrap())
	}
	causes = slices.DeleteFunc(causes, func(cause error) bool { return cause == nil })
	text = err.Error()
	for _, cause := range slices.Backward(causes) {
		if rest, isRepeated := strings.CutSuffix(text, fmt.Sprint(cause)); isRepeated {
			text = strings.TrimRight(rest, ": \n")
		}
	}
	if plainKinds.MatchString(kind) {
		return text, causes
	}
	return strings.TrimSuffix(kind+": "+text, ": "), causes
}

func isNil(err error) bool {
	value := reflect.ValueOf(err)
	return value.Kind() == reflect.Pointer && value.IsNil()
}

// share joins the parts within the bound. The innermost cause often says most, so a long outer message must not push it out.
func share(parts []string) string {
	shortestFirst := make([]*string, len(parts))
	for index := range parts {
		shortestFirst[index] = &parts[index]
	}
	slices.SortStableFunc(shortestFirst, func(left, right *string) int { return len(*left) - len(*right) })
	bytesLeft := reasonBytesMax - len(reasonSeparator)*(len(parts)-1)
	for rank, part := range shortestFirst {
		*part = strings.ToValidUTF8((*part)[:min(len(*part), bytesLeft/(len(parts)-rank))], "")
		bytesLeft -= len(*part)
	}
	return strings.Join(parts, reasonSeparator)
}
